// The result of a drill. `--json` prints it, so keys are added and never renamed or removed.

import Control

package struct DrillReport: Encodable, Sendable {
  package enum Result: String, Encodable, Sendable {
    case planned, passed, failed
  }

  /// The idle connections that were open when a step began.
  struct Connections: Encodable, Hashable, Sendable {
    var kept = 0
    /// Reset or closed, so that a client would reconnect.
    var told = 0
    /// Broken without the client's knowledge.
    var hung = 0
  }

  struct Measurement: Encodable, Sendable {
    enum Kind: String, Encodable, Sendable, CaseIterable { case ping, tcp, http }

    let group: String
    let kind: Kind
    let address: String
    @Nullable var port: UInt16?
    let outageMilliseconds: Int
    /// False if the outage outlasted the step.
    let recovered: Bool
  }

  struct HookRun: Encodable, Sendable {
    let node: String
    let group: String
    let name: String
    let succeeded: Bool
    let result: String
    let tookMilliseconds: Int64
  }

  struct Failure: Codable, Hashable, Sendable {
    enum Cause: String, Codable, Sendable {
      case announcement, routing, firewall, service, hook, budget, host
      case noMove = "no-move"
      case twoHolders = "two-holders"
    }

    let cause: Cause
    let message: String
  }

  /// The total time without answers at the worst target.
  struct TotalOutage: Codable, Hashable, Sendable {
    let target: String
    let milliseconds: Int
    /// False if the drill has not seen the last return end with every target answering.
    let ended: Bool
  }

  struct Step: Encodable, Sendable {
    /// Scripts match it, so its wording stays.
    let title: String
    /// The step as the plan and the table name it.
    let description: String
    /// `handover`, `return`, or a fault's word.
    let action: String
    let groups: [String]
    let began: Timestamp
    var ended: Timestamp
    var outageMilliseconds = 0
    var measurements: [Measurement] = []
    var connections = Connections()
    var successors: [String] = []
    var hooks: [HookRun] = []
    var twoHoldersMilliseconds = 0
    @Nullable var forecastMilliseconds: Int? = nil
    var forecastSuccessors: [String] = []
    @Nullable var failure: Failure? = nil
  }

  package var result: Result = .planned
  /// The node that the drill ran on.
  @Nullable var onNode: String? = nil
  var plan: [String] = []
  var steps: [Step] = []
  /// The groups whose service was not measured.
  var onlyPinged: [String] = []
  /// The VIPs of the other groups at which no port was measured.
  var onlyPingedAddresses: [String] = []
  /// What the verdict does not cover although clients may use it, with the reasons.
  var notMeasured: [String] = []
  @Nullable var totalOutage: TotalOutage? = nil
  /// Why the drill has stopped.
  @Nullable var failure: Failure? = nil
  /// The changes that the drill has left behind.
  var leftovers: [String] = []
  /// Always empty. Scripts may read the key.
  var notes: [String] = []
}

extension Duration {
  var roundedMilliseconds: Int { Int((self / .milliseconds(1)).rounded()) }
}
