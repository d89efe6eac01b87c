// Chooses the hosts that a node asks on a link while it gets no answer.

import Base
import Heartbeats

struct LinkTargets: Hashable, Codable, Sendable {
  private(set) var survey: LinkSurvey?
  /// The hosts that peers have named, or that have looked for a VIP. The newest is first.
  private var hints: [IPAddress] = []
  /// The hosts that have had their turn.
  private var asked: Set<IPAddress> = []

  private static let mostHints: Int = 2 * LinkNote.mostHosts

  /// The hosts that a peer should ask.
  var advice: [IPAddress] { survey.map { $0.own + $0.peersAndRouters.suffix(2) + $0.neighbours } ?? [] }

  func isOwn(_ host: IPAddress) -> Bool { survey?.own.contains(host) == true }

  func knows(_ host: IPAddress) -> Bool { all(vip: nil).contains(host) }

  mutating func take(_ new: LinkSurvey) { survey = new }

  mutating func take(hints new: [IPAddress]) {
    hints = Array((new.filter { !isOwn($0) } + hints).uniqued().prefix(Self.mostHints))
  }

  mutating func startOver() { asked = [] }

  /// Returns the next host in turn.
  ///
  /// - Parameters:
  ///   - vip: A VIP that a peer may hold.
  ///   - isUrgent: Whether clients may be asked even from 0.0.0.0. A client that boots meanwhile could take that for an
  ///     address conflict (RFC 5227), so one that has stopped answering is soon left alone.
  mutating func next(vip: IPAddress?, isUrgent: Bool) -> IPAddress? {
    guard let survey else { return nil }
    let asksAll: Bool = isUrgent || survey.own.contains { $0.family == .v4 }
    let hosts: [IPAddress] = all(vip: vip).filter {
      asksAll || $0.family == .v6 || $0 == vip || survey.peersAndRouters.contains($0)
    }
    asked = asked.isSuperset(of: hosts) ? [] : asked.intersection(hosts)
    guard let host = hosts.first(where: { !asked.contains($0) }) else { return nil }
    asked.insert(host)
    return host
  }

  private func all(vip: IPAddress?) -> [IPAddress] {
    let lists: [[IPAddress]?] = [survey?.peersAndRouters, vip.map { [$0] }, hints, survey?.neighbours]
    return lists.flatMap { $0 ?? [] }.filter { !isOwn($0) }
  }
}
