// A server at work on a host: the one behind the virtual address, or a further one. The web servers answer `/`
// and `/health`; `/health` answers 500 while a file says so.

import Base
import Glibc

/// A running server of one host.
package struct Service: Sendable {
  /// The kind of server.
  package let server: Server
  private let process: ChildProcess
  private let failureFile: String

  /// The TCP port that clients ask.
  package static let port = Server.web.port

  /// Starts a server on a host.
  package init(_ server: Server = .web, on host: Host, workspace: Workspace) throws(DrillError) {
    self.server = server
    let directory = server.directory(on: host)
    failureFile = directory + "/sick"
    process = try ChildProcess(
      try server.command(on: host),
      in: host.namespace,
      logPath: directory + "/service.log",
      workspace: workspace
    )
  }

  /// Whether it has not ended.
  package var isRunning: Bool { process.isRunning }

  /// Its processes, parents first.
  package var processes: [ProcessIdentity] { process.family }

  /// Whether it accepts connections, by the kernel's tables of its namespace.
  package var isListening: Bool {
    let port = String(server.port, radix: 16, uppercase: true)
    let local = ":" + String(repeating: "0", count: 4 - port.count) + port
    return ["tcp", "tcp6"].contains { table in
      (Files.text(of: "/proc/\(process.pid)/net/\(table)") ?? "").split(separator: "\n").contains { line in
        let fields = line.split(separator: " ")
        return fields.count > 3 && fields[1].hasSuffix(local) && fields[3] == "0A"
      }
    }
  }

  /// Waits until all servers accept connections, or the agents would start with a failed probe.
  package static func waitUntilAllListen(_ services: [Service]) throws(DrillError) {
    for service in services {
      let isUp = MonotonicClock.wait(atMost: .seconds(20)) { !service.isRunning || service.isListening }
      guard isUp, service.isRunning else { throw DrillError("start", service.server.rawValue, service.logTail) }
    }
  }

  /// The end of its log.
  package var logTail: String { Files.tail(of: process.logPath, lines: 5).joined(separator: "\n") }

  /// Kills it, as a crash would.
  package func crash() {
    process.signal(SIGKILL)
  }

  /// Undoes `failHealthCheck`.
  package func recover() {
    unlink(failureFile)
  }

  /// Kills it and waits for its end.
  package func end() {
    process.end()
  }

  /// Makes `/health` answer 500, while `/` goes on.
  package func failHealthCheck() throws(DrillError) {
    try Files.write("", to: failureFile)
  }
}
