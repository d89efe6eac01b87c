// The verdict of the drill in surroundings: Baton must not be worse than keepalived in the same place and the same incident,
// except as AcceptedMiss.swift allows.

import Base
import Settings

/// One row of the matrix.
package struct Comparison: Sendable {
  /// One run of each product.
  package struct Pair: Sendable {
    package let baton: RunOutcome
    package let keepalived: RunOutcome

    /// Each client under Baton and under keepalived.
    var clients: [(ours: RunOutcome.Client, theirs: RunOutcome.Client)] {
      zip(baton.clients, keepalived.clients).map { ($0, $1) }
    }

    /// Whether keepalived had two masters or broke a connection, and Baton did not. What Baton's clients pay for that is no miss.
    var isWorseUnderKeepalived: Bool {
      (keepalived.twoMasters > .zero && baton.twoMasters == .zero)
        || clients.contains { $0.theirs.isKept == false && $0.ours.isKept == true }
    }
  }

  package let surroundings: Surroundings
  package let incident: Incident
  package var runs: [Pair] = []
  /// Why runs of Baton failed.
  package var failures: [String] = []
  /// Why there is nothing to compare with: the surroundings cannot be built, or a run of keepalived failed.
  package var obstacles: [String] = []
  /// Whether waits and reconnects count, or only connections and masters.
  package var judgesTimes = true
  /// The accepted misses that concern this row.
  var accepted: [AcceptedMiss]

  /// How much longer than keepalived Baton may keep a client out.
  package static let tolerance = Duration.milliseconds(20)
  /// How soon after its reset a client that reconnects from its old port must be served.
  package static let reconnectBudget = Duration.milliseconds(200)

  package init(_ surroundings: Surroundings, _ incident: Incident) {
    self.surroundings = surroundings
    self.incident = incident
    accepted = AcceptedMiss.all.filter { $0.incident == incident && $0.surroundings.contains(surroundings) }
  }

  package var name: String { "\(surroundings.rawValue), \(incident.rawValue)" }

  /// A row passes if Baton is no worse, or if each miss is accepted and within its ceiling.
  package var verdict: Verdict {
    var missed: [String] = failures
    var open: [String] = obstacles
    for miss in misses.compactMap(unaccepted) {
      if let doubt = miss.doubt { open.append("\(miss.text); \(doubt)") } else { missed.append(miss.text) }
    }
    if !missed.isEmpty { return .missed(missed) }
    if runs.isEmpty, open.isEmpty { open.append("it did not run") }
    return open.isEmpty ? .pass : .notJudged(open)
  }

  /// Whether it passes only because its misses are accepted.
  var isAccepted: Bool { verdict == .pass && !misses.isEmpty }

  /// The word for the verdict in a table.
  var word: String { isAccepted ? "accepted" : verdict.word }

  /// Whether it is missed for waits alone, of which the median of several runs counts.
  var isOnlySlow: Bool {
    guard case .missed = verdict, failures.isEmpty else { return false }
    return misses.compactMap(unaccepted).allSatisfy { if case .wait = $0.harm { true } else { false } }
  }

  /// Each respect in which Baton was worse, accepted or not.
  var misses: [Miss] { lockouts + splitBrains + brokenConnections + (judgesTimes ? waits + slowReconnects : []) }

  /// Baton's slowest reconnect. It is nil after a crash of the service, whose own death ends the connections before any move.
  package var slowestReconnect: Reading? {
    guard incident != .serviceCrash else { return nil }
    return runs.flatMap(\.baton.clients).compactMap(\.reconnect).max { $0.measured < $1.measured }
  }

  /// What is left of a miss once the accepted ones are allowed for.
  private func unaccepted(_ miss: Miss) -> Miss? {
    guard let ceiling = accepted.compactMap({ $0.ceilings[miss.harm] }).max() else { return miss }
    let text = "\(miss.text); \(miss.extent.measured.readable(besides: ceiling)) is over the ceiling"
    return self.miss(miss.harm, miss.extent, over: ceiling, "\(text) of \(ceiling.readable)")
  }

  // MARK: - The rules

  /// No lateness of the machine excuses this, and one run is enough.
  private var lockouts: [Miss] {
    worst(of: runs.flatMap(\.clients).filter { $0.theirs.isServed && !$0.ours.isServed }.map(\.ours)).map {
      Miss(harm: .lockedOut($0.kind), extent: $0.wait, text: "\($0.name) was not served again")
    }
  }

  /// Likewise.
  private var splitBrains: [Miss] {
    let split: Duration = runs.filter { $0.keepalived.twoMasters == .zero }.map(\.baton.twoMasters).max() ?? .zero
    guard split > .zero else { return [] }
    let text = "two masters for \(split.readable), where keepalived had one"
    return [Miss(harm: .twoMasters, extent: Reading(measured: split, certain: split - standstill), text: text)]
  }

  /// A client that is not served again counts as locked out instead.
  private var brokenConnections: [Miss] {
    let broken = comparable.flatMap(\.clients).filter { $0.theirs.isKept == true && $0.ours.isKept == false }
    return worst(of: broken.map(\.ours).filter(\.isServed)).map {
      Miss(harm: .brokenConnection($0.kind), extent: $0.wait, text: "\($0.name) lost its connection", doubt: stall)
    }
  }

  private var waits: [Miss] {
    (runs.first?.baton.clients ?? []).enumerated().compactMap { index, client -> Miss? in
      // A client that keepalived never serves again has no wait to compare with.
      let pairs = comparable.map { $0.clients[index] }.filter { $0.ours.isServed && $0.theirs.isServed }
      let excess = Reading(medianOf: pairs.map { Self.excess(of: $0.ours, over: $0.theirs) })
      let wait = Reading(medianOf: pairs.map(\.ours.wait))
      let (ours, theirs) = (wait.measured, pairs.map(\.theirs.wait.measured).median)
      let text =
        "\(client.name) was kept out for \(ours.readable(besides: theirs)) against \(theirs.readable(besides: ours))"
      return miss(.wait(client.kind), excess, over: Self.tolerance, text).map {
        Miss(harm: $0.harm, extent: wait, text: $0.text, doubt: $0.doubt)
      }
    }
  }

  private var slowReconnects: [Miss] {
    guard let reconnect = slowestReconnect else { return [] }
    let budget: Duration = Self.reconnectBudget
    let text = "a reconnect from the old port took \(reconnect.measured.readable(besides: budget))"
    return miss(.slowReconnect, reconnect, over: budget, "\(text), allowed \(budget.readable)").map { [$0] } ?? []
  }

  // MARK: - What the rules share

  /// The runs in which connections and waits are compared.
  private var comparable: [Pair] { runs.filter { !$0.isWorseUnderKeepalived } }

  private var standstill: Duration { runs.map(\.baton.standstill).max() ?? .zero }

  /// A master that is not run for half an interval may lose its lease. The run then shows another incident than the row names.
  private var stall: String? {
    standstill < ClusterSettings.defaultInterval / 2 ? nil : "the machine stood still for \(standstill.readable)"
  }

  /// A miss if a time is over its limit.
  private func miss(_ harm: Miss.Harm, _ time: Reading, over limit: Duration, _ text: String) -> Miss? {
    let late = "the machine was late for \((time.measured - time.certain).readable)"
    return switch time.judgement(allowed: limit) {
    case .passed: nil
    case .missed: Miss(harm: harm, extent: time, text: text, doubt: stall)
    case .noisy: Miss(harm: harm, extent: time, text: text, doubt: late)
    }
  }

  /// Each client once, as it fared in the run with its longest wait.
  private func worst(of clients: [RunOutcome.Client]) -> [RunOutcome.Client] {
    Dictionary(clients.map { ($0.name, $0) }) { $0.wait.measured < $1.wait.measured ? $1 : $0 }
      .values.sorted { $0.name < $1.name }
  }

  /// The kernel fires a retransmission timer up to an eighth late. If both clients sat through the same retransmissions, only the
  /// time after the last one is the products' doing.
  private static func excess(of ours: RunOutcome.Client, over theirs: RunOutcome.Client) -> Reading {
    let jitter: Duration = ours.retransmissions == theirs.retransmissions ? ours.backoff - theirs.backoff : .zero
    let reference: Duration = theirs.wait.measured + jitter
    return Reading(measured: ours.wait.measured - reference, certain: ours.wait.certain - reference)
  }
}

extension Reading {
  fileprivate init(medianOf readings: [Reading]) {
    self.init(measured: readings.map(\.measured).median, certain: readings.map(\.certain).median)
  }
}
