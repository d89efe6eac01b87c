/// Adds up the time without answers over all trials of a drill.
struct OutageTally {
  private var totals: [String: Duration] = [:]

  /// Returns the total so far. A target that has not recovered is reported before any that has.
  ///
  /// - Parameter sawReturn: False if the drill lost a host before the trial's return had ended.
  mutating func add(_ readings: [Reading], sawReturn: Bool) -> DrillReport.TotalOutage? {
    for reading in readings { totals[reading.target.description, default: .zero] += reading.gaps.reduce(.zero, +) }
    let failing: [String] = readings.filter { !$0.isAnswering }.map(\.target.description)
    let candidates: [String: Duration] = totals.filter { failing.isEmpty || failing.contains($0.key) }
    return candidates.max { ($0.value, $0.key) < ($1.value, $1.key) }.map {
      DrillReport.TotalOutage(
        target: $0.key,
        milliseconds: $0.value.roundedMilliseconds,
        ended: sawReturn && failing.isEmpty
      )
    }
  }
}
