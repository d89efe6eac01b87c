// A cluster on some hosts of a `Topology`, configured by one file as a user would write it.

import Control
import Testbed

/// One configuration for all hosts. Each copy names its node, and has its key beside it instead of in /etc/baton.
package struct SharedFile: BatonSetup {
  package typealias Net = Topology

  private let text: String

  /// The routers of a fabric take long to converge, and most checks start several programs.
  package static let polling: (timeout: Duration, pause: Duration) = (.seconds(40), .milliseconds(100))

  package init(_ text: String) { self.text = text }

  package func text(for host: Host, in lab: Topology) -> String {
    "node: \(host.name)\n" + text.replacing("/etc/baton/key", with: "key")
  }

  package func isWitness(_ host: Host, in lab: Topology) -> Bool { host.name == "witness" }
}

extension Cluster where Plan == SharedFile {
  /// Waits until alpha is master and beta could take over. Hands the group over if beta was ready sooner.
  package func settle() throws(DrillError) {
    try require("\(alpha.name) to be master beside a standby") {
      guard let report: GroupReport = group(on: alpha), isReady(alpha), isReady(beta) else { return false }
      if report.state == .master { return true }
      _ = try? client(of: alpha).handover(group: report.name, to: alpha.name)
      return false
    }
  }

  private func isReady(_ host: Host) -> Bool {
    guard let status: StatusReport = status(of: host), let group = status.groups.first else { return false }
    let hasSessions: Bool = status.bgp?.sessions.allSatisfy { $0.isUp } ?? false
    return hasSessions && group.master != nil && (group.state == .master || group.state == .backup)
  }
}
