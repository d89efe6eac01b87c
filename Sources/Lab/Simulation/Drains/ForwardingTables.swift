// A kernel's forwarding of frames to draining hosts. It comes before the gate, and ends with the agent.

import Base
import Election

/// The forwarding tables of one host.
struct ForwardingTables {
  private struct Table {
    var forwarding: Forwarding
    /// The numbers of the connections that stay here.
    var own: Set<Int>
  }

  private var tables: [WireID: Table] = [:]
  var fault: Command.DrainFault = .none

  var groups: [WireID] { tables.keys.sorted { $0.rawValue < $1.rawValue } }

  /// The nodes to which each VIP's packets are forwarded.
  var nodes: [IPAddress: Set<WireID>] {
    tables.values.reduce(into: [:]) { nodes, table in
      for virtual in table.forwarding.addresses {
        nodes[virtual.address] = Set(table.forwarding.chain.map { WireID(name: $0.node) })
      }
    }
  }

  var isDefault: Bool { tables.values.allSatisfy(\.forwarding.isDefault) }

  /// A host's MAC address, which is the same on all of its links.
  static func mac(of host: Int) -> HardwareAddress { HardwareAddress(virtualRouter: UInt8(host), .v4) }

  private static func host(of mac: HardwareAddress) -> Int { Int(mac.bytes[5]) }

  /// The hosts that a chain names on the link of an address.
  static func hops(of forwarding: Forwarding, _ address: VirtualAddress) -> [Int] {
    forwarding.macs(on: address.interface).map(host(of:))
  }

  /// Whether it could be done: only a fresh table can be made from nothing.
  mutating func install(_ forwarding: Forwarding, of group: WireID, seed: Set<Int>) -> Bool {
    guard let own = forwarding.isFresh ? seed : tables[group]?.own else { return false }
    tables[group] = Table(forwarding: forwarding, own: own)
    return true
  }

  mutating func remove(_ group: WireID) { tables[group] = nil }

  mutating func removeAll() { tables = [:] }

  /// A SYN arrives.
  mutating func note(_ connection: Int, to address: VirtualAddress) {
    for (group, table) in tables where table.forwarding.addresses.contains(address) {
      tables[group]?.own.insert(connection)
    }
  }

  /// Where a packet goes that comes from a host, or else from the router; nil when it stays here.
  func nextHop(of connection: Int?, to address: VirtualAddress, from source: Int?) -> Int? {
    guard !tables.isEmpty, fault != .ignore,
      let table = groups.lazy.compactMap({ tables[$0] }).first(where: { $0.forwarding.addresses.contains(address) })
    else { return nil }
    if let connection, table.own.contains(connection) { return nil }
    let hops: [Int] = Self.hops(of: table.forwarding, address)
    guard fault != .bounce, let position = source.flatMap(hops.firstIndex) else { return hops.first }
    return hops.dropFirst(position + 1).first
  }
}
