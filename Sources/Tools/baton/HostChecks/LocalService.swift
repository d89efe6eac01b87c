// The services of this host that clients can reach: what a probe may ask.

import Base
import LinuxNetwork
import System

/// A program that listens for clients of other hosts.
package struct LocalService: Hashable, Sendable {
  package let program: String
  /// The lowest of its TCP ports.
  package let port: UInt16

  package init(program: String, port: UInt16) {
    (self.program, self.port) = (program, port)
  }

  /// The program that manages a PostgreSQL cluster, and the usual port of its API.
  static let patroni: String = "patroni"
  private static let patroniPort: UInt16 = 8008

  /// The listeners in the calling thread's network namespace, by port. Omits SSH, the port mapper, the service
  /// manager's sockets, and services unreachable at 127.0.0.1, except Patroni. Only root sees other users' services.
  package static func all() -> [LocalService] {
    let listeners: [Listener] = ((try? Listener.all(on: nil, .tcp)) ?? []).filter { ![22, 111].contains($0.port) }
    let programs = RunningProcess.all().filter { $0.id != 1 }.map { (name: $0.name, sockets: $0.sockets) }
    let found: [LocalService] = listeners.sorted { $0.port < $1.port }.compactMap { listener in
      guard let program = programs.first(where: { $0.sockets.contains(listener.socket) })?.name,
        program == patroni || listener.serves(nil) && listener.serves(IPAddress(v4: 0x7f00_0001))
      else { return nil }
      return LocalService(program: program, port: listener.port)
    }
    // With Raft, Patroni has a second port.
    let api = LocalService(program: patroni, port: patroniPort)
    var known: Set<String> = found.contains(api) ? [patroni] : []
    return found.uniqued().filter { $0 == api || known.insert($0.program).inserted }
  }
}
