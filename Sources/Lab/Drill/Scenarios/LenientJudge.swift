// The judge of plain `make drill`, which often runs on a busy machine. It fails a run only for a fault that users would
// notice, and turns a finer miss of the budget into a remark.

import Base

/// Judges each run of a scenario by itself.
struct LenientJudge: Sendable {
  private let budget: Budget
  private let takeovers: Int
  private let interval: Duration

  /// By how much an outage may exceed its budget.
  private static let margin: Duration = .milliseconds(100)
  /// The most that a stall excuses beyond its own length.
  private static let longestExcuse: Duration = .seconds(3)

  init(_ scenario: Scenario, budget: Budget, interval: Duration) {
    self.budget = budget
    // When a partition heals, the VIP may move back.
    takeovers = budget.takeovers ?? (scenario == .partition ? 2 : 1)
    self.interval = interval
  }

  /// Whether a stall of the machine is long enough to end a lease, or to lengthen the heartbeat timeout.
  func isDisturbing(_ stall: Duration) -> Bool { stall >= interval / 2 }

  /// The reasons for which a run fails.
  func faults(in run: Measurement) -> [String] {
    let moves: String? = isDisturbing(run.longestStall) ? nil : needlessTakeovers(in: run)
    return certainFaults(in: run) + unmetExpectations(in: run) + [moves].compactMap(\.self)
  }

  /// The findings that call for another run, because a stall may have moved the VIP before the scenario did.
  func doubts(about run: Measurement) -> [String] {
    guard isDisturbing(run.longestStall), certainFaults(in: run).isEmpty else { return [] }
    return unmetExpectations(in: run) + [needlessTakeovers(in: run)].compactMap(\.self)
  }

  /// The misses of a run that passes.
  func remarks(on run: Measurement) -> [String] {
    guard faults(in: run).isEmpty else { return [] }
    let stall: String = isDisturbing(run.longestStall) ? "; the machine stalled for \(run.longestStall.readable)" : ""
    return [excess(in: run), needlessTakeovers(in: run)].compactMap(\.self).map { $0 + stall }
  }

  private func certainFaults(in run: Measurement) -> [String] {
    [budget.splitBrain(in: [run]), budget.hungConnections(in: run), longOutage(in: run)].compactMap(\.self)
  }

  private func unmetExpectations(in run: Measurement) -> [String] {
    run.problems + [budget.needlessResets(in: run)].compactMap(\.self)
  }

  private func needlessTakeovers(in run: Measurement) -> String? {
    run.changes > takeovers ? "\(run.changes) changes of master, allowed \(takeovers)" : nil
  }

  private func longOutage(in run: Measurement) -> String? {
    guard let allowed = budget.outage else { return nil }
    // After a stall the heartbeat timeout grows by up to this much, so the next failover takes longer.
    let growth: Duration = min(run.longestStall * 2 + interval, Self.longestExcuse)
    let excused: Duration = isDisturbing(run.longestStall) ? growth : .zero
    return run.certainOutage - excused >= allowed + Self.margin ? excess(in: run) : nil
  }

  private func excess(in run: Measurement) -> String? {
    guard let allowed = budget.outage, run.outage > allowed + Reading.resolution else { return nil }
    return "outage \(run.outage.readable(besides: allowed)), budget \(allowed.readable)"
  }
}
