// Pings the live peers now and then in normal operation. That teaches `PingExchange` their MAC addresses before a
// takeover has to be decided, and finds the peers whose firewall drops echo requests.

import Base
import Election
import LinuxNetwork
import Settings

/// The routine pings of the peers, without I/O.
struct EchoSurvey {
  /// A peer on one interface.
  struct PeerInterface: Hashable {
    let node: String
    let interface: String
  }

  /// The addresses to ping for one peer on one interface.
  struct Target {
    let port: PingExchange.Port
    /// For each family with VIPs: a VIP that the peer serves, or else one of its own addresses.
    var addresses: [IPAddress] = []
    /// The virtual MAC addresses of the pinged VIPs, which do not identify a particular node.
    var virtualMACs: [HardwareAddress] = []
  }

  private struct Round {
    let target: Target
    let token: UInt64 = .random(in: .min ... .max)
    var resolved: Set<IPAddress> = []
    var isEchoed = false
  }

  private struct Record {
    /// How many rounds in a row had an answer to ARP and no echo.
    var misses: Int = 0
    var askedAt: Instant?
    var addresses: [IPAddress] = []
  }

  private var records: [PeerInterface: Record] = [:]
  private var rounds: [PeerInterface: Round] = [:]
  private var lookedAt: Instant?

  /// After this many consecutive rounds without an echo reply, the peer is reported as not answering pings.
  static let mostMisses: Int = 3
  /// How long a round lasts, which is also how soon a missed one is repeated.
  static let roundTime: Duration = .seconds(1)
  static let period: Duration = .seconds(30)

  /// The interfaces on which a peer answers ARP but no echo request, by the peer's name.
  var unanswered: [String: [String]] {
    let places: [PeerInterface] = records.filter { $0.value.misses >= Self.mostMisses }.map(\.key)
    return Dictionary(grouping: places, by: \.node).mapValues { $0.map(\.interface).sorted() }
  }

  var isWaiting: Bool { rounds.values.contains { !$0.isEchoed } }

  func isDue(at now: Instant) -> Bool { lookedAt.map { now - $0 >= Self.roundTime } ?? true }

  /// Makes the next round ping every peer, because this host's interfaces or configuration have changed.
  mutating func hurry() { for place in records.keys { records[place]?.askedAt = nil } }

  /// Ends the last round, and begins the next for the targets whose time has come.
  mutating func ask(_ targets: [PeerInterface: Target], at now: Instant) -> [PingExchange.Step] {
    for (place, round) in rounds where !round.resolved.isEmpty && !round.isEchoed { records[place]?.misses += 1 }
    (records, rounds, lookedAt) = (records.filter { targets[$0.key] != nil }, [:], now)
    var steps: [PingExchange.Step] = []
    for (place, target) in targets {
      let record: Record = records[place] ?? Record()
      let isRest: Bool = record.askedAt.map { now - $0 < Self.pause(after: record.misses) } ?? false
      guard !isRest || record.addresses != target.addresses else { continue }
      records[place] = Record(misses: record.misses, askedAt: now, addresses: target.addresses)
      rounds[place] = Round(target: target)
      for address in target.addresses {
        guard let source = target.port.source(for: address) else { continue }
        steps.append(.send(PingFrame.resolution(of: address, from: source), interface: target.port.index))
      }
    }
    return steps
  }

  /// Returns the pause before a peer's next ping. It is short after misses, so that the warning clears soon after the
  /// operator opens the firewall.
  private static func pause(after misses: Int) -> Duration {
    misses == 0 ? period : misses < mostMisses ? .zero : .seconds(5)
  }

  /// Handles an ARP, neighbour or echo reply, which `exchange` must already have processed.
  mutating func take(
    _ reply: PingFrame.Reply,
    on interface: Int32,
    at now: Instant,
    _ exchange: inout PingExchange
  ) -> [PingExchange.Step] {
    switch reply {
    case .echoed(_, let token):
      guard let place = rounds.first(where: { $0.value.token == token })?.key else { return [] }
      rounds[place]?.isEchoed = true
      records[place]?.misses = 0
      return []
    case .resolved(let station):
      let found = rounds.first { $1.target.port.index == interface && $1.target.addresses.contains(station.address) }
      guard let (place, round) = found, let source = round.target.port.source(for: station.address),
        rounds[place]?.resolved.insert(station.address).inserted == true
      else { return [] }
      let echo: [UInt8] = PingFrame.echo(to: station, from: source, token: round.token)
      let isVirtual: Bool = round.target.virtualMACs.contains(station.hardwareAddress)
      return [.send(echo, interface: interface)]
        + (isVirtual ? [] : exchange.inquire(about: station.hardwareAddress, on: round.target.port, at: now))
    }
  }
}
