/// Why the drill does not connect to a port a hundred times a second, unless the operator names it.
enum PortHazard: String, Sendable {
  case ssh = "ssh locks out a client that connects without logging in"
  case mysql = "MySQL blocks a host that connects without logging in"
  case vnc = "VNC locks out a client that connects without logging in"
  case bgp = "a connection could disturb a BGP session"
  case qemu = "a connection could disturb a virtual machine's console or migration"
  case superServer = "inetd and systemd disable a socket that starts its service too often"
  case baton = "it belongs to Baton and not to the service"

  /// - Parameter programs: The processes that listen on the port.
  init?(port: UInt16, programs: [String]) {
    let isHeld = { (names: [String]) -> Bool in programs.contains(where: names.contains) }
    if port == 22 || isHeld(["sshd", "dropbear"]) {
      self = .ssh
    } else if port == 3306 || port == 33060 || isHeld(["mysqld", "mariadbd", "mysqlrouter", "garbd"]) {
      self = .mysql
    } else if port == 179 {
      self = .bgp
    } else if programs.contains(where: { $0.hasPrefix("qemu") }) || isHeld(["kvm"]) {
      self = .qemu
    } else if programs == ["systemd"] || isHeld(["inetd", "xinetd", "inetutils-inetd"]) {
      self = .superServer
    } else if isHeld(["batond", "baton-web"]) {
      self = .baton
    } else {
      return nil
    }
  }

  /// Recognises a server by its first bytes, since a proxy or a container hides its usual port and its name.
  init?(greeting: [UInt8]) {
    if greeting.starts(with: "SSH-".utf8) {
      self = .ssh
    } else if greeting.starts(with: "RFB ".utf8) {
      self = .vnc
    } else if greeting.count > 4, greeting[2...3] == [0, 0], [10, 0xff].contains(greeting[4]) {
      // MySQL's first packet has a short length, the sequence number 0, and then protocol version 10 or an error.
      self = .mysql
    } else {
      return nil
    }
  }
}
