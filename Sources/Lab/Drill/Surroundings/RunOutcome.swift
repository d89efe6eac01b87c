// The effect of one incident on the clients of one product.

import Base
import Testbed

/// The outcome of one run in a comparison.
package struct RunOutcome: Sendable {
  /// The effect on one client.
  package struct Client: Sendable {
    /// How a client uses its connections.
    package enum Kind: Sendable {
      case new, idle, busy
    }

    package let name: String
    package let kind: Kind
    /// Whether its connection outlived the run; nil for the client that opens a new one for each request.
    package var isKept: Bool?
    /// Whether it was served at the end.
    package var isServed = true
    /// The longest time for which it was kept out.
    package var wait = Reading(measured: .zero, certain: .zero)
    /// How often TCP repeated the request during that wait, and how long it took until the last time.
    package var retransmissions = 0
    package var backoff = Duration.zero
    /// The longest time from a reset to an answer on a new connection from the same port; nil without a reset.
    package var reconnect: Reading?
  }

  package var clients: [Client]
  /// How long two hosts answered ARP for the clients' VIP.
  package var twoMasters = Duration.zero
  /// The longest time for which the drill's machine ran nothing on a CPU.
  package var standstill = Duration.zero
}

struct ObserverLogs: Sendable {
  /// By the name of the client.
  let newConnections: [(name: String, log: ClientLog)]
  let lasting: [(name: String, kind: RunOutcome.Client.Kind, exchanges: [ExchangeWatch.Exchange])]
  let answers: AnswerLog
  /// From the fault to the end.
  let window: Range<Instant>

  /// - Parameter machine: When the drill's machine was late.
  func outcome(on machine: Lateness) -> RunOutcome {
    let opening: [RunOutcome.Client] = newConnections.map { name, log in
      var client = RunOutcome.Client(name: name, kind: .new)
      client.isServed = log.attempts.suffix(20).contains(where: \.succeeded)
      client.wait = Reading(longestOf: log.outages.filter { $0.upperBound > window.lowerBound }, lateness: machine)
      return client
    }
    let staying: [RunOutcome.Client] = lasting.map { name, kind, all in
      let exchanges: [ExchangeWatch.Exchange] = all.filter { $0.ended > window.lowerBound }
      let reconnects: [Range<Instant>] = exchanges.compactMap { exchange in exchange.reset.map { $0..<exchange.ended } }
      let slowest: [ExchangeWatch.Exchange] = exchanges.sorted { $0.ended - $0.began > $1.ended - $1.began }
      var client = RunOutcome.Client(name: name, kind: kind)
      client.isServed = exchanges.last?.isAnswered ?? false
      client.isKept = client.isServed && reconnects.isEmpty
      client.wait = Reading(longestOf: slowest.prefix(10).map { $0.began..<$0.ended }, lateness: machine)
      client.retransmissions = slowest.first?.retransmissions ?? 0
      client.backoff = slowest.first?.backoff ?? .zero
      client.reconnect = reconnects.isEmpty ? nil : Reading(longestOf: reconnects, lateness: machine)
      return client
    }
    return RunOutcome(
      clients: opening + staying,
      twoMasters: answers.within(window).twoHosts,
      standstill: Lateness(machine.spans.filter { $0.overlaps(window) }).longest
    )
  }
}
