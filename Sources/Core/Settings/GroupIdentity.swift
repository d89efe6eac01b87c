// Addresses by which nodes recognise a group under another name. A group without VIPs has stand-ins for them, which are as
// unique within a configuration.

import Base

extension GroupSettings {
  /// The health port and the provider's addresses of a group without VIPs; empty for any other.
  package var standIns: [IPAddress] {
    guard virtualAddresses.isEmpty else { return [] }
    let port: [IPAddress] = delivery.healthPort.map { [IPAddress(v6: IPAddress.healthPorts + UInt128($0))] } ?? []
    return (delivery.provider?.addresses ?? []) + port
  }

  /// The VIPs, or their stand-ins.
  package var identifyingAddresses: [IPAddress] {
    virtualAddresses.isEmpty ? standIns : virtualAddresses.map(\.address)
  }

  package func hasSameAddresses(as other: GroupSettings) -> Bool {
    virtualAddresses == other.virtualAddresses && standIns == other.standIns
  }
}

extension IPAddress {
  /// `ff00::/112`. No group can have a multicast address.
  fileprivate static let healthPorts: UInt128 = 0xff << 120

  /// One of a group's `identifyingAddresses` for a message: `10.0.0.5`, or `health port 62500`.
  package var addressOrPort: String {
    number >> 16 == Self.healthPorts >> 16 ? "health port \(number & 0xffff)" : description
  }
}

extension ClusterSettings {
  /// Returns, for each group, the index of its predecessor in `former`: the group of the same name, or else the group
  /// that had most of its addresses. Nil marks a new group.
  package func origins(in former: [GroupSettings]) -> [Int?] {
    let names = Dictionary(zip(former.map { $0.name }, 0...), uniquingKeysWith: min)
    let same = groups.map { names[$0.name] }
    guard same.contains(nil) else { return same }
    // Only the addresses of groups with new names are looked for.
    let wanted = Set(groups.indices.flatMap { same[$0] == nil ? groups[$0].identifyingAddresses : [] })
    var owners: [IPAddress: Int] = [:]
    for index in former.indices {
      for address in former[index].identifyingAddresses where wanted.contains(address) { owners[address] = index }
    }
    return groups.indices.map { index in
      if let same = same[index] { return same }
      let all = groups[index].identifyingAddresses.compactMap { owners[$0] }
      let shares = Dictionary(all.map { ($0, 1) }, uniquingKeysWith: +)
      return all.max { shares[$0, default: 0] < shares[$1, default: 0] }
    }
  }
}
