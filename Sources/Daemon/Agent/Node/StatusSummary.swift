// The one-line summary of the groups' states that `systemctl status` shows.

import Control
import ControlServer
import Journal
import NIOCore

/// Sends the groups' states to the service manager shortly after each transition. Used on the control loop only.
final class StatusSummary: Sendable {
  private let status: StatusService
  private let manager: ServiceManager
  private let debouncer: Debouncer

  init(_ status: StatusService, _ manager: ServiceManager, on eventLoop: any EventLoop) {
    self.status = status
    self.manager = manager
    debouncer = Debouncer(.milliseconds(20), on: eventLoop)
  }

  func noteEvent(_ record: EventRecord) {
    guard manager.isThere, record.kind == .transition else { return }
    debouncer.schedule { [status, manager] in
      status.look { look in
        if case .success(let snapshot) = look { manager.status(Self.line(snapshot)) }
      }
    }
  }

  private static func line(_ snapshot: Snapshot) -> String {
    let groups = snapshot.node.groups.map {
      "\($0.settings.name) \($0.settings.delivery.isAnycast && $0.state == .master ? "serving" : "\($0.state)")"
    }
    let more = groups.count > 8 ? ", and \(groups.count - 8) more" : ""
    let gate = snapshot.gate.problem.map { "; no gate: \($0)" } ?? ""
    return groups.prefix(8).joined(separator: ", ") + more + gate
  }
}
