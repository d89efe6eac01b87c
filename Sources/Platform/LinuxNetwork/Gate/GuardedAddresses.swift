// Describes which addresses the gate guards, and which nftables sets each of them belongs in.

import Base

/// The VIPs and health ports that a gate guards.
package struct GuardedAddresses: Hashable, Sendable {
  /// All VIPs that this host may ever answer for.
  package let all: [VirtualAddress]
  /// The VIPs on which this host also receives traffic as a real server (direct return); see `LeaseGateTable`.
  package private(set) var direct: [VirtualAddress]
  /// The addresses that need a quorum lease.
  package let elected: Set<VirtualAddress>
  /// The VIPs that have a virtual MAC address; nil if there are none.
  package var virtual: Virtual?
  /// The timeouts with which packets can renew the lease; nil for a gate that only transactions renew.
  package var timeouts: RenewalTimeouts?
  /// Whether the gate has the rules for `LeaseGate.drain`.
  package var mayDrain: Bool = false
  /// The health ports, which the gate guards on all of the host's addresses.
  package var ports = GuardedPorts()
  /// The addresses that drain while held. Maintained by the gate.
  var drain = GateDrain()
  /// The addresses of `all` as a set, for fast lookup among thousands.
  private let known: Set<VirtualAddress>
  /// The number of IPv4, IPv6 and link-local VIPs.
  let counts: Counts

  /// The number of VIPs of each kind, which determines the sizes of the nftables sets.
  struct Counts: Hashable, Sendable {
    var (v4, v6, linkLocal) = (0, 0, 0)

    /// The capacity with which the nftables sets are created: twice the current counts, so that a reload can add VIPs.
    var room: Counts { Counts(v4: v4 * 2, v6: v6 * 2, linkLocal: linkLocal * 2) }

    func fits(into room: Counts) -> Bool { v4 <= room.v4 && v6 <= room.v6 && linkLocal <= room.linkLocal }

    /// Returns the maximum number of elements in the given nftables set.
    func size(of set: LeaseGateSet, in table: LeaseGateTable) -> Int {
      table != .ip6 ? v4 : set.isOnLink ? linkLocal : v6
    }
  }

  /// The VIPs with a virtual MAC address. Only interfaces in the kernel's interface group `interfaceGroup` (IFLA_GROUP)
  /// may answer for them.
  package struct Virtual: Hashable, Sendable {
    package let addresses: [VirtualAddress]
    package let interfaceGroup: UInt32

    /// Returns the interface group for virtual-MAC interfaces that are about to be removed.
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

  package func contains(_ address: VirtualAddress) -> Bool { known.contains(address) }

  /// Returns a copy without the given addresses.
  package func without(_ others: Set<VirtualAddress>) -> GuardedAddresses {
    others.isEmpty ? self : only(all.filter { !others.contains($0) })
  }

  /// Returns a copy with only the given addresses.
  func only(_ some: [VirtualAddress]) -> GuardedAddresses {
    var part = GuardedAddresses(some, elected: Set(some.filter(elected.contains)))
    let isKept = part.known.contains
    (part.timeouts, part.mayDrain, part.drain, part.ports) = (timeouts, mayDrain, drain, ports)
    part.direct = direct.filter(isKept)
    part.virtual = virtual.map { Virtual(addresses: $0.addresses.filter(isKept), interfaceGroup: $0.interfaceGroup) }
    return part
  }

  /// Returns a copy with only the first `count` addresses.
  func first(_ count: Int) -> GuardedAddresses { count < all.count ? only(Array(all.prefix(count))) : self }

  /// Returns the changes that turn the `former` gate's sets into this gate's: the addresses to remove (`gone`), those
  /// to add again because they stay guarded (`back`), and those to add for the first time (`new`).
  func difference(from former: GuardedAddresses) -> (
    gone: [VirtualAddress], back: [VirtualAddress], new: [VirtualAddress]
  ) {
    let moved = elected.symmetricDifference(former.elected)
      .union(Set(direct).symmetricDifference(former.direct))
      .union(Set(virtual?.addresses ?? []).symmetricDifference(former.virtual?.addresses ?? []))
    let gone = former.all.filter { !contains($0) || moved.contains($0) }
    // Equal link-local addresses on different interfaces share one set element, so removing one requires adding the
    // others again.
    let takenOut = Set(gone.map(\.address))
    let entered = all.filter { !former.contains($0) || takenOut.contains($0.address) }
    return (gone, entered.filter { takenOut.contains($0.address) }, entered.filter { !takenOut.contains($0.address) })
  }

  /// Returns the addresses that belong in an nftables set while the node holds the addresses `held`.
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

  /// Whether the gate needs the rules for draining. A drain in progress outlasts a reload that removes the `drain`
  /// setting.
  var hasDrainRules: Bool { mayDrain || !drain.addresses.isEmpty }

  /// The tables whose lease guards anything. The IPv6 table is left out if unused, because many such hosts have IPv6
  /// disabled on `lo`, where no packet could renew that table's lease.
  var tablesInUse: [LeaseGateTable] {
    counts.v6 > 0 || virtual != nil || ports.hasIPv6 ? [.ip, .ip6, .arp] : [.ip, .arp]
  }

  /// Returns those of the given sets of held VIPs that this configuration can use. Unused sets get no rule, because
  /// each costs every packet a lookup.
  func openings(_ sets: LeaseGateSet...) -> [LeaseGateSet] {
    sets.filter { $0.isElected ? !elected.isEmpty : elected.isEmpty || !elected.isSuperset(of: all) }
  }
}
