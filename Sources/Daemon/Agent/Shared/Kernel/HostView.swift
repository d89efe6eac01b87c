// The kernel's state as it concerns VIPs: which are present, whether Baton added them, and their interfaces' state.

import Base
import Election
import LinuxNetwork
import Settings

/// This host as its kernel reports it, limited to the interfaces in the settings' `networkScope`. Pure.
struct HostView: Sendable {
  /// The configured addresses that Baton has put here.
  private(set) var present: Set<VirtualAddress> = []
  /// Addresses whose removal the kernel has not yet acknowledged.
  private var leaving: Set<VirtualAddress> = []
  /// The addresses that Baton did not add, each with its position in the kernel's order.
  private var foreign: [AddressKey: (address: InstalledAddress, position: Int)] = [:]
  private var additions: Int = 0
  /// The configured VIPs that are on this host although Baton did not add them.
  private var own: [VirtualAddress: Set<AddressKey>] = [:]
  /// The interfaces by index.
  private(set) var links: [Int32: Link] = [:]
  /// The configured VIPs, by IP address.
  private var configured: [IPAddress: [VirtualAddress]] = [:]
  private(set) var interfaces: Set<String> = []
  private var subnets: Set<IPNetwork> = []
  /// By interface, the VIPs that depend on it for their traffic: neither routed nor with `track: false`.
  private var onLink: [String: [VirtualAddress]] = [:]

  private struct AddressKey: Hashable {
    let address: IPAddress
    let interface: Int32
    let prefixLength: Int

    init(_ installed: InstalledAddress) {
      (address, interface, prefixLength) = (installed.address, installed.interfaceIndex, installed.prefixLength)
    }
  }

  /// Sets the configured VIPs. The caller must reread the kernel's tables afterwards.
  mutating func configure(_ settings: ClusterSettings) {
    let all = settings.groups.flatMap(\.virtualAddresses)
    configured = Dictionary(grouping: all, by: \.address)
    interfaces = Set(settings.groups.flatMap(\.watchedInterfaces))
    let prefixed = all.filter { $0.prefixLength < $0.address.width && !$0.address.isLinkLocal }
    subnets = Set(prefixed.map { IPNetwork(of: $0.address, prefixLength: $0.prefixLength) })
    let tracked = settings.groups.filter { $0.supports(.announce) }.flatMap { group in
      group.virtualAddresses.filter { !group.untracked.contains($0) }
    }
    onLink = Dictionary(grouping: tracked, by: \.interface)
    own = [:]
    for entry in foreign.values { add(entry.address) }
  }

  mutating func take(links: [Link], addresses: [InstalledAddress]) {
    self.links = Dictionary(links)
    take(addresses: addresses)
  }

  mutating func take(addresses: [InstalledAddress]) {
    (present, foreign, own) = (Set(minimumCapacity: min(addresses.count, configured.count)), [:], [:])
    for address in addresses { add(address, isFirst: false) }
  }

  mutating func take(_ link: Link) { links[link.index] = link }

  mutating func forgetLink(_ name: String) { links.remove(named: name) }

  /// Records a new or changed address. The kernel puts a new IPv6 address first, and a new IPv4 address last.
  mutating func add(_ installed: InstalledAddress) { add(installed, isFirst: installed.address.family == .v6) }

  private mutating func add(_ installed: InstalledAddress, isFirst: Bool) {
    if !installed.isOurs {
      additions += 1
      let position: Int = foreign[AddressKey(installed)]?.position ?? (isFirst ? -additions : additions)
      foreign[AddressKey(installed)] = (installed, position)
    }
    guard let address = configured(installed) else { return }
    if installed.isOurs {
      present.insert(address)
    } else if links[installed.interfaceIndex]?.hasNeighbours ?? true {
      own[address, default: []].insert(AddressKey(installed))
    }
  }

  /// Records a removed address. Returns true if it is a VIP that Baton added and did not ask to remove.
  mutating func remove(_ installed: InstalledAddress) -> Bool {
    foreign[AddressKey(installed)] = nil
    guard let address = configured(installed) else { return false }
    if installed.isOurs { return present.remove(address) != nil && !leaving.contains(address) }
    own[address]?.remove(AddressKey(installed))
    if own[address]?.isEmpty == true { own[address] = nil }
    return false
  }

  /// Records that Baton has asked the kernel to remove these VIPs; `endRemoval` records the kernel's answer.
  mutating func expectRemoval(of addresses: [VirtualAddress]) { leaving.formUnion(addresses) }
  mutating func endRemoval(of addresses: [VirtualAddress]) { leaving.subtract(addresses) }

  /// Records VIPs that Baton has just added or removed, since the kernel's events arrive later.
  mutating func change(_ addresses: [VirtualAddress], present isPresent: Bool) {
    if isPresent { present.formUnion(addresses) } else { present.subtract(addresses) }
  }

  /// Whether an interface is up under this name.
  func isUp(_ interface: String) -> Bool { links.values.contains { $0.isUp && $0.names.contains(interface) } }

  /// Whether an address is in the network of a VIP, on whatever interface.
  func isInSubnet(_ address: IPAddress) -> Bool { subnets.contains { $0.contains(address) } }

  func exists(_ interface: String) -> Bool { links.values.contains { $0.names.contains(interface) } }

  var missingInterfaces: Set<String> { interfaces.subtracting(links.values.lazy.flatMap(\.names)) }

  var foreignAddresses: [InstalledAddress] { foreign.values.sorted { $0.position < $1.position }.map { $0.address } }

  /// The foreign addresses of the interfaces that a reading of these indexes has not covered.
  func addresses(beyond indexes: Set<Int32>) -> [InstalledAddress] {
    foreignAddresses.filter { !indexes.contains($0.interfaceIndex) && links[$0.interfaceIndex] != nil }
  }

  var ownInterfaces: OwnInterfaces {
    let addresses: [Int32: [InstalledAddress]] = Dictionary(grouping: foreignAddresses, by: \.interfaceIndex)
    return OwnInterfaces(
      links: links.filter { $0.value.mark == nil },
      addresses: addresses.mapValues { (list: [InstalledAddress]) in list.map(\.address) }
    )
  }

  func names(of index: Int32) -> [String] { links[index]?.names ?? [] }

  /// Why this host cannot take certain VIPs. A VIP already held stays held, even if another program adds it too.
  var bars: [VirtualAddress: AddressFault] {
    var bars: [VirtualAddress: AddressFault] = [:]
    for link in links.values {
      guard link.isPort, let master = link.master else { continue }
      for address in link.names.flatMap({ onLink[$0] ?? [] }) {
        bars[address] = .port(of: links[master]?.name ?? "if\(master)")
      }
    }
    for address in own.keys where !present.contains(address) { bars[address] = .ownAddress }
    let withoutIPv6 = Set(links.values.lazy.filter { !$0.hasIPv6 }.flatMap(\.names)).intersection(interfaces)
    guard !withoutIPv6.isEmpty else { return bars }
    for address in configured.values.joined()
    where address.address.family == .v6 && withoutIPv6.contains(address.interface) {
      bars[address] = .noIPv6
    }
    return bars
  }

  /// Returns the configured VIP that matches an installed address. The interface must match only for a link-local one.
  private func configured(_ installed: InstalledAddress) -> VirtualAddress? {
    configured[installed.address]?.first { address in
      guard installed.address.isLinkLocal else { return true }
      let link = links[installed.interfaceIndex]
      // A virtual MAC interface stands for its parent.
      return link?.mark?.interface.parent == address.interface
        || (link?.names ?? [installed.interface]).contains(address.interface)
    }
  }
}

/// The interfaces and addresses that Baton did not make, by interface index.
struct OwnInterfaces: Equatable, Sendable {
  var links: [Int32: Link] = [:]
  /// In the kernel's order.
  var addresses: [Int32: [IPAddress]] = [:]
}

/// Interfaces by index, which stays the same when a name changes.
extension [Int32: Link] {
  init(_ links: [Link]) { self.init(links.map { ($0.index, $0) }, uniquingKeysWith: { first, _ in first }) }

  mutating func remove(named name: String) {
    let indexes: [Int32] = values.compactMap { $0.name == name ? $0.index : nil }
    for index in indexes { self[index] = nil }
  }
}
