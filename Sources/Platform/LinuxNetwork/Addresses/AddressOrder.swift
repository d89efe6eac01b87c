// Keeps IPv4 VIPs behind the host's own address. The kernel lists an interface's addresses in the order in which they were added, and takes
// the first as the source of new connections unless a route or a subnet names another. kubelet and flannel take it as the node's address.
// So a VIP comes first once a DHCP client has removed the host's own address and added it again. IPv6 VIPs are deprecated instead.
// A label, like a position, changes only when the address is added again.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// The order and the labels of the IPv4 addresses on each interface.
enum AddressOrder {
  /// A VIP as it is, and the options that it is to get.
  private typealias Move = (address: InstalledAddress, options: AddressOptions?)

  /// Moves the VIPs that precede the host's own first address on an interface, or have a wrong label, to the end of its list.
  ///
  /// - Parameter held: The VIPs of this process, with the indexes of their interfaces.
  /// - Throws: When the addresses cannot be listed, or a VIP could not be moved.
  static func restore(
    _ held: [VirtualAddress: Int32],
    options: [VirtualAddress.Identity: AddressOptions],
    over socket: inout NetlinkSocket
  ) throws(Errno) {
    let interfaces = Dictionary(grouping: held.filter { $0.key.address.family == .v4 }, by: \.value)
    guard !interfaces.isEmpty else { return }
    let installed = Dictionary(grouping: try globalAddresses(over: &socket), by: \.interfaceIndex)
    var moves: [Move] = []
    for (index, entries) in interfaces {
      guard let list = installed[index] else { continue }
      let name: String = try InterfaceQuery(socket: socket.descriptor).name(of: index)
      let own: Int = list.firstIndex { !$0.isOurs } ?? 0
      let virtual: [IPAddress: [VirtualAddress]] = Dictionary(grouping: entries.map(\.key), by: \.address)
      // A VIP would take its secondaries along. It is about to lose its prefix, and is moved then.
      let shared = Set<AddressEntry>(list.filter { $0.flags.contains(.secondary) }.map(\.entry.subnet))
      for (position, address) in list.enumerated() where address.isOurs && !shared.contains(address.entry.subnet) {
        guard let identity = virtual[address.address]?.first?.identity else { continue }
        let label: String = options[identity]?.label ?? name
        if position < own || address.label != label { moves.append((address, options[identity])) }
      }
    }
    try moveToEnd(moves, over: &socket)
  }

  /// The IPv4 addresses that can be the source towards any destination, in the kernel's order.
  private static func globalAddresses(over socket: inout NetlinkSocket) throws(Errno) -> [InstalledAddress] {
    try socket.dump(Int(RTM_GETADDR), rtgenmsg(rtgen_family: UInt8(AF_INET))) { message in
      // The scope is the fourth byte of struct ifaddrmsg.
      guard message.payload.read(UInt8.self, at: 3) == UInt8(RT_SCOPE_UNIVERSE.rawValue) else { return nil }
      return InstalledAddress(message) { _ in "" }
    }
  }

  /// An address moves only by being deleted and added again. A duplicate keeps it local meanwhile, so that no packet is lost and the kernel
  /// keeps the routes that have it as their source. Each keeps its remaining lifetime.
  private static func moveToEnd(_ moves: [Move], over socket: inout NetlinkSocket) throws(Errno) {
    let steps = Step.allCases
    let outcomes = socket.perform(count: moves.count * steps.count) { number throws(Errno) in
      try steps[number % steps.count].request(for: moves[number / steps.count])
    }
    // Programs that follow netlink events take the duplicate's deletion for the VIP's, so the last event must say that it is there.
    _ = socket.perform(count: moves.count) { number throws(Errno) in
      try Step.add.request(for: moves[number])
    }
    for case let failure? in outcomes { throw failure }
  }

  private enum Step: CaseIterable {
    case addDuplicate, delete, add, deleteDuplicate

    func request(for move: Move) throws(Errno) -> RouteRequest {
      let entry = try AddressRequest(move.address)
      if self == .addDuplicate || self == .deleteDuplicate { try entry.markAsDuplicate() }
      if self == .delete || self == .deleteDuplicate { return try entry.delete() }
      return try entry.add(lifetime: move.address.lifetime, isKnown: true, options: move.options)
    }
  }
}
