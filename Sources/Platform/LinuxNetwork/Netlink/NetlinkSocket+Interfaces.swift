// Reads interfaces and addresses on a host that may have thousands, and where they never stop changing.

import CLinux
import CNetlink
import Glibc
import System

extension NetlinkSocket {
  /// All interfaces, or those of a kind such as `macvlan`. A kernel that does not know the kind lists all.
  mutating func links(ofKind kind: String? = nil) throws(Errno) -> [Link] {
    var request: [UInt8] = Self.linkRequest(index: 0)
    if let kind { request += attribute(Int(IFLA_LINKINFO), attribute(Int(IFLA_INFO_KIND), Array(kind.utf8) + [0])) }
    // A reading is slow, and skips an interface only if its neighbour in a hash chain is deleted at that very moment.
    return try collect(Int(RTM_GETLINK), payload: request, readings: 2, key: { (link: Link) in link.index }) {
      Link($0)
    }
  }

  /// The interface with this index, if there is one.
  mutating func link(at index: Int32) throws(Errno) -> Link? { try link(Self.linkRequest(index: index)) }

  /// The interface with this name or alternative name, if there is one.
  mutating func link(named name: String) throws(Errno) -> Link? {
    let type: Int = name.utf8.count < Int(IF_NAMESIZE) ? Int(IFLA_IFNAME) : RouteConstants.alternativeName
    return try link(Self.linkRequest(index: 0) + attribute(type, Array(name.utf8) + [0]))
  }

  private mutating func link(_ request: [UInt8]) throws(Errno) -> Link? {
    do throws(Errno) {
      return try ask(try RouteRequest(Int32(RTM_GETLINK), 0, request[...])).flatMap { Link($0) }
    } catch {
      // The last two mean that no interface can have such a name.
      guard [ENODEV, EINVAL, ERANGE].contains(error.code) else { throw error }
      return nil
    }
  }

  /// Leaves out the IPv6 statistics, which the kernel adds up over all processors.
  private static func linkRequest(index: Int32) -> [UInt8] {
    var header = ifinfomsg()
    header.ifi_index = index
    return withUnsafeBytes(of: header) { Array($0) }
      + attribute(Int(IFLA_EXT_MASK), bytes(of: RouteConstants.skipStatistics))
  }

  /// All addresses in the kernel's order, without the names of their interfaces.
  mutating func addresses() throws(Errno) -> [InstalledAddress] {
    try collect(Int(RTM_GETADDR), payload: [UInt8(AF_UNSPEC)], key: { (address: InstalledAddress) in address.entry }) {
      InstalledAddress($0) { _ in "" }
    }
  }

  /// Some addresses, with the names of their interfaces. `isWanted` gets them without.
  mutating func addresses(where isWanted: (InstalledAddress) -> Bool) throws(Errno) -> [InstalledAddress] {
    let query = InterfaceQuery(socket: descriptor)
    var names: [Int32: String] = [:]
    var found: [InstalledAddress] = try addresses().filter(isWanted)
    for position in found.indices {
      let index: Int32 = found[position].interfaceIndex
      let name: String = names[index] ?? (try? query.name(of: index)) ?? "if\(index)"
      names[index] = name
      found[position].interface = name
    }
    return found
  }
}
