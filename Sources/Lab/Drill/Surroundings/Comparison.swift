// The verdict of the drill in surroundings: Baton must not be worse than keepalived in the same place and the same incident.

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

  /// How much longer than keepalived Baton may keep a client out.
  package static let tolerance = Duration.milliseconds(20)
  /// How soon after its reset a client that reconnects from its old port must be served.
  package static let reconnectBudget = Duration.milliseconds(200)

  package init(_ surroundings: Surroundings, _ incident: Incident) {
    self.surroundings = surroundings
    self.incident = incident
  }

  package var name: String { "\(surroundings.rawValue), \(incident.rawValue)" }

  package var verdict: Verdict {
    var missed: [String] = failures + harms
    var open: [String] = obstacles
    // A master that is not run for half an interval may lose its lease. The run then shows another incident than the row names.
    let standstill: Duration = runs.map(\.baton.standstill).max() ?? .zero
    func hold(_ text: String) {
      guard standstill >= ClusterSettings.defaultInterval / 2 else { return missed.append(text) }
      open.append("\(text); the machine stood still for \(standstill.readable)")
    }
    for text in brokenConnections { hold(text) }
    for (reading, allowed, text) in judgesTimes ? delays : [] {
      switch reading.judgement(allowed: allowed) {
      case .passed: break
      case .missed: hold(text)
      case .noisy: open.append("\(text); the machine was late for \((reading.measured - reading.certain).readable)")
      }
    }
    if !missed.isEmpty { return .missed(missed) }
    if runs.isEmpty, open.isEmpty { open.append("it did not run") }
    return open.isEmpty ? .pass : .notJudged(open)
  }

  /// The misses that no lateness of the machine excuses. One run is enough for them.
  private var harms: [String] {
    let lockedOut = runs.flatMap(\.clients).filter { $0.theirs.isServed && !$0.ours.isServed }
    let split: Duration = runs.filter { $0.keepalived.twoMasters == .zero }.map(\.baton.twoMasters).max() ?? .zero
    return Set(lockedOut.map { "\($0.ours.name) was not served again" }).sorted()
      + (split > .zero ? ["two masters for \(split.readable), where keepalived had one"] : [])
  }

  private var brokenConnections: [String] {
    let broken = runs.flatMap(\.clients).filter { $0.theirs.isKept == true && $0.ours.isKept == false }
    return Set(broken.map { "\($0.ours.name) lost its connection" }).sorted()
  }

  /// Baton's slowest reconnect. It is nil after a crash of the service, whose own death ends the connections before any move.
  package var slowestReconnect: Reading? {
    guard incident != .serviceCrash else { return nil }
    return runs.flatMap(\.baton.clients).compactMap(\.reconnect).max { $0.measured < $1.measured }
  }

  /// The times that are held to a limit, each with the words for its miss.
  private var delays: [(reading: Reading, allowed: Duration, text: String)] {
    var delays: [(reading: Reading, allowed: Duration, text: String)] = []
    for (index, client) in (runs.first?.baton.clients ?? []).enumerated() {
      // A client that keepalived never serves again has no wait to compare with.
      let pairs = runs.map { $0.clients[index] }.filter { $0.ours.isServed && $0.theirs.isServed }
      let excesses: [Reading] = pairs.map { Self.excess(of: $0.ours, over: $0.theirs) }
      let ours: Duration = pairs.map(\.ours.wait.measured).median
      let theirs: Duration = pairs.map(\.theirs.wait.measured).median
      delays.append(
        (
          Reading(measured: excesses.map(\.measured).median, certain: excesses.map(\.certain).median), Self.tolerance,
          "\(client.name) was kept out for \(ours.readable(besides: theirs)) against \(theirs.readable(besides: ours))"
        )
      )
    }
    if let reconnect = slowestReconnect {
      let text = "a reconnect from the old port took \(reconnect.measured.readable(besides: Self.reconnectBudget))"
      delays.append((reconnect, Self.reconnectBudget, "\(text), allowed \(Self.reconnectBudget.readable)"))
    }
    return delays
  }

  /// The kernel fires a retransmission timer up to an eighth late. If both clients sat through the same retransmissions, only the
  /// time after the last one is the products' doing.
  private static func excess(of ours: RunOutcome.Client, over theirs: RunOutcome.Client) -> Reading {
    let jitter: Duration = ours.retransmissions == theirs.retransmissions ? ours.backoff - theirs.backoff : .zero
    let reference: Duration = theirs.wait.measured + jitter
    return Reading(measured: ours.wait.measured - reference, certain: ours.wait.certain - reference)
  }
}
