// What the kernel says of its virtual services and their servers (linux/ip_vs.h).

import Balancing
import Base
import CNetlink
import Glibc

/// A service as the kernel describes it, still without its servers.
struct ServiceMessage {
  var installed: InstalledService
  var total = TrafficCounters()

  /// Nil for one that Baton has no words for.
  init?(_ message: NetlinkMessage) {
    var (family, transport, port, mark) = (UInt16(0), UInt16(0), UInt16(0), UInt32(0))
    var (scheduler, flags, timeout) = ("", UInt32(0), UInt32(0))
    var (address, mask) = (ArraySlice<UInt8>(), ArraySlice<UInt8>())
    for (type, value) in NetlinkAttributes(message, within: IPVS_CMD_ATTR_SERVICE) {
      switch type {
      case IPVS_SVC_ATTR_AF: family = value.read(UInt16.self, at: 0) ?? 0
      case IPVS_SVC_ATTR_PROTOCOL: transport = value.read(UInt16.self, at: 0) ?? 0
      case IPVS_SVC_ATTR_ADDR: address = value
      case IPVS_SVC_ATTR_PORT: port = value.read(UInt16.self, at: 0).map(UInt16.init(bigEndian:)) ?? 0
      case IPVS_SVC_ATTR_FWMARK: mark = value.read(UInt32.self, at: 0) ?? 0
      case IPVS_SVC_ATTR_SCHED_NAME: scheduler = value.text
      case IPVS_SVC_ATTR_FLAGS: flags = value.read(UInt32.self, at: 0) ?? 0
      case IPVS_SVC_ATTR_TIMEOUT: timeout = value.read(UInt32.self, at: 0) ?? 0
      case IPVS_SVC_ATTR_NETMASK: mask = value
      case IPVS_SVC_ATTR_STATS64: total = TrafficCounters(value)
      default: break
      }
    }
    guard let ip = IPAddress.Family(kernel: family) else { return nil }
    let traffic: ServiceTraffic
    if mark != 0 {
      traffic = .mark(mark, ip)
    } else if let address = IPAddress(ip, in: address),
      let transport = ServiceTraffic.Transport.allCases.first(where: { $0.number == transport })
    {
      traffic = .port(port, of: address, over: transport)
    } else {
      return nil
    }
    let known = VirtualService.Scheduler(rawValue: scheduler)
    var service = VirtualService(traffic, scheduler: known ?? .rr)
    if flags & UInt32(IP_VS_SVC_F_PERSISTENT) != 0 {
      service.persistence = .seconds(Int64(timeout))
      let bits = ip == .v4 ? mask.reduce(0) { $0 + $1.nonzeroBitCount } : Int(mask.read(UInt32.self, at: 0) ?? 128)
      service.persistencePrefix = bits == ip.width ? nil : bits
    }
    let settings = flags & ~UInt32(IP_VS_SVC_F_HASHED)
    installed = InstalledService(service, isForeign: known == nil || settings != ServiceRequest.flags(of: service))
  }
}

/// A server of a service as the kernel describes it.
struct ServerMessage {
  let server: RealServer
  let counters: ServerCounters

  /// - Parameter family: That of the service, which is also the server's before Linux 3.18.
  init?(_ message: NetlinkMessage, of family: IPAddress.Family) {
    var (ip, port, forwarding, total) = (family, UInt16(0), UInt32(0), TrafficCounters())
    var (weight, most, resume) = (UInt32(0), UInt32(0), UInt32(0))
    var (active, inactive, persistent) = (UInt32(0), UInt32(0), UInt32(0))
    var address = ArraySlice<UInt8>()
    for (type, value) in NetlinkAttributes(message, within: IPVS_CMD_ATTR_DEST) {
      let number = value.read(UInt32.self, at: 0) ?? 0
      switch type {
      case IPVS_DEST_ATTR_ADDR: address = value
      case IPVS_DEST_ATTR_PORT: port = value.read(UInt16.self, at: 0).map(UInt16.init(bigEndian:)) ?? 0
      case IPVS_DEST_ATTR_FWD_METHOD: forwarding = number
      case IPVS_DEST_ATTR_WEIGHT: weight = number
      case IPVS_DEST_ATTR_U_THRESH: most = number
      case IPVS_DEST_ATTR_L_THRESH: resume = number
      case IPVS_DEST_ATTR_ACTIVE_CONNS: active = number
      case IPVS_DEST_ATTR_INACT_CONNS: inactive = number
      case IPVS_DEST_ATTR_PERSIST_CONNS: persistent = number
      case IPVS_DEST_ATTR_ADDR_FAMILY: ip = value.read(UInt16.self, at: 0).flatMap(IPAddress.Family.init(kernel:)) ?? ip
      case IPVS_DEST_ATTR_STATS64: total = TrafficCounters(value)
      default: break
      }
    }
    guard let address = IPAddress(ip, in: address) else { return nil }
    // ipvsadm(8) gives no other than these three.
    let method = RealServer.Forwarding.allCases.first { $0.number == forwarding } ?? .nat
    var server = RealServer(address, port: port, forwarding: method, weight: UInt16(clamping: weight))
    (server.mostConnections, server.resumeBelow) = (most == 0 ? nil : most, resume == 0 ? nil : resume)
    self.server = server
    counters = ServerCounters(
      address,
      port: port,
      active: active,
      inactive: inactive,
      persistent: persistent,
      total: total
    )
  }
}

extension TrafficCounters {
  /// Reads the counters with 64 bits, which there are since Linux 4.1.
  fileprivate init(_ attribute: ArraySlice<UInt8>) {
    self.init()
    for (type, value) in NetlinkAttributes(bytes: attribute) {
      let number = value.read(UInt64.self, at: 0) ?? 0
      switch type {
      case IPVS_STATS_ATTR_CONNS: connections = number
      case IPVS_STATS_ATTR_INPKTS: packetsIn = number
      case IPVS_STATS_ATTR_OUTPKTS: packetsOut = number
      case IPVS_STATS_ATTR_INBYTES: bytesIn = number
      case IPVS_STATS_ATTR_OUTBYTES: bytesOut = number
      case IPVS_STATS_ATTR_CPS: connectionRate = number
      case IPVS_STATS_ATTR_INPPS: packetRateIn = number
      case IPVS_STATS_ATTR_OUTPPS: packetRateOut = number
      case IPVS_STATS_ATTR_INBPS: byteRateIn = number
      case IPVS_STATS_ATTR_OUTBPS: byteRateOut = number
      default: break
      }
    }
  }
}

extension NetlinkAttributes {
  /// The attributes of a message of generic netlink that stand in one of its attributes.
  init(_ message: NetlinkMessage, within type: Int) {
    let outer = message.attributes(after: MemoryLayout<genlmsghdr>.size).first { $0.type == type }
    self.init(bytes: outer?.value ?? [])
  }
}

extension IPAddress.Family {
  fileprivate init?(kernel number: UInt16) {
    switch Int32(number) {
    case AF_INET: self = .v4
    case AF_INET6: self = .v6
    default: return nil
    }
  }
}

extension IPAddress {
  /// Reads an address that stands in the first bytes of a `union nf_inet_addr`.
  fileprivate init?(_ family: Family, in bytes: ArraySlice<UInt8>) { self.init(bytes: bytes.prefix(family.width / 8)) }
}
