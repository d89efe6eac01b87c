// A probe that starts to fail on all nodes together cannot rank them. A much older failure on one node still counts,
// since the probe may be a script that passes only on a primary. Docs/Design/Election.md#all-nodes-unhealthy

import Base
import Health

/// Finds the failures that this node shares with all others.
struct SharedFailures: Hashable, Codable, Sendable {
  /// A probe's latest state on a node that was seen to pass it.
  private enum Sighting: Hashable, Codable {
    case passing
    /// The node has not been heard since.
    case passed(until: Instant)
    /// The failure began at some time in this period.
    case failed(ClosedRange<Instant>)
  }

  /// The probes whose failure is shared, in the order of the configuration.
  private(set) var names: [String]
  private var sightings: [String: [WireID: Sighting]] = [:]

  /// - Parameter stored: The names in the state file.
  init(stored: [String] = []) { names = stored }

  mutating func review(_ probes: [ProbeSpecification], _ table: VerdictTable, at now: Instant) {
    let former: [String: [WireID: Sighting]] = exchange(&sightings, with: [:])
    var shared: [String] = []
    for (index, probe) in probes.enumerated() where probe.canBeShared {
      var seen: [WireID: Sighting] = former[probe.name] ?? [:]
      for node in Set(seen.keys).union(table.nodes) {
        seen[node] = Self.sighting(of: table.state(of: index, on: node), after: seen[node], at: now)
      }
      sightings[probe.name] = seen
      guard !seen.values.contains(.passing) else { continue }
      if names.contains(probe.name) || Self.beganTogether(seen, table, within: DetectionBound(probe).hang * 2) {
        shared.append(probe.name)
      }
    }
    names = shared
  }

  private static func sighting(of state: RiseFall.State, after last: Sighting?, at now: Instant) -> Sighting? {
    switch (state, last) {
    case (.passing, _): .passing
    case (.unknown, .passing?): .passed(until: now)
    case (.failing, .passing?): .failed(now...now)
    case (.failing, .passed(let end)?): .failed(end...now)
    default: last
    }
  }

  private static func beganTogether(_ seen: [WireID: Sighting], _ table: VerdictTable, within window: Duration) -> Bool
  {
    let starts: [Instant] = table.nodes.compactMap {
      if case .failed(let period)? = seen[$0] { period.lowerBound } else { nil }
    }
    guard starts.count >= 2, starts.count == table.nodes.count, let first = starts.min() else { return false }
    // The failure is not shared if any node passed after the window, even one that is silent now.
    return seen.values.allSatisfy { sighting in
      switch sighting {
      case .passing: false
      case .passed(let end): end - first <= window
      case .failed(let period): period.upperBound - first <= window
      }
    }
  }
}

extension ProbeSpecification {
  /// Operators use a `file` probe to take a node out of service. Equal weights cancel out by themselves.
  var canBeShared: Bool {
    if case .watch(.file) = kind { return false }
    return !kind.asksRole && (consequence == .ineligible || consequence == .judged)
  }
}
