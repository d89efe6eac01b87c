// The services of this host that clients can reach: what a probe may ask.

import Base
import LinuxNetwork
import System

/// A program that listens for clients of other hosts.
package struct LocalService: Hashable, Sendable {
  /// The name of the program.
  package let program: String
  /// The lowest of its TCP ports.
  package let port: UInt16

  package init(program: String, port: UInt16) {
    (self.program, self.port) = (program, port)
  }

  /// All that listen in the network namespace of the calling thread, by port. Those that every host has are left out: remote
  /// login, the port mapper, and what the service manager listens for. So is what a probe of every host could not ask at
  /// 127.0.0.1. Only root sees those of other users.
  package static func all() -> [LocalService] {
    let listeners = ((try? Listener.all(on: nil, .tcp)) ?? []).filter { listener in
      ![22, 111].contains(listener.port) && listener.serves(nil) && listener.serves(IPAddress(v4: 0x7f00_0001))
    }
    let programs = RunningProcess.all().filter { $0.id != 1 }.map { (name: $0.name, sockets: $0.sockets) }
    var known: Set<String> = []
    return listeners.sorted { $0.port < $1.port }.compactMap { listener in
      guard let program = programs.first(where: { $0.sockets.contains(listener.socket) })?.name,
        known.insert(program).inserted
      else { return nil }
      return LocalService(program: program, port: listener.port)
    }
  }
}
