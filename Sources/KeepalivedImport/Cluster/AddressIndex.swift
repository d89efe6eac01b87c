// Finds the group of a virtual server's address without going through all groups for each server.

import Vocabulary

/// The addresses of all groups, in ascending order.
struct AddressIndex {
  private let entries: [(address: IPAddress, group: Int)]

  init(_ groups: [ClusterFile.Group]) {
    entries = groups.indices.flatMap { group in groups[group].addresses.map { (address: $0.address, group: group) } }
      .sorted { $0.address < $1.address }
  }

  /// The numbers of the groups that have an address in one of the ranges, in ascending order.
  func groups(within ranges: [ClosedRange<IPAddress>]) -> [Int] {
    var found: Set<Int> = []
    for range in ranges {
      var (low, high): (Int, Int) = (0, entries.count)
      while low < high {
        let middle: Int = (low + high) / 2
        if entries[middle].address < range.lowerBound { low = middle + 1 } else { high = middle }
      }
      for entry in entries[low...].prefix(while: { $0.address <= range.upperBound }) { found.insert(entry.group) }
    }
    return found.sorted()
  }
}
