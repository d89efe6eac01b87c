// What one run of a campaign does to a pair, drawn from its seed: the same seed does the same, though not to the
// microsecond what the pair makes of it.

import Base
import Election
import Glibc
import Settings
import Testbed

/// The random numbers of a run: SplitMix64 (Steele, Lea, Flood: "Fast splittable pseudorandom number generators", 2014).
struct SeededGenerator: RandomNumberGenerator {
  private var state: UInt64

  init(seed: UInt64) {
    state = seed
  }

  mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    var value = state
    value = (value ^ value >> 30) &* 0xbf58_476d_1ce4_e5b9
    value = (value ^ value >> 27) &* 0x94d0_49bb_1331_11eb
    return value ^ value >> 31
  }
}

/// One run of a campaign.
package struct Trial: Hashable, Sendable {
  package enum Kind: String, CaseIterable, Sendable {
    /// Everything of the master's agent is stopped, and wakes up some time later.
    case wake
    /// Something of an agent is killed at some moment.
    case kill
    /// Two hosts and a witness are cut off from each other at random, and one of them may die.
    case split
  }

  /// What goes on while something is killed.
  package enum Occasion: String, CaseIterable, Sendable {
    /// Nothing.
    case steady
    /// The backup takes over from a master whose agent was killed.
    case promotion
    /// The operator moves the address to the backup.
    case handover
    /// The victim reads its configuration again.
    case reload
    /// The master's agent leaves in order.
    case stop
    /// The master's agent has left and starts again.
    case restart
  }

  /// Whose agent is hit, by what its host is before the run.
  package enum Role: String, Sendable {
    case master
    case backup
  }

  package enum Action: Hashable, Sendable {
    /// SIGSTOP to all of the master's agent, SIGCONT so much later.
    case wake(after: Duration)
    /// SIGKILL, so long after the occasion began.
    case kill(ChildProcess.Part, of: Role, during: Occasion, after: Duration)
    /// Nothing gets from these hosts to those for a while, and one is killed. The master is 0, the other host 1, the witness 2.
    case split([Way], killed: Int?, for: Duration)
  }

  /// The way from one host to another.
  package struct Way: Hashable, Sendable {
    package let from: Int
    package let to: Int
  }

  package let seed: UInt64
  /// How long the pair has been at rest before, so that it happens anywhere between two heartbeats.
  let rest: Duration
  package let action: Action

  /// Draws a run.
  package init(_ kind: Kind, seed: UInt64, interval: Duration) {
    self.seed = seed
    var generator = SeededGenerator(seed: seed)
    rest = (interval * 2).scaled(by: .random(in: 0..<1, using: &generator))
    switch kind {
    case .wake:
      // 0.05 s to 10 s, as many below as above 0.7 s.
      action = .wake(after: Duration.milliseconds(50).scaled(by: pow(200, .random(in: 0..<1, using: &generator))))
    case .kill:
      let occasion = Occasion.allCases[Int.random(in: 0..<Occasion.allCases.count, using: &generator)]
      let part = ChildProcess.Part.allCases[Int.random(in: 0..<ChildProcess.Part.allCases.count, using: &generator)]
      let role = Int.random(in: 0..<4, using: &generator) > 0 ? Role.master : .backup
      // A start goes on for as long as others must be listened to; the rest is over in milliseconds.
      let longest =
        occasion == .restart ? Timing(interval: interval).detectionTime() + .milliseconds(50) : .milliseconds(5)
      let delay = longest.scaled(by: .random(in: 0..<1, using: &generator))
      action = .kill(part, of: role, during: occasion, after: occasion == .steady ? .zero : delay)
    case .split:
      let ways = (0..<3).flatMap { from in (0..<3).filter { $0 != from }.map { Way(from: from, to: $0) } }
      action = .split(
        ways.filter { _ in Bool.random(using: &generator) },
        killed: Bool.random(using: &generator) ? Int.random(in: 0..<3, using: &generator) : nil,
        for: interval.scaled(by: .random(in: 0.5..<15, using: &generator))
      )
    }
  }

  /// The outage allowed when one host fails: detection plus takeover. Stopped agents and double failures have no bound.
  func longestOutage(interval: Duration, takeover: Duration) -> Duration? {
    guard case .kill(_, let role, let occasion, _) = action else { return nil }
    let isSecondFailure = role == .backup && [.promotion, .stop, .restart].contains(occasion)
    return isSecondFailure ? nil : Timing(interval: interval).detectionTime() + takeover
  }

  /// What it counts under in a table.
  var category: String {
    switch action {
    case .wake(let span) where span < .milliseconds(200): "asleep for 50 to 200 ms"
    case .wake(let span) where span < .seconds(1): "asleep for 0.2 to 1 s"
    case .wake: "asleep for 1 to 10 s"
    case .kill(let part, _, let occasion, _): "\(occasion.rawValue), \(part.rawValue)"
    case .split(let ways, let killed, _):
      (ways.isEmpty ? "no cut" : ways.count < 3 ? "1 or 2 ways cut" : "3 ways cut or more")
        + (killed == nil ? "" : ", one killed")
    }
  }
}

extension Trial: CustomStringConvertible {
  private static let names = ["master", "backup", "witness"]

  package var description: String {
    switch action {
    case .wake(let span): "the master sleeps for \(span.readable)"
    case .kill(let part, let role, .steady, _): "kill \(part.rawValue) of the \(role.rawValue)"
    case .kill(let part, let role, let occasion, let delay):
      "kill \(part.rawValue) of the \(role.rawValue) \(delay.readable) into a \(occasion.rawValue)"
    case .split(let ways, let killed, let span):
      "for \(span.readable) cut \(ways.map { "\(Self.names[$0.from]) > \(Self.names[$0.to])" }.joined(separator: ", "))"
        + (killed.map { ", kill the \(Self.names[$0])" } ?? "")
    }
  }
}
