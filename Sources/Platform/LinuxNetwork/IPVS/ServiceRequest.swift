// The messages that change the kernel's virtual services (linux/ip_vs.h): generic netlink, with one attribute for the service and
// one for the server, which hold the others.

import Balancing
import Base
import CLinux
import CNetlink
import Glibc
import System

enum ServiceRequest {
  /// What follows the netlink header.
  static func header(_ command: Int) -> [UInt8] {
    [UInt8(command), UInt8(IPVS_GENL_VERSION), 0, 0]
  }

  /// - Parameter family: The number by which the kernel knows IPVS.
  static func make(_ change: ServiceChange, family: Int32) throws(Errno) -> RouteRequest {
    let (command, service, server) =
      switch change {
      case .add(let service): (IPVS_CMD_NEW_SERVICE, all(of: service), nil as [UInt8]?)
      case .edit(let service): (IPVS_CMD_SET_SERVICE, all(of: service), nil)
      case .remove(let traffic): (IPVS_CMD_DEL_SERVICE, identity(traffic), nil)
      case .addServer(let server, let traffic): (IPVS_CMD_NEW_DEST, identity(traffic), all(of: server))
      case .editServer(let server, let traffic): (IPVS_CMD_SET_DEST, identity(traffic), all(of: server))
      case .removeServer(let server, let traffic): (IPVS_CMD_DEL_DEST, identity(traffic), identity(server))
      }
    let request = try RouteRequest(family, 0, header(command)[...])
    guard request.put(Int32(IPVS_CMD_ATTR_SERVICE), service),
      server.map({ request.put(Int32(IPVS_CMD_ATTR_DEST), $0) }) ?? true
    else { throw Errno(code: ENOMEM) }
    return request
  }

  // MARK: Services

  /// The attributes that identify a service.
  static func identity(_ traffic: ServiceTraffic) -> [UInt8] {
    let family = attribute(IPVS_SVC_ATTR_AF, bytes(of: number(of: traffic.family)))
    return switch traffic {
    case .port(let port, let address, let transport):
      family + attribute(IPVS_SVC_ATTR_PROTOCOL, bytes(of: transport.number))
        + attribute(IPVS_SVC_ATTR_ADDR, address.bytes) + attribute(IPVS_SVC_ATTR_PORT, bytes(of: port.bigEndian))
    case .mark(let mark, _): family + attribute(IPVS_SVC_ATTR_FWMARK, bytes(of: mark))
    }
  }

  private static func all(of service: VirtualService) -> [UInt8] {
    let width = service.traffic.family.width
    let prefix = service.persistencePrefix ?? width
    // For IPv4 it is a mask in network order, and for IPv6 the number of bits.
    let mask = width == 32 ? IPAddress(v4: .max).network(prefix).bytes : bytes(of: UInt32(prefix))
    let timeout = UInt32(clamping: service.persistence?.components.seconds ?? 0)
    return identity(service.traffic)
      + attribute(IPVS_SVC_ATTR_SCHED_NAME, Array(service.scheduler.rawValue.utf8) + [0])
      + attribute(IPVS_SVC_ATTR_FLAGS, bytes(of: flags(of: service)) + bytes(of: UInt32.max))
      + attribute(IPVS_SVC_ATTR_TIMEOUT, bytes(of: timeout)) + attribute(IPVS_SVC_ATTR_NETMASK, mask)
  }

  /// The flags that a service of Baton's has.
  static func flags(of service: VirtualService) -> UInt32 {
    let persistence = service.persistence == nil ? 0 : UInt32(IP_VS_SVC_F_PERSISTENT)
    return switch service.scheduler {
    // If a client's server is unavailable, choose another instead of refusing. `mh` uses the same flag.
    case .sh, .mh: persistence | UInt32(IP_VS_SVC_F_SCHED_SH_FALLBACK)
    case .rr, .wrr, .lc, .wlc: persistence
    }
  }

  // MARK: Servers

  private static func identity(_ server: RealServer) -> [UInt8] {
    attribute(IPVS_DEST_ATTR_ADDR, server.address.bytes)
      + attribute(IPVS_DEST_ATTR_PORT, bytes(of: server.port.bigEndian))
      + attribute(IPVS_DEST_ATTR_ADDR_FAMILY, bytes(of: number(of: server.address.family)))
  }

  private static func all(of server: RealServer) -> [UInt8] {
    identity(server) + attribute(IPVS_DEST_ATTR_FWD_METHOD, bytes(of: server.forwarding.number))
      + attribute(IPVS_DEST_ATTR_WEIGHT, bytes(of: UInt32(server.weight)))
      + attribute(IPVS_DEST_ATTR_U_THRESH, bytes(of: server.mostConnections ?? 0))
      + attribute(IPVS_DEST_ATTR_L_THRESH, bytes(of: server.resumeBelow ?? 0))
  }

  private static func number(of family: IPAddress.Family) -> UInt16 { UInt16(family == .v4 ? AF_INET : AF_INET6) }
}

extension ServiceTraffic.Transport {
  var number: UInt16 {
    switch self {
    case .tcp: UInt16(IPPROTO_TCP)
    case .udp: UInt16(IPPROTO_UDP)
    case .sctp: UInt16(IPPROTO_SCTP)
    }
  }
}

extension RealServer.Forwarding {
  var number: UInt32 {
    switch self {
    case .nat: UInt32(IP_VS_CONN_F_MASQ)
    case .dr: UInt32(IP_VS_CONN_F_DROUTE)
    case .tunnel: UInt32(IP_VS_CONN_F_TUNNEL)
    }
  }
}
