// One entry of the kernel's address table, and its deletion. Unless `promote_secondaries` is set, the kernel deletes the
// secondary IPv4 addresses of a subnet together with the primary one, and with them the routes that they are the source of.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// An address on an interface, with the prefix length that the kernel has for it.
struct AddressEntry: Hashable {
  struct Key: Hashable {
    let address: IPAddress
    let interface: Int32
  }

  let place: Key
  let prefixLength: Int

  /// Whether this is an IPv4 address with a subnet, in which other addresses can be its secondaries.
  var isShared: Bool { place.address.family == .v4 && prefixLength < 32 }

  /// The subnet and interface, which a primary address shares with its secondaries.
  var subnet: AddressEntry {
    let network = Key(address: place.address.network(prefixLength), interface: place.interface)
    return AddressEntry(place: network, prefixLength: prefixLength)
  }

  /// The lifetime of the temporary /32 addresses. It outlasts a deletion, and expires soon if this process dies
  /// meanwhile.
  private static let placeholderLifetime: Duration = .seconds(3)

  /// Deletes entries and restores the secondaries that the kernel deletes with them. Returns each entry's error, or
  /// nil.
  static func delete(_ entries: [AddressEntry], over socket: inout NetlinkSocket, afterFirst: () -> Void = {})
    -> [Errno?]
  {
    let dependents: [Listed] = dependents(of: entries, over: &socket)
    // A temporary /32 keeps each secondary address local during the deletion, so that it loses no packet and no route.
    let placeholders: [AddressEntry] = dependents.map { AddressEntry(place: $0.address.place, prefixLength: 32) }
    let refusals: [Errno?] = socket.perform(count: placeholders.count) { number throws(Errno) in
      try AddressRequest(placeholders[number]).add(lifetime: placeholderLifetime, isKnown: false)
    }
    var outcomes: [Errno?] = []
    // The first entry goes alone, since it may wait for another program's lock while all addresses still answer.
    for part in [entries.prefix(1), entries.dropFirst()] where !part.isEmpty {
      outcomes += socket.perform(count: part.count) { number throws(Errno) in
        try AddressRequest(part[part.startIndex + number]).delete()
      }
      if part.startIndex == 0 { afterFirst() }
    }
    // The kernel refuses addresses that are still present, which is harmless.
    _ = socket.perform(count: dependents.count) { number throws(Errno) in
      try RouteRequest(Int32(RTM_NEWADDR), NLM_F_CREATE | NLM_F_EXCL, dependents[number].payload)
    }
    let added: [AddressEntry] = zip(placeholders, refusals).filter { $0.1 == nil }.map(\.0)
    _ = socket.perform(count: added.count) { number throws(Errno) in try AddressRequest(added[number]).delete() }
    return outcomes
  }

  /// An address with its netlink payload, from which it can be added again unchanged.
  private typealias Listed = (address: InstalledAddress, payload: ArraySlice<UInt8>)

  /// The addresses that the kernel may delete together with these.
  private static func dependents(of entries: [AddressEntry], over socket: inout NetlinkSocket) -> [Listed] {
    let going = Set<AddressEntry>(entries.filter(\.isShared))
    guard !going.isEmpty else { return [] }
    let key: (Listed) -> AddressEntry = { $0.address.entry }
    let listed: [Listed]? = try? socket.collect(Int(RTM_GETADDR), payload: [UInt8(AF_INET)], key: key) {
      (message: NetlinkMessage) -> Listed? in
      guard let address = InstalledAddress(message, name: { _ in "" }), address.entry.isShared else { return nil }
      return (address, message.payload)
    }
    let primaries: [InstalledAddress] = (listed ?? []).map(\.address).filter { !$0.flags.contains(.secondary) }
    let subnets = Set<AddressEntry>(primaries.map(\.entry).filter(going.contains).map(\.subnet))
    return (listed ?? []).filter { (other: Listed) in
      other.address.flags.contains(.secondary) && subnets.contains(other.address.entry.subnet)
        && !going.contains(other.address.entry)
    }
  }
}

extension InstalledAddress {
  var place: AddressEntry.Key { AddressEntry.Key(address: address, interface: interfaceIndex) }
  var entry: AddressEntry { AddressEntry(place: place, prefixLength: prefixLength) }
}
