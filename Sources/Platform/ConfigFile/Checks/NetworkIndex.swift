// A master may have thousands of VIPs, and `baton check` asks about each of them: a search of all the host's addresses for
// each would take quadratic time.

import Base

/// Tells whether an address is in the network of any of some addresses.
struct NetworkIndex {
  private var members: [IPNetwork: Set<IPAddress>] = [:]
  private var prefixLengths: Set<Int> = []

  init(_ addresses: some Sequence<LocalNetwork.Address>) {
    for entry in addresses {
      members[IPNetwork(of: entry.address, prefixLength: entry.prefixLength), default: []].insert(entry.address)
      prefixLengths.insert(entry.prefixLength)
    }
  }

  /// - Parameter ignoringItself: Whether the address's own entry does not count.
  func covers(_ address: IPAddress, ignoringItself: Bool = false) -> Bool {
    prefixLengths.contains { length in
      members[IPNetwork(of: address, prefixLength: length)]?.contains { !ignoringItself || $0 != address } ?? false
    }
  }
}
