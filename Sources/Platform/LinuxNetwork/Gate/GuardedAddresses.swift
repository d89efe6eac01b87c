// Which addresses a lease gate is about, and in which of its sets each of them stands.

import Base

/// The addresses that a gate is about.
package struct GuardedAddresses: Hashable, Sendable {
  /// All that this host may ever answer for.
  package let all: [VirtualAddress]
  /// Those of them that also take packets for a real server, see `LeaseGateTable`.
  package private(set) var direct: [VirtualAddress]
  /// The addresses that need a quorum lease.
  package let elected: Set<VirtualAddress>
  /// Those of them that have a virtual MAC address; nil when none has.
  package var virtual: Virtual?
  /// The timeouts with which packets can renew the lease; nil for a gate that only transactions renew.
  package var timeouts: RenewalTimeouts?
  /// Whether the gate has the rules for `LeaseGate.drain`.
  package var mayDrain: Bool = false
  /// The health ports, which are guarded whatever the address.
  package var ports = GuardedPorts()
  /// The addresses that drain while held. Maintained by the gate.
  var drain = GateDrain()
  /// All, to look one up among thousands.
  private let known: Set<VirtualAddress>
  /// How many there are of each kind.
  let counts: Counts

  /// Numbers of addresses, by the sets that they stand in.
  struct Counts: Hashable, Sendable {
    var (v4, v6, linkLocal) = (0, 0, 0)

    /// What sets are made for, so that a reload can add to them.
    var room: Counts { Counts(v4: v4 * 2, v6: v6 * 2, linkLocal: linkLocal * 2) }

    func fits(into room: Counts) -> Bool { v4 <= room.v4 && v6 <= room.v6 && linkLocal <= room.linkLocal }

    /// The most that stand in a set.
    func size(of set: LeaseGateSet, in table: LeaseGateTable) -> Int {
      table != .ip6 ? v4 : set.isOnLink ? linkLocal : v6
    }
  }

  /// Addresses that only the interfaces of a group answer for. The number of that group is the kernel's, IFLA_GROUP.
  package struct Virtual: Hashable, Sendable {
    package let addresses: [VirtualAddress]
    package let interfaceGroup: UInt32

    /// The group of those that are about to go.
    static func retired(_ interfaceGroup: UInt32) -> UInt32 { interfaceGroup + 1 }

    package init(addresses: [VirtualAddress], interfaceGroup: UInt32) {
      (self.addresses, self.interfaceGroup) = (addresses, interfaceGroup)
    }
  }

  package init(_ all: [VirtualAddress], direct: [VirtualAddress] = [], elected: Set<VirtualAddress> = []) {
    (self.all, self.direct, self.elected) = (all, direct, elected)
    known = Set(all)
    let v4 = all.count { $0.address.family == .v4 }
    counts = Counts(v4: v4, v6: all.count - v4, linkLocal: all.count { $0.address.isLinkLocal })
  }

  /// Whether an address is one of them.
  package func contains(_ address: VirtualAddress) -> Bool { known.contains(address) }

  /// The same without some of them.
  package func without(_ others: Set<VirtualAddress>) -> GuardedAddresses {
    others.isEmpty ? self : only(all.filter { !others.contains($0) })
  }

  /// The same with these alone.
  func only(_ some: [VirtualAddress]) -> GuardedAddresses {
    var part = GuardedAddresses(some, elected: Set(some.filter(elected.contains)))
    let isKept = part.known.contains
    (part.timeouts, part.mayDrain, part.drain, part.ports) = (timeouts, mayDrain, drain, ports)
    part.direct = direct.filter(isKept)
    part.virtual = virtual.map { Virtual(addresses: $0.addresses.filter(isKept), interfaceGroup: $0.interfaceGroup) }
    return part
  }

  /// The same with the first so many alone.
  func first(_ count: Int) -> GuardedAddresses { count < all.count ? only(Array(all.prefix(count))) : self }

  /// What has to be taken out of the sets of a former gate, and what has to be put in then: what has been guarded and stays so,
  /// and what is new.
  func difference(from former: GuardedAddresses) -> (
    gone: [VirtualAddress], back: [VirtualAddress], new: [VirtualAddress]
  ) {
    let moved = elected.symmetricDifference(former.elected)
      .union(Set(direct).symmetricDifference(former.direct))
      .union(Set(virtual?.addresses ?? []).symmetricDifference(former.virtual?.addresses ?? []))
    let gone = former.all.filter { !contains($0) || moved.contains($0) }
    // A link-local address shares an element with the same one on other interfaces.
    let takenOut = Set(gone.map(\.address))
    let entered = all.filter { !former.contains($0) || takenOut.contains($0.address) }
    return (gone, entered.filter { takenOut.contains($0.address) }, entered.filter { !takenOut.contains($0.address) })
  }

  /// What belongs into a set while some of them are held.
  func content(of set: LeaseGateSet, holding held: [VirtualAddress]) -> [VirtualAddress] {
    switch set {
    case .guarded, .guardedLink: all
    case .held, .heldLink: drain.open(of: elected.isEmpty ? held : held.filter { !elected.contains($0) })
    case .elected, .electedLink: elected.isEmpty ? [] : drain.open(of: held.filter(elected.contains))
    case .draining: drain.draining(of: held).filter { !elected.contains($0) }
    case .direct: direct
    case .virtual: virtual?.addresses ?? []
    case .lease, .quorumLease, .ticket, .solicitors: []
    }
  }

  /// Whether the rules for draining are needed. A drain outlasts a reload that takes its setting away.
  var hasDrainRules: Bool { mayDrain || !drain.addresses.isEmpty }

  /// The tables whose lease decides anything. Many hosts without IPv6 addresses have it disabled on `lo`, where no packet could
  /// renew that table.
  var tablesInUse: [LeaseGateTable] {
    counts.v6 > 0 || virtual != nil || ports.hasIPv6 ? [.ip, .ip6, .arp] : [.ip, .arp]
  }

  /// The sets of held addresses that are ever used: each costs every packet a look.
  func openings(_ sets: LeaseGateSet...) -> [LeaseGateSet] {
    sets.filter { $0.isElected ? !elected.isEmpty : elected.isEmpty || !elected.isSuperset(of: all) }
  }
}
