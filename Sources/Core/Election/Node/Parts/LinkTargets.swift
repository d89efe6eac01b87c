// Chooses the hosts that a node asks on a link, and the address from which it asks them.
//
// A request from 0.0.0.0 is an address conflict to a host that is checking that address as it boots (RFC 5227). Some
// routers and fabrics also drop it. So it is the last resort, and its failure never counts against a link.

import Base
import Heartbeats

struct LinkTargets: Hashable, Codable, Sendable {
  /// A VIP that this node serves on the link, with an open gate.
  struct OpenVIP {
    let address: VirtualAddress
    let virtualMAC: HardwareAddress?
  }

  private(set) var survey: LinkSurvey?
  /// Whether this node can ask from an IPv4 VIP.
  var hasOpenVIP: Bool = false
  /// The hosts that peers have named, or that have looked for a VIP. The newest is first.
  private var hints: [IPAddress] = []
  /// The hosts that have had their turn.
  private var asked: Set<IPAddress> = []

  private static let mostHints: Int = 2 * LinkNote.mostHosts
  private static let mostSubnets: Int = 4

  /// Whether a VIP is worth keeping as a sender: the first of each subnet is, for a few subnets of each family.
  static func isUseful(_ vip: IPAddress, beside others: [OpenVIP]) -> Bool {
    let alike: Int = others.count { $0.address.address.family == vip.family }
    return alike < mostSubnets && !others.contains { $0.address.sharesSubnet(with: vip) }
  }

  /// The hosts that a peer should ask.
  var advice: [IPAddress] { survey.map { $0.own + $0.peersAndRouters.suffix(2) + $0.neighbours } ?? [] }

  func isOwn(_ host: IPAddress) -> Bool { survey?.own.contains(host) == true }

  func isRouter(_ host: IPAddress) -> Bool { survey?.peersAndRouters.contains(host) == true }

  func knows(_ host: IPAddress) -> Bool { all(vip: nil).contains(host) }

  /// Whether a host can be asked from an address of this host. In IPv6, a link-local one always serves.
  func hasOwnSender(for host: IPAddress) -> Bool {
    host.family == .v6 || survey?.own.contains { $0.family == .v4 } == true
  }

  /// Whether a host can be asked from another address than 0.0.0.0.
  func hasSender(for host: IPAddress) -> Bool { hasOpenVIP || hasOwnSender(for: host) }

  /// Returns nil for this host's own address.
  ///
  /// - Parameter prefersOwn: Whether the result will be compared with a standby's. A filter or a router may ignore the
  ///   VIP, and would do so on every master.
  func sender(for host: IPAddress, among vips: [OpenVIP], prefersOwn: Bool) -> LinkQuestion.Sender? {
    if prefersOwn, hasOwnSender(for: host) { return nil }
    let near: OpenVIP? = vips.first { $0.address.sharesSubnet(with: host) }
    if let vip = near ?? vips.first(where: { $0.address.address.family == host.family }) {
      return .vip(vip.address.address, virtualMAC: vip.virtualMAC)
    }
    return hasOwnSender(for: host) ? nil : .unspecified
  }

  mutating func take(_ new: LinkSurvey) { survey = new }

  mutating func take(hints new: [IPAddress]) {
    hints = Array((new.filter { !isOwn($0) } + hints).uniqued().prefix(Self.mostHints))
  }

  mutating func startOver() { asked = [] }

  /// Gives hosts their turn back.
  mutating func putBack(_ hosts: [IPAddress]) { asked.subtract(hosts) }

  /// Returns the next host in turn.
  ///
  /// - Parameters:
  ///   - vip: A VIP that a peer may hold.
  ///   - probed: The hosts that may be asked even from 0.0.0.0.
  ///   - excluded: The hosts that are of no use now.
  mutating func next(vip: IPAddress?, probed: [IPAddress], excluded: [IPAddress]) -> IPAddress? {
    guard survey != nil else { return nil }
    let hosts: [IPAddress] = all(vip: vip).filter {
      (hasSender(for: $0) || probed.contains($0)) && !excluded.contains($0)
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
