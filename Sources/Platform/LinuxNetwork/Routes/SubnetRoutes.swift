// The way back to the clients of a virtual address. The kernel adds no route for its network, so its neighbours are
// reached through the host's own address in their subnet. Where there is none, they would get no answer. Then a route to the
// subnet stands beside the address and goes with it. Its metric lets every other route to the same subnet win.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// The configured network of a virtual address, on an interface.
struct Subnet: Hashable {
  let network: IPAddress
  let prefixLength: Int
  let interface: Int32

  /// Nil for an address whose network is itself alone.
  init?(of address: VirtualAddress, on interface: Int32) {
    guard address.prefixLength < address.address.width else { return nil }
    network = address.address.network(address.prefixLength)
    prefixLength = address.prefixLength
    self.interface = interface
  }
}

/// The subnets of the addresses that are held, and the routes to them.
struct SubnetRoutes {
  private struct Way {
    /// The addresses that are held in the subnet.
    var addresses: Set<IPAddress> = []
    /// Whether they need a route; nil until checked.
    var isNeeded: Bool?
  }

  private var ways: [Subnet: Way] = [:]
  /// The addresses that bring no route.
  var unwanted: Set<VirtualAddress> = []
  /// How long the addresses stay that the routes belong to; nil for ever.
  var lifetime: Duration?

  var isEmpty: Bool { ways.isEmpty }
  var isUnsettled: Bool { ways.values.contains { $0.isNeeded == nil } }
  func contains(_ subnet: Subnet) -> Bool { ways[subnet] != nil }

  /// The routes that are to be there. The source is the subnet's primary address, which the kernel also picks towards a router.
  func needed(primaries: Set<IPAddress>) -> [SubnetRoute] {
    ways.filter { $0.value.isNeeded == true }.map { (subnet: Subnet, way: Way) -> SubnetRoute in
      SubnetRoute(subnet: subnet, source: way.addresses.first { primaries.contains($0) } ?? way.addresses.min())
    }
  }

  /// Notes that an address is held.
  mutating func note(_ address: VirtualAddress, on interface: Int32) {
    guard !unwanted.contains(address), let subnet = Subnet(of: address, on: interface) else { return }
    ways[subnet, default: Way()].addresses.insert(address.address)
  }

  /// Notes that an address is held no longer; the route that is to go with it, if it was the last one that needed that.
  mutating func forget(_ address: VirtualAddress, on interface: Int32) -> SubnetRoute? {
    // Taken out, so that its addresses are not copied for each one that goes.
    guard let subnet = Subnet(of: address, on: interface), var way = ways.removeValue(forKey: subnet) else {
      return nil
    }
    way.addresses.remove(address.address)
    ways[subnet] = way.addresses.isEmpty ? nil : way
    return way.addresses.isEmpty && way.isNeeded == true ? SubnetRoute(subnet: subnet, source: nil) : nil
  }

  /// Decides which subnets need a route: those in which the host has no address of its own. The routes that are not needed
  /// any more.
  mutating func settle(among own: [InstalledAddress]) -> [SubnetRoute] {
    var unneeded: [SubnetRoute] = []
    for (subnet, way) in ways {
      let isServed = own.contains { own in
        let network = own.address.network(own.prefixLength)
        return own.interfaceIndex == subnet.interface && network.family == subnet.network.family
          && way.addresses.contains { $0.network(own.prefixLength) == network }
      }
      if isServed, way.isNeeded == true { unneeded.append(SubnetRoute(subnet: subnet, source: nil)) }
      ways[subnet]?.isNeeded = !isServed
    }
    return unneeded
  }
}

struct SubnetRoute {
  let subnet: Subnet
  /// The virtual address that it belongs to: with that the kernel removes an IPv4 route by itself.
  let source: IPAddress?

  enum Change {
    /// Has it there, for as long as this.
    case install(Duration?)
    case delete
  }

  /// Any other route to the subnet is better.
  private static let metric = UInt32.max

  func request(_ change: Change) throws(Errno) -> RouteRequest {
    var header = rtmsg()
    header.rtm_family = UInt8(subnet.network.family == .v4 ? AF_INET : AF_INET6)
    header.rtm_dst_len = UInt8(subnet.prefixLength)
    header.rtm_table = UInt8(RT_TABLE_MAIN.rawValue)
    header.rtm_protocol = InstalledAddress.batonTag
    header.rtm_scope = UInt8(RT_SCOPE_LINK.rawValue)
    header.rtm_type = UInt8(RTN_UNICAST)
    let isInstalled = if case .install = change { true } else { false }
    // In IPv6 a replacement would take the route of another interface, and each has one to fe80::/64. Adding the same route
    // again is refused, and renews its lifetime all the same.
    let flags = NLM_F_CREATE | (subnet.network.family == .v4 ? NLM_F_REPLACE : 0)
    let request = try RouteRequest(
      Int32(isInstalled ? RTM_NEWROUTE : RTM_DELROUTE),
      isInstalled ? flags : 0,
      header
    )
    var isComplete = request.put(Int32(RTA_DST.rawValue), subnet.network.bytes)
    isComplete = isComplete && request.put(Int32(RTA_OIF.rawValue), UInt32(bitPattern: subnet.interface))
    isComplete = isComplete && request.put(Int32(RTA_PRIORITY.rawValue), Self.metric)
    if case .install(let lifetime) = change {
      if subnet.network.family == .v6, let lifetime {
        isComplete = isComplete && request.put(Int32(RTA_EXPIRES.rawValue), AddressRequest.seconds(lifetime))
      } else if subnet.network.family == .v4, let source {
        isComplete = isComplete && request.put(Int32(RTA_PREFSRC.rawValue), source.bytes)
      }
    }
    guard isComplete else { throw Errno(code: ENOMEM) }
    return request
  }
}
