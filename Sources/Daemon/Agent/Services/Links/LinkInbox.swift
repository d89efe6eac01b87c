// Keeps the replies and requests that arrive on a bypassed link until its next round.

import Base
import Election
import LinuxNetwork

/// The hosts that were heard on one link. Pure and bounded.
struct LinkInbox: Sendable {
  private var answered: [IPAddress] = []
  private var seekers: [IPAddress] = []
  private var questioned: Set<IPAddress> = []
  /// The hosts that were last asked, the most recent first. Other hosts' replies cannot crowd theirs out.
  private var asked: [IPAddress] = []
  private var stations: [IPAddress: PingFrame.Station] = [:]
  /// The hosts of the current round that have yet to answer.
  private(set) var awaited: Set<IPAddress> = []

  static let capacity: Int = 16

  /// Where a host last answered from.
  func station(of host: IPAddress) -> PingFrame.Station? { stations[host] }

  mutating func beginRound(asking hosts: [IPAddress]) {
    awaited = Set(hosts)
    asked = Array((hosts + asked).uniqued().prefix(hosts.count + Self.capacity))
    let kept = Set(asked + answered)
    stations = stations.filter { kept.contains($0.key) }
  }

  mutating func note(_ message: ResolutionMessage, _ layout: LinkLayout) {
    switch message {
    case .reply(let host):
      guard Self.isOther(host, layout), answered.count < Self.capacity || asked.contains(host.address) else { return }
      awaited.remove(host.address)
      stations[host.address] = host
      if !answered.contains(host.address) { answered.append(host.address) }
    case .request(let host, let target):
      let isOurs: Bool = layout.plan.vips.contains(target) || layout.ownAddresses.contains(target)
      if isOurs, !layout.ownHardwareAddresses.contains(host.hardwareAddress) { questioned.insert(target) }
      guard Self.isOther(host, layout), layout.plan.vips.contains(target), !layout.plan.vips.contains(host.address),
        seekers.count < Self.capacity, !seekers.contains(host.address)
      else { return }
      seekers.append(host.address)
    }
  }

  mutating func endRound(on interface: String) -> LinkAnswer {
    var answer = LinkAnswer(interface: interface)
    swap(&answer.answered, &answered)
    swap(&answer.seekers, &seekers)
    swap(&answer.questioned, &questioned)
    for host in answer.answered { answer.hardwareAddresses[host] = stations[host]?.hardwareAddress }
    awaited = []
    return answer
  }

  private static func isOther(_ host: PingFrame.Station, _ layout: LinkLayout) -> Bool {
    !host.address.isUnspecified && !host.address.isMulticast
      && !layout.ownHardwareAddresses.contains(host.hardwareAddress)
  }
}
