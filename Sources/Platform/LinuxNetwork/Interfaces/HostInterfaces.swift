// Interfaces for virtual MAC addresses. Each is a macvlan that is there while the host has one of its addresses, and at no other
// time: a host that only waits must not send a single frame from such a MAC address, or switches would send its frames there.
//
// To remove one takes the kernel some 20 ms, and the successor must not wait for that. So it is retired at first: it
// gets another group number, for which the gate lets nothing pass.
//
// The kernel answers ARP for any address of the host on any interface, and sends ARP requests from the source address
// of the waiting packet. So the interface below says nothing of these addresses: the gate stops its answers, and
// `arp_announce` makes it ask in its own name. The previous value is kept in the macvlan's alias, so that any process
// that removes the last macvlan can restore it.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// Which addresses have a virtual MAC address, and the interfaces for them that this process has made.
struct HostInterfaces: Sendable {
  private var wanted: [VirtualAddress: VirtualInterface] = [:]
  /// Those of them that carry an IPv6 address.
  private var withIPv6: Set<VirtualInterface> = []
  private var group: UInt32 = 0
  private var made: [VirtualInterface: Made] = [:]
  /// Those whose addresses drain. They are in the group of retired ones, and so receive but do not send.
  private var silent: Set<VirtualInterface> = []
  /// Interfaces restored after an outside change, and not yet reported.
  var restored: [VirtualInterface] = []

  /// By indexes, since anybody may give interfaces other names.
  private struct Made {
    let index: Int32
    /// The end of the name that it got.
    let number: Int
    let mark: InterfaceMark
    var isRetired = false
  }

  /// The interface that an address belongs on; nil for the one that it names.
  func interface(of address: VirtualAddress) -> VirtualInterface? { wanted.isEmpty ? nil : wanted[address] }

  /// Whether an address belongs on another interface than the one with this index.
  func isElsewhere(_ address: VirtualAddress, than index: Int32?) -> Bool {
    guard let interface = interface(of: address) else { return made.values.contains { $0.index == index } }
    return made[interface]?.index != index
  }

  var isIdle: Bool { wanted.isEmpty && made.isEmpty }

  /// Learns new addresses. Nothing changes yet.
  mutating func configure(_ wanted: [VirtualAddress: VirtualInterface], group: UInt32) {
    (self.wanted, self.group) = (wanted, group)
    withIPv6 = Set(wanted.filter { $0.key.address.family == .v6 }.values)
  }

  // MARK: Making

  /// The index of an interface that is there, up, and as it should be.
  mutating func install(_ interface: VirtualInterface, over socket: inout NetlinkSocket) throws(Errno) -> Int32 {
    let query = InterfaceQuery(socket: socket.descriptor)
    let parent = try query.index(of: interface.parent)
    let known = made[interface]?.index
    let wasRetired = made[interface]?.isRetired ?? false
    if let known, let name = try? query.name(of: known) {
      try Self.quieten(parent, over: &socket)
      let isUp = try query.flags(of: name) & Int32(IFF_UP) != 0
      let isChanged = try query.hardware(of: name).address != interface.hardwareAddress
      if wasRetired {
        try socket.carryOut(try InterfaceRequest.setGroup(group(of: interface), of: known))
        made[interface]?.isRetired = false
      }
      guard !isUp || isChanged else { return known }
      if isChanged {
        let bytes = interface.hardwareAddress.bytes
        try socket.carryOut(try InterfaceRequest.set(Int(IFLA_ADDRESS), bytes, of: known))
      }
      try socket.carryOut(try InterfaceRequest.setUp(known))
      restored.append(interface)
      return known
    }
    made[interface] = nil
    let new = try make(interface, on: parent, over: &socket)
    if known != nil, !wasRetired { restored.append(interface) }
    made[interface] = new
    return new.index
  }

  /// Readies an interface that is up for its IPv6 addresses, if it has any; why it cannot carry them.
  func prepareIPv6(on interface: VirtualInterface, over socket: inout NetlinkSocket) -> Errno? {
    guard withIPv6.contains(interface), let index = made[interface]?.index else { return nil }
    do throws(Errno) {
      let ipv6 = VirtualIPv6(name: try InterfaceQuery(socket: socket.descriptor).name(of: index), index: index)
      try ipv6.enable()
      ipv6.addLinkLocalRoute(over: &socket)
      return nil
    } catch {
      return error
    }
  }

  private func make(
    _ interface: VirtualInterface,
    on parent: Int32,
    over socket: inout NetlinkSocket
  ) throws(Errno) -> Made {
    let settings = try Self.settings(of: parent, over: &socket)
    let mark = InterfaceMark(
      interface,
      parentIndex: parent,
      arpAnnounce: try former(settings[.arpAnnounce] ?? 0, of: parent, over: &socket)
    )
    let number = try makeNumbered(interface, on: parent, over: &socket)
    let index = try InterfaceQuery(socket: socket.descriptor).index(of: "\(Self.prefix)\(number)")
    do throws(Errno) {
      let alias = Array(mark.description.utf8)
      try socket.carryOut(try InterfaceRequest.set(Int(IFLA_IFALIAS), alias, of: index))
      try Self.quieten(parent, over: &socket)
      // Copy the parent's other settings, one request each: some are read-only, depending on the kernel.
      let copied = settings.filter { Self.ownSettings[$0.key] == nil }.map { [$0.key: $0.value] }
      _ = socket.perform(count: copied.count) { number throws(Errno) in
        try InterfaceRequest.set(copied[number], of: index)
      }
      try socket.carryOut(try InterfaceRequest.set(Self.ownSettings, of: index))
      // A kernel without IPv6 refuses, and there is nothing to switch off then.
      try? socket.carryOut(try InterfaceRequest.withoutLinkLocalAddress(index))
      let below = try InterfaceQuery(socket: socket.descriptor).name(of: parent)
      VirtualIPv6(name: "\(Self.prefix)\(number)", index: index).adopt(from: below)
      try socket.carryOut(try InterfaceRequest.setUp(index))
    } catch {
      _ = Self.remove([(index, mark)], over: &socket)
      guard error.code == EADDRINUSE else { throw error }
      throw Errno(code: EADDRINUSE, detail: "another interface on \(interface.parent) has \(interface.hardwareAddress)")
    }
    return Made(index: index, number: number, mark: mark)
  }

  /// `arp_announce` before Baton changed it. The present value may be Baton's own.
  private func former(_ present: UInt32, of parent: Int32, over socket: inout NetlinkSocket) throws(Errno) -> UInt32 {
    guard present == Self.ownAddressOnly else { return present }
    if let own = made.values.first(where: { $0.mark.parentIndex == parent }) { return own.mark.arpAnnounce }
    let others = try Self.marked(over: &socket)
    return others.first { $0.mark.parentIndex == parent }?.mark.arpAnnounce ?? present
  }

  /// Makes it under the first name that is free.
  private func makeNumbered(
    _ interface: VirtualInterface,
    on parent: Int32,
    over socket: inout NetlinkSocket
  ) throws(Errno) -> Int {
    let own = Set(made.values.map(\.number))
    for number in 0..<Self.names where !own.contains(number) {
      let name = "\(Self.prefix)\(number)"
      do throws(Errno) {
        try socket.carryOut(
          try InterfaceRequest.make(interface.hardwareAddress, named: name, on: parent, group: group(of: interface))
        )
        return number
      } catch {
        guard error.code == EEXIST else { throw error }
      }
    }
    throw Errno(code: EEXIST, detail: "no name is free from \(Self.prefix)0 on")
  }

  /// The prefix of interface names.
  static let prefix = "vmac"
  private static let names = 100_000

  /// The macvlan answers ARP only for its own addresses, whatever the route back to the requester.
  private static let ownSettings: [IPv4Setting: UInt32] = [
    .arpIgnore: 1, .arpAnnounce: 2, .arpFilter: 0, .reversePathFilter: 2, .proxyARP: 0, .proxyARPForPrivateVLAN: 0,
  ]

  // MARK: The interface below

  private static func settings(
    of index: Int32,
    over socket: inout NetlinkSocket
  ) throws(Errno) -> [IPv4Setting: UInt32] {
    try socket.ask(try InterfaceRequest.get(index)).map(IPv4Setting.all) ?? [:]
  }

  /// Has an interface ask for others in its own name.
  private static func quieten(_ index: Int32, over socket: inout NetlinkSocket) throws(Errno) {
    guard try settings(of: index, over: &socket)[.arpAnnounce] ?? 0 < ownAddressOnly else { return }
    try socket.carryOut(try InterfaceRequest.set([.arpAnnounce: ownAddressOnly], of: index))
  }

  /// The value of `arp_announce` for which the kernel's ip-sysctl.rst says: "Always use the best local address for this target".
  private static let ownAddressOnly: UInt32 = 2

  // MARK: Draining

  /// The index of the interface below the one that an address is on; nil where it has no virtual MAC address.
  func parent(of address: VirtualAddress) -> Int32? { interface(of: address).flatMap { made[$0]?.mark.parentIndex } }

  /// Silences the interfaces of these addresses, and no others.
  mutating func silence(for addresses: some Sequence<VirtualAddress>, over socket: inout NetlinkSocket) throws(Errno) {
    let former: Set<VirtualInterface> = silent
    silent = Set(addresses.compactMap { wanted[$0] })
    var failure: Errno?
    for interface in silent.symmetricDifference(former) {
      guard let known = made[interface], !known.isRetired else { continue }
      do throws(Errno) {
        try socket.carryOut(try InterfaceRequest.setGroup(group(of: interface), of: known.index))
      } catch {
        failure = error
      }
    }
    if let failure { throw failure }
  }

  private func group(of interface: VirtualInterface) -> UInt32 {
    silent.contains(interface) ? GuardedAddresses.Virtual.retired(group) : group
  }

  // MARK: Removing

  private typealias Marked = (index: Int32, mark: InterfaceMark)

  /// All of Baton's interfaces, including those created by its other processes.
  private static func marked(over socket: inout NetlinkSocket) throws(Errno) -> [Marked] {
    try socket.links(ofKind: "macvlan").compactMap { (link: Link) -> Marked? in link.mark.map { (link.index, $0) } }
  }

  /// Silences unused interfaces.
  mutating func retire(over socket: inout NetlinkSocket, using used: Set<Int32>) {
    let idle = made.filter { !$0.value.isRetired && !used.contains($0.value.index) }
    let indexes = idle.map(\.value.index)
    let retired = GuardedAddresses.Virtual.retired(group)
    _ = socket.perform(count: indexes.count) { number throws(Errno) in
      try InterfaceRequest.setGroup(retired, of: indexes[number])
    }
    for interface in idle.keys { made[interface]?.isRetired = true }
    silent.subtract(idle.keys)
  }

  /// Removes those that are retired.
  mutating func removeIdle(over socket: inout NetlinkSocket) {
    let idle = made.filter(\.value.isRetired)
    guard !idle.isEmpty else { return }
    for interface in idle.keys { made[interface] = nil }
    // The kernel's 20 ms are for each request, so one for the whole group comes first, unless some of it still drains.
    if silent.isEmpty {
      try? socket.carryOut(try InterfaceRequest.remove(group: GuardedAddresses.Virtual.retired(group)))
    }
    _ = Self.remove(idle.values.map { ($0.index, $0.mark) }, over: &socket)
  }

  /// Removes those that another process of Baton's has made; the cause of each that was not removed.
  static func remove(_ interfaces: [VirtualInterface], over socket: inout NetlinkSocket) -> [Errno?] {
    guard !interfaces.isEmpty, let all = try? marked(over: &socket) else { return interfaces.map { _ in nil } }
    let found = interfaces.map { interface in all.first { $0.mark.interface == interface } }
    var answers = remove(found.compactMap(\.self), over: &socket)[...]
    return found.map { $0 == nil ? Errno(code: ENODEV) : answers.popFirst() ?? nil }
  }

  /// Removes some, and puts back what was changed for them on the interfaces below.
  private static func remove(
    _ idle: [Marked],
    over socket: inout NetlinkSocket
  ) -> [Errno?] {
    let answers = socket.perform(count: idle.count) { number throws(Errno) in
      try InterfaceRequest.remove(idle[number].index)
    }
    guard let left = try? Set(marked(over: &socket).map(\.mark.parentIndex)) else { return answers }
    let parents = Dictionary(idle.map { ($0.mark.parentIndex, $0.mark.arpAnnounce) }, uniquingKeysWith: min)
    for (parent, former) in parents where !left.contains(parent) && former < ownAddressOnly {
      // Keep a value that was changed from outside in the meantime.
      guard (try? settings(of: parent, over: &socket))?[.arpAnnounce] == ownAddressOnly else { continue }
      try? socket.carryOut(try InterfaceRequest.set([.arpAnnounce: former], of: parent))
    }
    return answers
  }
}
