// A file may have thousands of VIPs and as many virtual servers, so no server may search all VIPs.

import Base

/// Finds the groups that have an address.
struct VIPIndex {
  struct Entry: Hashable {
    let address: IPAddress
    let group: Int
    /// The position among the group's addresses.
    let position: Int
  }

  /// In the order of their addresses.
  private var entries: [Entry] = []
  /// How many addresses of a family each group has.
  private var counts: [IPAddress.Family: [Int: Int]] = [:]
  /// The groups that have addresses of a family, in ascending order.
  private(set) var groups: [IPAddress.Family: [Int]] = [:]

  init(_ all: [ClusterFile.Group]) {
    for (index, group) in all.enumerated() {
      for (position, vip) in group.addresses.enumerated() {
        entries.append(Entry(address: vip.address, group: index, position: position))
        counts[vip.address.family, default: [:]][index, default: 0] += 1
      }
    }
    entries.sort { $0.address < $1.address }
    groups = counts.mapValues { $0.keys.sorted() }
  }

  func count(of family: IPAddress.Family, in group: Int) -> Int { counts[family]?[group] ?? 0 }

  func entries(in span: ClosedRange<IPAddress>) -> ArraySlice<Entry> {
    entries.suffix(bisecting: { $0.address >= span.lowerBound }).prefix { $0.address <= span.upperBound }
  }
}
