// The kernel's sync daemon, which tells other directors of the connections that pass here, and hears of theirs. It has two roles, and a
// host has both at all times: a daemon that stops forgets what it was about to tell, and a takeover is the wrong moment for that.
//
// Its updates depend on net.ipv4.vs. By default (sync_threshold "3 50") it tells of a connection with its third packet,
// so one on which the client has not spoken yet is lost. With sync_threshold "0 0" and sync_refresh_period 10 it tells
// of each as soon as it is established, and again every ten seconds. Of 100 such connections none outlives a takeover
// with the defaults, and all do with that. With sloppy_tcp 1, the schedulers `sh` and `mh` find the server of a
// connection that was never synchronized.

import Base
import CNetlink
import Glibc
import System

/// A daemon in one of its roles.
struct SyncDaemon: Hashable {
  enum Role: UInt32, CaseIterable, CustomStringConvertible {
    /// Sends connection updates.
    case master = 1
    /// Receives connection updates.
    case backup = 2

    var description: String { self == .master ? "master" : "backup" }
  }

  let role: Role
  let sync: ServiceSync

  init(_ role: Role, _ sync: ServiceSync) { (self.role, self.sync) = (role, sync) }

  /// Reads what the kernel says of one.
  init?(_ message: NetlinkMessage) {
    var (role, interface, id, family) = (nil as Role?, "", UInt32(0), IPAddress.Family.v4)
    for (type, value) in NetlinkAttributes(message, within: IPVS_CMD_ATTR_DAEMON) {
      switch type {
      case IPVS_DAEMON_ATTR_STATE: role = value.read(UInt32.self, at: 0).flatMap(Role.init)
      case IPVS_DAEMON_ATTR_MCAST_IFN: interface = value.text
      case IPVS_DAEMON_ATTR_SYNC_ID: id = value.read(UInt32.self, at: 0) ?? 0
      case IPVS_DAEMON_ATTR_MCAST_GROUP6: family = .v6
      default: break
      }
    }
    guard let role else { return nil }
    self.init(role, ServiceSync(on: interface, id: UInt8(clamping: id), family: family))
  }

  /// What follows the netlink header in a request to start or stop it.
  func request(_ command: Int) -> [UInt8] {
    var content = attribute(IPVS_DAEMON_ATTR_STATE, bytes(of: role.rawValue))
    content += attribute(IPVS_DAEMON_ATTR_MCAST_IFN, Array(sync.interface.utf8) + [0])
    content += attribute(IPVS_DAEMON_ATTR_SYNC_ID, bytes(of: UInt32(sync.id)))
    if sync.family == .v6 { content += attribute(IPVS_DAEMON_ATTR_MCAST_GROUP6, Self.group.bytes) }
    if role == .master { content += attribute(IPVS_DAEMON_ATTR_SYNC_MAXLEN, bytes(of: Self.shortest)) }
    return ServiceRequest.header(command) + attribute(IPVS_CMD_ATTR_DAEMON, content)
  }

  /// For IPv4 the kernel has a group of its own, 224.0.0.81. For IPv6 it has to be told one; this is the like of it on the link.
  private static let group = IPAddress(v6: 0xff02 << 112 | 0x81)
  /// The kernel collects connections until a message is full, and for two seconds or three at most. With the shortest message it
  /// tells of each as soon as the next one comes: of 100 connections that are new at a takeover, one is lost and not eight.
  private static let shortest: UInt16 = 1
}

/// The sync daemon of this host as it should be: in both roles, or in none.
struct HostSync {
  var wanted: ServiceSync?
  /// The daemons that Baton started, or found running with the same settings.
  private var own: Set<SyncDaemon> = []
  private(set) var refused: Errno?
  /// Events not yet collected.
  var news: [RoutingNews] = []

  /// Whether there is nothing to do, now or later.
  var isIdle: Bool { wanted == nil && own.isEmpty }

  /// Starts missing daemons and stops unwanted ones. Daemons that other programs started are left alone.
  mutating func settle(over table: inout ServiceTable) {
    guard !isIdle else { return refused = nil }
    var (failure, isLost) = (nil as Errno?, false)
    do throws(Errno) {
      var running = try table.daemons()
      isLost = own.subtracting(running).contains { $0.sync == wanted }
      own.formIntersection(running)
      for daemon in own where daemon.sync != wanted {
        try table.stop(daemon)
        own.remove(daemon)
        running.removeAll { $0 == daemon }
      }
      if let wanted {
        for role in SyncDaemon.Role.allCases {
          try start(SyncDaemon(role, wanted), beside: running.first { $0.role == role }, over: &table)
        }
      }
    } catch {
      failure = error
    }
    if let wanted { note(failure, of: wanted, wasLost: isLost) }
  }

  private mutating func start(
    _ daemon: SyncDaemon,
    beside other: SyncDaemon?,
    over table: inout ServiceTable
  ) throws(Errno) {
    if let other, other != daemon {
      let detail = "another program has started one as \(other.role) for \(other.sync), and it is left alone"
      throw Errno(code: EEXIST, detail: detail)
    }
    do throws(Errno) {
      if other == nil { try table.start(daemon) }
    } catch {
      guard error.code == EINVAL else { throw error }
      throw Errno(code: EINVAL, detail: "it cannot run beside services with servers of the other address family")
    }
    own.insert(daemon)
  }

  private mutating func note(_ failure: Errno?, of sync: ServiceSync, wasLost: Bool) {
    if let failure {
      if refused?.code != failure.code { news.append(.refused(.sync(sync), failure)) }
    } else if refused != nil {
      news.append(.accepted(.sync(sync)))
    } else if wasLost {
      news.append(.restored(.sync(sync)))
    }
    refused = failure
  }
}
