// The command lines of servers that both the lab and the tests of probes start.

import Glibc

/// Runs a server in the foreground, with its files in one directory.
package enum ServerCommand {
  package static func redis(port: UInt16, in directory: String) -> [String] {
    ["redis-server", "--port", "\(port)", "--dir", directory, "--save", "", "--appendonly", "no"]
  }

  /// Creates the database in the subdirectory `data`, unless it exists.
  ///
  /// - Parameter prefix: A command that changes the user, since PostgreSQL refuses to run as root.
  package static func postgres(
    address: String,
    port: UInt16,
    in directory: String,
    prefix: [String],
    hostAuthentication: String = "trust"
  ) throws(DrillError) -> [String] {
    guard let binaries = postgresDirectory else { throw DrillError("find", "postgresql", "not installed") }
    let data = directory + "/data"
    if access(data, F_OK) != 0 {
      let options = ["-D", data, "-U", "postgres", "-A", "trust", "--auth-host=\(hostAuthentication)", "--no-sync"]
      try Tool.run(prefix + ["\(binaries)/initdb"] + options)
    }
    let options = [
      "-D", data, "-p", "\(port)", "-k", directory, "-c", "fsync=off", "-c", "listen_addresses=\(address)",
    ]
    return prefix + ["\(binaries)/postgres"] + options
  }

  private static var postgresDirectory: String? {
    Files.names(in: "/usr/lib/postgresql").map { "/usr/lib/postgresql/\($0)/bin" }
      .last { access($0 + "/postgres", X_OK) == 0 }
  }

  /// Writes the configuration of a name server for example.org.
  package static func unbound(
    address: String,
    port: UInt16,
    in directory: String,
    adding lines: [String] = []
  ) throws(DrillError) -> [String] {
    let path = directory + "/unbound.conf"
    let configuration = """
      server:
        interface: \(address)@\(port)
        do-daemonize: no
        use-syslog: no
        chroot: ""
        username: ""
        pidfile: ""
        num-threads: 1
        access-control: 127.0.0.0/8 allow
        module-config: "iterator"
        local-zone: "example.org." static
        local-data: "www.example.org. A 192.0.2.1"
        \(lines.joined(separator: "\n  "))
      remote-control:
        control-enable: no

      """
    try Files.write(configuration, to: path)
    return [try Tool.copy("unbound", into: directory), "-d", "-p", "-c", path]
  }
}
