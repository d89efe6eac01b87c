// Faults between a host and its switch. They hit heartbeats, clients, routers and the arbiter alike, and the carrier stays.

import Base

/// A host's port on the first network, which has the VIPs.
package struct SwitchPort {
  package enum Trouble: String, Hashable, Sendable, CaseIterable {
    /// The switch drops the host's frames on all networks.
    case isolated
    /// It drops those on this network: in both directions, those that the host sends, or those that it would receive.
    case dead, mute, deaf
    /// A full queue delays the frames in one direction.
    case sendQueue = "send-queue"
    case receiveQueue = "receive-queue"
  }

  var troubles: Set<Trouble> = []
  /// When the troubles last changed.
  var since: Int64 = 0

  static let latency: Duration = .microseconds(100)
  /// The delay in a full queue, which is longer than the default timeout.
  static let queue: Duration = .milliseconds(400)

  func sends(on path: Int = 0) -> Bool { passes(on: path, unless: .mute) }
  func receives(on path: Int = 0) -> Bool { passes(on: path, unless: .deaf) }
  func works(on path: Int = 0) -> Bool { sends(on: path) && receives(on: path) }
  /// Whether frames arrive. None do while the first ones wait in a queue.
  func delivers(on path: Int, at now: Int64) -> Bool {
    receives(on: path) && (path > 0 || now - since >= receiveDelay.nanoseconds)
  }

  var sendDelay: Duration { troubles.contains(.sendQueue) ? Self.queue : .zero }
  var receiveDelay: Duration { troubles.contains(.receiveQueue) ? Self.queue : .zero }
  var roundTrip: Duration { sendDelay + receiveDelay }

  private func passes(on path: Int, unless trouble: Trouble) -> Bool {
    troubles.isEmpty || troubles.isDisjoint(with: path == 0 ? [.isolated, .dead, trouble] : [.isolated])
  }
}

extension World {
  func setPort(of host: Int, _ troubles: Set<SwitchPort.Trouble>) {
    hosts[host].port.troubles = troubles
    hosts[host].port.since = now
    for other in hosts.indices where other != host {
      for path in 0..<scenario.plan.paths {
        for (from, to) in [(host, other), (other, host)] {
          network.setPorts(hosts[from].port, hosts[to].port, on: DirectedPath(from: from, to: to, path: path))
        }
      }
    }
    let port: SwitchPort = hosts[host].port
    apply(Command.ArbiterFault.cut(host))
    if port.works() { arbiter.cutFrom.remove(host) }
    arbiter.lateness[host] = port.roundTrip > .zero ? port.roundTrip / 2 : nil
    look()
  }
}
