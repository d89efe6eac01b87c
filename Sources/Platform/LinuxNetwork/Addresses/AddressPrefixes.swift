// The kernel picks the source towards a router by the prefixes of the host's addresses, and services such as dnsmasq learn the
// local networks from them. So a VIP has its configured prefix where nothing else tells of its subnet, and is a /32 or /128
// everywhere else. Docs/Design/Rationale.md, "VIPs are host addresses".

import Base
import CLinux
import CNetlink
import Glibc
import System

/// The prefix lengths with which the VIPs of this process are installed.
struct AddressPrefixes {
  typealias Key = AddressEntry.Key

  /// A VIP that may be installed with its configured prefix length instead of as a host address.
  struct Candidate {
    let place: Key
    let subnet: Subnet
    /// The interface that the configuration names, which is another one with a virtual MAC address.
    let link: Int32
  }

  private var allowed: Set<VirtualAddress> = []
  /// The prefix lengths of the VIPs that are not installed as /32 or /128.
  private var lengths: [Key: Int] = [:]
  /// Whether the next VIP of each subnet gets its prefix. This cache saves an address dump for each group of a
  /// takeover.
  private var vacancies: [Subnet: Bool] = [:]
  /// Whether a review is due, or has failed.
  private(set) var isUnsettled: Bool = false

  var isIdle: Bool { allowed.isEmpty && lengths.isEmpty }
  /// The IPv4 VIPs that have the prefix of their subnet.
  var primaries: Set<IPAddress> { Set(lengths.keys.map(\.address).filter { $0.family == .v4 }) }

  /// - Parameter addresses: The VIPs that this host may hold.
  mutating func configure(_ addresses: Set<VirtualAddress>, nodeAddresses: Set<IPAddress>) {
    // Without tags, only the length of its prefix tells a VIP from an address of the host's own.
    let wanted: Set<VirtualAddress> = addresses.filter { (virtual: VirtualAddress) in
      let subnet = IPNetwork(of: virtual.address, prefixLength: virtual.prefixLength)
      return virtual.prefixLength < virtual.address.width && virtual.interface != "lo" && !virtual.address.isLinkLocal
        && !nodeAddresses.contains(where: subnet.contains) && InstalledAddress.kernelKeepsTags
    }
    if wanted != allowed { isUnsettled = true }
    allowed = wanted
  }

  func candidate(_ address: VirtualAddress, on interface: Int32, parent: Int32?) -> Candidate? {
    guard allowed.contains(address), let subnet = Subnet(of: address, on: interface) else { return nil }
    let place = Key(address: address.address, interface: interface)
    return Candidate(place: place, subnet: subnet, link: parent ?? interface)
  }

  /// A VIP as the kernel has it, or is to get it.
  func entry(_ address: IPAddress, on interface: Int32) -> AddressEntry {
    let place = Key(address: address, interface: interface)
    return AddressEntry(place: place, prefixLength: lengths[place] ?? address.width)
  }

  /// Chooses the prefix lengths of VIPs that are about to be added.
  mutating func choose(for candidates: [Candidate], over socket: inout NetlinkSocket) {
    var leftovers: [Key: [InstalledAddress]] = [:]
    if candidates.contains(where: { vacancies[$0.subnet] == nil }) {
      guard let installed = try? socket.addresses() else { return isUnsettled = true }
      survey(candidates, among: installed)
      leftovers = Dictionary(grouping: installed.filter(\.isOurs), by: \.place)
    }
    for candidate in candidates {
      if let leftover = leftovers[candidate.place]?.first {
        adopt(leftover.entry)
      } else if claim(candidate.subnet) {
        lengths[candidate.place] = candidate.subnet.prefixLength
      }
    }
  }

  /// Accepts the prefix length with which another process of Baton has left a VIP, until the next review.
  mutating func adopt(_ entry: AddressEntry) {
    note(entry)
    isUnsettled = true
  }

  /// Takes note of a VIP that is gone, or was not added.
  mutating func forget(_ address: IPAddress, on interface: Int32) {
    lengths[Key(address: address, interface: interface)] = nil
    vacancies = [:]
  }

  /// Changes the prefixes of held VIPs to fit the host's other addresses.
  mutating func review(_ held: [Candidate], over socket: inout NetlinkSocket) {
    (vacancies, isUnsettled) = ([:], false)
    guard !held.isEmpty || !lengths.isEmpty else { return }
    guard let installed = try? socket.addresses() else { return isUnsettled = true }
    survey(held, among: installed)
    // VIPs that already have their prefix come first, so that they keep it.
    let ordered: [Candidate] =
      held.filter { lengths[$0.place] != nil }
      + held.filter { lengths[$0.place] == nil }.sorted { $0.place.address < $1.place.address }
    var wanted: [Key: Int] = [:]
    for candidate in ordered where claim(candidate.subnet) { wanted[candidate.place] = candidate.subnet.prefixLength }
    let ours: [Key: [InstalledAddress]] = Dictionary(grouping: installed.filter(\.isOurs), by: \.place)
    for place in Set<Key>(lengths.keys).union(held.map(\.place)) {
      let present: [InstalledAddress] = ours[place] ?? []
      // An IPv6 prefix harms no other address, and could not be taken away without a gap.
      let kept: Int? = place.address.family == .v6 ? present.first?.prefixLength : nil
      let entry = AddressEntry(place: place, prefixLength: wanted[place] ?? kept ?? place.address.width)
      if !replace(present, by: entry, over: &socket) { isUnsettled = true }
    }
  }

  /// Replaces an entry, since the kernel cannot change a prefix length in place. Returns whether it succeeded.
  private mutating func replace(
    _ present: [InstalledAddress],
    by entry: AddressEntry,
    over socket: inout NetlinkSocket
  ) -> Bool {
    let outdated: [AddressEntry] = present.map(\.entry).filter { $0 != entry }
    guard !outdated.isEmpty else {
      note(entry)
      return true
    }
    // IPv4 allows both at once, so the VIP is never missing.
    if entry.place.address.family == .v4, outdated.count == present.count {
      guard Self.add(entry, like: present.first, isKnown: false, over: &socket) else { return false }
    }
    guard AddressEntry.delete(outdated, over: &socket).allSatisfy({ $0 == nil }) else { return false }
    note(entry)
    // In IPv4 this only tells those who follow netlink events that the VIP is still there.
    return Self.add(entry, like: present.first, isKnown: true, over: &socket)
  }

  private mutating func note(_ entry: AddressEntry) {
    lengths[entry.place] = entry.prefixLength < entry.place.address.width ? entry.prefixLength : nil
  }

  /// Whether a VIP gets the prefix of a subnet. In IPv4 only one does, since the others would be its secondaries.
  private mutating func claim(_ subnet: Subnet) -> Bool {
    guard vacancies[subnet] == true else { return false }
    if subnet.network.family == .v4 { vacancies[subnet] = false }
    return true
  }

  /// Finds the subnets in which the host has no address other than these VIPs.
  private mutating func survey(_ candidates: [Candidate], among installed: [InstalledAddress]) {
    let own: [InstalledAddress] = installed.filter { !$0.isOurs }
    let places = Set<Key>(candidates.map(\.place))
    // These are the VIPs of groups that were added earlier, or of another cluster on this host.
    let primaries: [InstalledAddress] = installed.filter {
      $0.isOurs && $0.entry.isShared && !$0.flags.contains(.secondary) && !places.contains($0.place)
    }
    let taken = Set<Subnet>(primaries.compactMap { Subnet(of: $0.virtualAddress, on: $0.interfaceIndex) })
    for candidate in candidates where vacancies[candidate.subnet] == nil {
      let subnet = IPNetwork(of: candidate.subnet.network, prefixLength: candidate.subnet.prefixLength)
      let isKnown: Bool = own.contains { (other: InstalledAddress) in
        subnet.contains(other.address)
          || other.prefixLength < subnet.prefixLength && other.interfaceIndex == candidate.link
            && IPNetwork(of: other.address, prefixLength: other.prefixLength).contains(subnet.address)
      }
      vacancies[candidate.subnet] = !isKnown && !taken.contains(candidate.subnet)
    }
  }

  private static func add(
    _ entry: AddressEntry,
    like former: InstalledAddress?,
    isKnown: Bool,
    over socket: inout NetlinkSocket
  ) -> Bool {
    let outcomes: [Errno?] = socket.perform(count: 1) { _ throws(Errno) in
      try AddressRequest(entry).add(lifetime: former?.lifetime, isKnown: isKnown, options: former?.options)
    }
    return outcomes.allSatisfy { $0 == nil }
  }
}
