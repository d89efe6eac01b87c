// Adds to a group's report why its failing probes do not move it.

import Base
import Control
import Election
import Health
import Settings

struct ExcuseAccount {
  let group: GroupStatus
  let snapshot: Snapshot

  func completing(_ report: GroupReport) -> GroupReport {
    var report: GroupReport = report
    report.probes = report.probes.map(completing(probe:))
    report.failurePatterns = group.patterns.map {
      FailurePatternReport(probe: $0.probe, masters: $0.masters, clearsAt: $0.clearsAt.map(snapshot.wallClock))
    }
    return report
  }

  private func completing(probe: ProbeReport) -> ProbeReport {
    var probe: ProbeReport = probe
    if let own = group.health.probes.first(where: { $0.specification.name == probe.name }) {
      let specification: ProbeSpecification = own.specification
      if specification.kind.canFindFull {
        probe.whenFull = ProbeReport.WhenFull(rawValue: specification.whenFull.rawValue)
      }
      // The attempts after an excused one count, but the verdict still comes later than `baton check` says.
      if own.judgement.hasExcusedStall, own.state == .passing { probe.excuse = ExcuseReport(.stall) }
    }
    // The election remembers a full service for some seconds, but its clients have left with the VIPs.
    let hasClients: Bool = group.state == .master
    probe.full = hasClients && group.fullProbes.contains(probe.name)
    guard let excuse = group.excuses[probe.name], hasClients || excuse.cause != .full else { return probe }
    probe.excuse = ExcuseReport(Self.cause(of: excuse), until: excuse.until.map(snapshot.wallClock))
    // The election has counted a pass in place of this answer.
    if excuse.cause == .fullDatabase {
      probe.lastOutcome = ProbeReport.Outcome(rawValue: "too many connections")
      probe.latencyMicroseconds = nil
    }
    return probe
  }

  private static func cause(of excuse: Excuse) -> ExcuseReport.Cause {
    switch excuse.cause {
    case .stall: .stall
    case .hook: .hook
    case .debounce: .debounce
    case .full: .full
    case .fullDatabase: .fullDatabase
    case .notRun: .notRun
    case .recheck: .recheck
    case .followsVIP: .followsVIP
    case .shared: .shared
    case .lastResort: .lastResort
    }
  }
}
