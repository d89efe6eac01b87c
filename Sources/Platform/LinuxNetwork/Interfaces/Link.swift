// An interface as the kernel has it. For Baton one question matters: can a packet leave and arrive?
//
// Administratively up is not enough: a pulled cable leaves an interface up without carrier, a bridge without a live
// port and a macvlan over a dead parent likewise (operational states, RFC 2863; Documentation/networking/operstates).

import Base
import CLinux
import CNetlink
import Glibc
import System

/// An interface, as the kernel reports it.
package struct Link: Hashable, Sendable {
  package let index: Int32
  package let name: String
  /// Its MAC address; nil for a kind of interface that has none of 48 bits.
  package let hardwareAddress: HardwareAddress?
  /// Whether an administrator set it up.
  package let isAdministrativelyUp: Bool
  /// Whether the lower layer has a carrier: cable, bridge port, parent interface, the other end of a veth.
  package let hasCarrier: Bool
  /// Whether packets pass: set up, with carrier, and operational (or of a kind that does not say).
  package let isUp: Bool
  /// The largest packet it takes, in bytes.
  package let mtu: Int
  /// Its alternative names.
  package var otherNames: [String] = []
  /// Whether it may have IPv6 addresses: no sysctl (`disable_ipv6`) forbids them, and the kernel knows IPv6.
  package var hasIPv6 = true
  /// What Baton says of an interface that it has made for a virtual MAC address; nil for all others.
  package var mark: InterfaceMark?
  /// Whether neighbours ask for the addresses on it; not on loopback interfaces and those without ARP.
  package var hasNeighbours = true
  /// The index of its bridge, bond, VRF or other master.
  package var master: Int32?
  /// Whether its master receives its traffic. The members of a VRF keep theirs.
  package var isPort = false
  /// As in `ip link add type`; nil for hardware.
  var kind: String?
  package var isEthernet = false

  package init(
    index: Int32,
    name: String,
    hardwareAddress: HardwareAddress?,
    isAdministrativelyUp: Bool,
    hasCarrier: Bool,
    isUp: Bool,
    mtu: Int
  ) {
    self.index = index
    self.name = name
    self.hardwareAddress = hardwareAddress
    self.isAdministrativelyUp = isAdministrativelyUp
    self.hasCarrier = hasCarrier
    self.isUp = isUp
    self.mtu = mtu
  }
}

extension Link {
  /// All names by which it can be called.
  package var names: [String] { [name] + otherNames }

  /// Whether it is there for a virtual MAC address, but is set down or has another address.
  package var needsRepair: Bool {
    mark.map { !isAdministrativelyUp || hardwareAddress != $0.interface.hardwareAddress } ?? false
  }

  /// The interfaces in the network namespace of the calling thread.
  package static func all() throws(SystemError) -> [Link] {
    do throws(Errno) {
      var socket = try NetlinkSocket()
      return try socket.links()
    } catch {
      throw SystemError("list interfaces", cause: error)
    }
  }

  /// The interface with this name or alternative name, if there is one.
  package static func named(_ name: String) throws(SystemError) -> Link? {
    do throws(Errno) {
      var socket = try NetlinkSocket()
      return try socket.link(named: name)
    } catch {
      throw SystemError("look up interface \(name)", cause: error)
    }
  }

  /// Reads an `RTM_NEWLINK` or `RTM_DELLINK` message; nil when it is no complete message about an interface itself.
  ///
  /// A bridge reports its ports with the same message types and family AF_BRIDGE, a port that leaves as RTM_DELLINK:
  /// those are about the port's membership, not about the interface.
  init?(_ message: NetlinkMessage) {
    guard message.payload.read(UInt8.self, at: 0).map(Int32.init) == AF_UNSPEC,
      let index = message.payload.read(Int32.self, at: 4), let flags = message.payload.read(UInt32.self, at: 8)
    else { return nil }
    var name: String?
    var hardwareAddress: HardwareAddress?
    var carrier = flags & RouteConstants.lowerUp != 0
    var mtu = 0
    var otherNames: [String] = []
    var hasIPv6 = true
    var mark: InterfaceMark?
    var master: Int32?
    var information = NetlinkAttributes(bytes: [])
    for (type, value) in message.attributes(after: MemoryLayout<ifinfomsg>.size) {
      switch type {
      case Int(IFLA_IFNAME): name = value.text
      case Int(IFLA_ADDRESS): hardwareAddress = HardwareAddress(bytes: value)
      case Int(IFLA_CARRIER): carrier = (value.first ?? 0) != 0
      case Int(IFLA_MTU): mtu = value.read(UInt32.self, at: 0).map(Int.init) ?? 0
      case RouteConstants.properties:
        let names = NetlinkAttributes(bytes: value).filter { $0.type == RouteConstants.alternativeName }
        otherNames += names.map { $0.value.text }
      case Int(IFLA_IFALIAS): mark = InterfaceMark(value.text)
      case Int(IFLA_AF_SPEC): hasIPv6 = Self.hasIPv6(value)
      case Int(IFLA_MASTER): master = value.read(Int32.self, at: 0)
      case Int(IFLA_LINKINFO): information = NetlinkAttributes(bytes: value)
      default: break
      }
    }
    guard let name, !name.isEmpty else { return nil }
    // IFF_RUNNING is the operational state: set for UP and UNKNOWN (a dummy never says more).
    let up = flags & UInt32(IFF_UP) != 0
    let running = flags & UInt32(IFF_RUNNING) != 0
    self.init(
      index: index,
      name: name,
      hardwareAddress: hardwareAddress,
      isAdministrativelyUp: up,
      hasCarrier: carrier,
      isUp: up && running && carrier,
      mtu: mtu
    )
    self.otherNames = otherNames
    self.hasIPv6 = hasIPv6
    self.mark = mark
    self.master = master
    let masterKind: String? = information.first { $0.type == Int(IFLA_INFO_SLAVE_KIND) }?.value.text
    isPort = ["bridge", "bond", "team", "openvswitch"].contains(masterKind)
    kind = information.first { $0.type == Int(IFLA_INFO_KIND) }?.value.text
    // struct ifinfomsg has the hardware type at 2.
    isEthernet = message.payload.read(UInt16.self, at: 2) == UInt16(ARPHRD_ETHER)
    hasNeighbours = flags & UInt32(IFF_LOOPBACK | IFF_NOARP) == 0
  }

  /// Whether the settings of the address families (IFLA_AF_SPEC) have IPv6, and that switched on.
  private static func hasIPv6(_ families: ArraySlice<UInt8>) -> Bool {
    let settings = NetlinkAttributes(bytes: families).first { $0.type == Int(AF_INET6) }?.value
    guard let settings else { return false }
    let values = NetlinkAttributes(bytes: settings).first { $0.type == Int(IFLA_INET6_CONF) }?.value
    // An array of 32-bit numbers, which grows at its end.
    return values?.read(Int32.self, at: 4 * RouteConstants.disableIPv6) ?? 0 == 0
  }
}
