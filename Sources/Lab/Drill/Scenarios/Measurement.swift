// The result of one run of a scenario, computed from the logs of the client and of the ARP observer.

import Base
import Testbed

/// The figures of one run.
package struct Measurement: Hashable, Sendable {
  /// The longest time in which no attempt of the client succeeded.
  package var outage: Duration
  /// The outage without the time in which the client or the whole machine was late.
  package var certainOutage: Duration
  /// The longest time in which the machine did not run a thread that was due.
  package var standstill: Duration
  /// Like `standstill`, but including the set-up of a scenario.
  package var longestStall: Duration
  /// The time from the fault to the first answer that the client had of the second host; nil when it had none.
  package var arrival: Duration?
  /// How many attempts of the client failed.
  package var lost: Int
  package var attempts: Int
  /// How long two hosts answered for the address, all in all.
  package var twoHosts: Duration
  /// Whether two hosts still answered when the run ended: without its end it would have been longer.
  package var twoHostsToTheEnd: Bool
  /// The longest stretch of that.
  package var longestTwoHosts: Duration
  /// How long two hosts answered while the network let them hear each other.
  package var twoHostsInError: Duration
  /// How often a host began to answer that had not answered before.
  package var takeovers: Int
  /// The changes of state that the first host's agent counts, where the scenario allows none; else 0.
  package var stateChanges: Int
  /// How often the master changed, as the ARP observer saw it or the agent counted it.
  package var changes: Int { max(takeovers, stateChanges) }
  /// The longest time between two attempts: the client's own lateness, the drill's noise.
  package var noise: Duration
  /// The slowest answer that came in time.
  package var slowestAnswer: Duration
  /// The longest that a new connection took, with TCP's retransmissions where the client awaited them.
  package var slowestConnection: Duration
  /// The fates of the connections that were open at the fault.
  package var connections = ConnectionTally()
  /// The expectations that were not met.
  package var problems: [String]
  /// The ends of the agents' logs, where something did not come about.
  package var logs: [String]

  /// - Parameters:
  ///   - client: The client's attempts from the fault on.
  ///   - answers: The ARP observer's log from the fault on.
  ///   - partition: While the hosts could not hear each other.
  ///   - machine: The periods in which the machine stalled.
  ///   - period: The time between two attempts of the client.
  init(
    client: ClientLog,
    answers: AnswerLog,
    partition: Range<Instant>?,
    machine: Lateness = Lateness(),
    period: Duration = Prober.Plan().period
  ) {
    let lateness = Lateness(machine.spans + client.lateness(period: period).spans)
    let longest = Reading(longestOf: client.outages, lateness: lateness)
    outage = longest.measured
    certainOutage = longest.certain
    standstill = machine.longest
    longestStall = machine.longest
    lost = client.lost
    attempts = client.attempts.count
    twoHosts = answers.twoHosts
    twoHostsToTheEnd = answers.questions.last?.isTwoHosts ?? false
    longestTwoHosts = answers.longestTwoHosts
    twoHostsInError = twoHosts - (partition.map { answers.within($0).twoHosts } ?? .zero)
    takeovers = answers.takeovers
    stateChanges = 0
    noise = client.longestPause
    slowestAnswer = client.slowestAnswer
    slowestConnection = slowestAnswer
    problems = []
    logs = []
  }
}
