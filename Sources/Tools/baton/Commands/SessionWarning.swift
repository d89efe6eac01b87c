// Warns an operator who is logged in through a VIP before a command takes it from this host. It does not ask, since
// scripts run these commands with a terminal too.

import Base
import Control
import Rollout

enum SessionWarning {
  /// A command that may take a VIP from this host.
  enum Cause {
    case maintenance
    case handover(group: String, to: String?)
    case reload

    /// Nil if any group may be affected.
    fileprivate var group: String? { if case .handover(let group, _) = self { group } else { nil } }
  }

  static func give(before cause: Cause, _ daemon: DaemonOptions) {
    guard let session = LoginSession.current, let status = try? daemon.client.status(group: cause.group),
      let group = group(losing: session.address, by: cause, in: status)
    else { return }
    Terminal.complain(
      "your ssh session goes through \(session.address), a VIP of \(group), and will be cut when that leaves \(status.node)",
      hint: "commands that follow in this session may not run; log in at the host's own address, and see `baton status`"
    )
    _ = session.acknowledges(within: .seconds(1))
  }

  static func group(losing address: IPAddress, by cause: Cause, in status: StatusReport) -> String? {
    let holder: GroupReport? = status.groups.first { (group: GroupReport) -> Bool in
      group.virtualAddresses.contains { $0.present && $0.address == "\(address)" }
    }
    guard let name = holder?.name else { return nil }
    switch cause {
    case .maintenance: return name
    case .handover(let group, let node): return group == name && node != status.node ? name : nil
    case .reload:
      let source: RolloutSource? = try? RolloutSource(LocalConfiguration.path(of: status))
      return source?.file.keeps(address, on: status.node) == false ? name : nil
    }
  }
}
