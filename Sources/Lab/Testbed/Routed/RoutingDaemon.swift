// Debian's BIRD or FRR on a host of a lab, with all its files in that host's directory.

import Glibc

/// A running routing daemon.
package struct RoutingDaemon: Sendable {
  /// Which product.
  package enum Kind: String, CaseIterable, Sendable {
    case bird, frr

    /// As its makers write it.
    package var title: String { rawValue.uppercased() }

    package var isInstalled: Bool {
      self == .bird ? Tool.find("bird") != nil : access(RoutingDaemon.frrPrograms + "/bgpd", X_OK) == 0
    }
  }

  package let kind: Kind
  package let process: ChildProcess
  private let directory: String

  private static let frrPrograms: String = "/usr/lib/frr"

  /// Starts it, and waits until it listens for BGP.
  ///
  /// - Parameters:
  ///   - configuration: The text of `bird.conf`, or of bgpd's file.
  ///   - withBFD: Whether FRR runs its bfdd. BIRD needs only the configuration.
  package init(
    _ kind: Kind,
    configuration: String,
    on host: Host,
    workspace: Workspace,
    withBFD: Bool = false
  ) throws(DrillError) {
    guard kind.isInstalled else { throw DrillError("find", kind.title, "not installed") }
    self.kind = kind
    directory = "\(host.directory)/\(kind.rawValue)"
    Files.removeTree(directory)
    try Files.makeDirectory(directory)
    try Files.write(configuration, to: directory + "/conf")
    let command: [String] =
      switch kind {
      case .bird: [Tool.find("bird") ?? "bird", "-f", "-c", directory + "/conf", "-s", directory + "/control"]
      case .frr: ["sh", "-ec", Self.frrScript(in: directory, daemons: withBFD ? ["zebra", "bfdd"] : ["zebra"])]
      }
    process = try ChildProcess(command, in: host.namespace, logPath: directory + "/log", workspace: workspace)
    _ = MonotonicClock.wait(atMost: .seconds(20), every: .milliseconds(10)) { isListening || !process.isRunning }
    guard isListening else {
      process.end()
      throw DrillError("start", "\(kind.title) on \(host.name)", logTail)
    }
  }

  /// The answer to a command of `birdc` or `vtysh`; each line is a command.
  @discardableResult
  package func ask(_ command: String) throws(DrillError) -> String {
    let lines: [String] = command.split(separator: "\n").map(String.init)
    guard kind == .bird else {
      return try Tool.run(["vtysh", "--vty_socket", directory] + lines.flatMap { ["-c", $0] })
    }
    return try lines.map { (line: String) throws(DrillError) in
      try Tool.run([Tool.find("birdc") ?? "birdc", "-s", directory + "/control", line])
    }.joined()
  }

  /// All that it knows of the routes to one address, in its own words.
  package func paths(to address: String) -> String {
    let isIPv6: Bool = address.contains(":")
    let prefix: String = address + (isIPv6 ? "/128" : "/32")
    let command: String = kind == .bird ? "show route all" : "show bgp \(isIPv6 ? "ipv6" : "ipv4") unicast"
    return (try? ask("\(command) \(prefix)")) ?? ""
  }

  /// The end of its log.
  package var logTail: String { Files.tail(of: process.logPath, lines: 10).joined(separator: "\n") }

  /// Kills it. Its routes stay in the kernel.
  package func end() { process.end() }

  private var isListening: Bool {
    ["tcp", "tcp6"].contains { table in
      (Files.text(of: "/proc/\(process.pid)/net/\(table)") ?? "").split(separator: "\n").contains { line in
        let fields: [Substring] = line.split(separator: " ")
        return fields.count > 3 && fields[1].hasSuffix(":00B3") && fields[3] == "0A"
      }
    }
      // Until the program has entered its namespace, those are the machine's tables.
      && access(directory + (kind == .bird ? "/control" : "/bgpd.vty"), F_OK) == 0
  }

  /// FRR insists on a user in the group frrvty, and a user namespace has only root. It also leaves files in /var/tmp when it is
  /// killed. Both mounts stay in the mount namespace that `ip netns exec` makes. Without `--v6-rr-semantics`, zebra
  /// changes an IPv6 route by deleting and adding it, and a packet in between is lost. The programs are copies, as in `Tool.copy`.
  private static func frrScript(in directory: String, daemons: [String]) -> String {
    """
    cd \(directory)
    for name in bgpd \(daemons.joined(separator: " ")); do install \(frrPrograms)/$name .; done
    mount -t tmpfs tmpfs /var/tmp
    printf 'root:x:0:\\nfrrvty:x:0:root\\n' > group
    mount --bind group /etc/group
    options="--user root --group root --socket $PWD/zebra.sock --vty_socket $PWD --vty_port 0 --log stdout"
    for name in \(daemons.joined(separator: " ")); do
      [ $name = bfdd ] && more="--bfdctl $PWD/bfdd.sock" || more=--v6-rr-semantics
      ./$name $options $more --pid_file $PWD/$name.pid --config_file /dev/null &
      until [ -S $name.vty ]; do kill -0 $!; sleep 0.02; done
    done
    exec ./bgpd $options --pid_file $PWD/bgpd.pid --config_file $PWD/conf
    """
  }
}
