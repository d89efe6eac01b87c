// The journal records about virtual services.

import Balancing
import Base
import Control
import Health

/// Identifies a virtual service by its group and its name.
package struct ServiceName: Hashable, Sendable, CustomStringConvertible {
  package let group: String
  package let service: String

  package init(group: String, service: String) {
    self.group = group
    self.service = service
  }

  /// `web/http`
  package var description: String { "\(group)/\(service)" }
}

package struct ServiceEvent: Hashable, Sendable {
  package let name: ServiceName
  package let change: BalanceEvent

  package init(name: ServiceName, change: BalanceEvent) {
    self.name = name
    self.change = change
  }
}

extension ServiceEvent {
  var level: EventRecord.Level {
    switch change {
    case .serverDown, .quorumLost: .warning
    case .serverUp, .quorumRegained, .drainBegan, .becameIdle, .resumed: .info
    }
  }

  package var kind: EventKind {
    switch change {
    case .serverUp, .serverDown: .server
    case .drainBegan, .becameIdle, .resumed: .drain
    case .quorumLost, .quorumRegained: .service
    }
  }

  package var message: String { "\(name.group): \(what)" }

  private var what: String {
    let service = name.service
    return switch change {
    case .serverUp(let server): "server \(server.name) of \(service) recovered"
    case .serverDown(let server, let outcome): "server \(server.name) of \(service) fails: \(outcome)"
    case .quorumLost(let weight, let quorum, let sorryServer?):
      "\(service) has a total weight of \(weight), below the minimum of \(quorum): "
        + "the sorry server \(sorryServer.name) gets all "
        + "new connections"
    case .quorumLost(0, _, nil):
      "all servers of \(service) fail, and there is no sorry server: they keep getting connections"
    case .quorumLost(let weight, let quorum, nil):
      "\(service) has a total weight of \(weight), below the minimum of \(quorum)"
    case .quorumRegained(let weight, _): "\(service) has enough servers again, with a weight of \(weight)"
    case .drainBegan(let server, let span):
      "server \(server.name) of \(service) gets no new connections" + (span.map { " for \($0.readable)" } ?? "")
    case .becameIdle(let server, let span):
      "server \(server.name) of \(service) has drained after \(span.readable)"
    case .resumed(let server): "server \(server.name) of \(service) gets new connections again"
    }
  }

  var fields: [String: String] {
    let service = name.service
    return switch change {
    case .serverUp(let server): ["service": service, "server": server.name, "verdict": "passing", "outcome": "passed"]
    case .serverDown(let server, let outcome):
      ["service": service, "server": server.name, "verdict": "failing", "outcome": "\(outcome)"]
    case .quorumLost(let weight, let quorum, _), .quorumRegained(let weight, let quorum):
      ["service": service, "weight": "\(weight)", "quorum": "\(quorum)"]
    case .drainBegan(let server, _): ["service": service, "server": server.name, "drain": "began"]
    case .becameIdle(let server, _): ["service": service, "server": server.name, "drain": "done"]
    case .resumed(let server): ["service": service, "server": server.name, "drain": "ended"]
    }
  }
}
