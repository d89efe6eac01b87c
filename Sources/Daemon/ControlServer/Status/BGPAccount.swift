// The sessions with the routers, and what they carry, as reports show them.

import BGP
import Base
import Control
import Election
import Settings

/// What the speaker has last said, for reports.
struct BGPAccount {
  private let snapshot: Snapshot
  /// The families for which there is a session.
  private let carried: Set<IPAddress.Family>

  init(_ snapshot: Snapshot) {
    (self.snapshot, carried) = (snapshot, Set(snapshot.bgpSessions.flatMap(\.families)))
  }

  /// Nil on a node without routers.
  var report: BGPReport? {
    guard let settings: BGPSettings = snapshot.settings.bgp else { return nil }
    var result = BGPReport(
      autonomousSystem: settings.autonomousSystem,
      problem: snapshot.speakerProblem,
      sessions: settings.peers.map(report)
    )
    result.outbid = settings.outbid.rawValue
    if settings.outbid == .asPath {
      result.plainPaths = snapshot.node.groups.filter(\.awaitsPrepending).map(\.settings.name)
    }
    return result
  }

  /// The VIPs of a group that a router has from this node.
  func announced(in group: GroupStatus) -> Set<VirtualAddress> {
    Set(group.announced.filter { carried.contains($0.address.family) })
  }

  private func report(on peer: BGPPeer) -> BGPSessionReport {
    let status: BGPSessionStatus = snapshot.bgpSessions.first { $0.peer == peer.id } ?? BGPSessionStatus(peer: peer.id)
    var report = BGPSessionReport(
      peer: peer.id,
      autonomousSystem: peer.autonomousSystem,
      state: BGPSessionReport.State(rawValue: status.state.rawValue) ?? .idle
    )
    report.since = status.since.map(snapshot.wallClock)
    report.holdTimeSeconds = status.holdTime.map { Int($0.components.seconds) }
    report.families = status.families.map { "IPv\($0.rawValue)" }
    report.announced = status.announced
    // One session for each family is usual, and each then leaves out the other's prefixes.
    report.withheld = status.withheld.filter { !carried.contains($0.family) }.map(\.description)
    report.lastError = status.lastError.map { .init(kind: $0.kind.rawValue, message: $0.description) }
    report.awaitsReset = status.awaitsReset
    report.establishments = status.establishments
    return report
  }
}
