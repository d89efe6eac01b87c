// Resets sockets in local containers, which sock_diag cannot reach. Only the socket knows the sequence number that a reset needs. So it
// gets a tickle in the name of its peer, and this table rejects its answer. There is a set and these rules for each family:
//
//     table inet baton.CLUSTER/containers {
//       set dead4 { type ipv4_addr . inet_service . ipv4_addr . inet_service; flags dynamic, timeout; }
//       chain arriving {
//         type filter hook prerouting priority -460; policy accept;
//         tcp flags & syn == syn delete @dead4 { ip saddr . tcp sport . ip daddr . tcp dport }
//         tcp flags & rst == rst tcp sequence & 0x7fffffff != 0 accept
//         ip saddr . tcp sport . ip daddr . tcp dport @dead4 reject with tcp reset
//       }
//       chain leaving {
//         type filter hook output priority -460; policy accept;
//         tcp flags & syn == 0 ip daddr . tcp dport . ip saddr . tcp sport @dead4 notrack
//       }
//     }
//
// The first rule spares a new connection between the same ports. The second lets a container reset a real client if the VIP is back, and
// leaves only its answers to tickles to be dropped. The last keeps tickles and resets away from NAT. The output chain has the first three
// as well, for a socket on the host that DNAT has given another address than the VIP.

import Base
import CLinux
import CNetlink
import Connections
import Glibc
import System

/// The table that answers for the lost peers of local sockets, in the network namespace of the thread that uses it.
package final class ContainerResets {
  /// Opened when first needed.
  private var socket: NetfilterSocket?
  private var installed: (table: NetfilterTable, until: Instant)?

  /// How long the table waits for answers. A container gives its own at once, but a virtual machine needs a CPU first.
  private static let patience: Duration = .milliseconds(250)
  /// The elements expire by themselves, should the agent die.
  private static let timeout: Duration = .seconds(1)
  /// Before the gate, conntrack and the host's firewall.
  private static let priority: Int32 = LeaseGateChain.priority - 10
  /// Both ends of all connections of a list fit.
  private static let capacity: Int = 1 << 19
  /// So many of the longest keys fit into a message with their timeouts.
  private static let perMessage: Int = 100

  package init() {}

  /// When `expire` removes the table; nil if there is none.
  package var deadline: Instant? { installed?.until }

  /// Resets sockets. The caller must know that they are on this host, since a forged packet would leave it otherwise.
  ///
  /// - Parameter sockets: The remote ends of these flows, by the address that they take for their peer's.
  package func reset(_ sockets: ConnectionList, cluster: String) throws(SystemError) {
    guard !sockets.isEmpty else { return }
    try reject(sockets, in: NetfilterTable(name: "baton.\(cluster)/containers", family: UInt8(NFPROTO_INET)))
    var failure: SystemError?
    for (peer, flows) in sockets {
      do throws(SystemError) {
        let sender = try TickleSocket(inNameOf: peer)
        for flow in flows {
          // A socket may ignore a tickle whose number happens to be in its window, but both cannot be.
          for tickle in Tickle.all where tickle.sequence == tickle.acknowledgement {
            guard let cause = sender.send(tickle, for: flow), cause.code == EPERM else { continue }
            failure = SystemError("send a tickle through the firewall's output chain", cause: cause)
          }
        }
      } catch {
        failure = SystemError("open a raw TCP socket in the name of a client", cause: error.cause)
      }
    }
    if let failure { throw failure }
  }

  /// Removes the table if its time is over. A failure is not reported, because the elements expire.
  package func expire() {
    guard let (table, until) = installed, until <= BootClock.now else { return }
    installed = nil
    var batch: NetfilterBatch = .transaction { table.delete(&$0) }
    try? socket?.commit(&batch)
  }

  private func reject(_ sockets: ConnectionList, in table: NetfilterTable) throws(SystemError) {
    do throws(NetfilterRefusal) {
      if socket == nil { socket = try NetfilterSocket() }
      var addition: NetfilterBatch = .transaction { Self.add(sockets, to: table, &$0) }
      // The addition fails where a firewall reload has removed the table.
      if installed == nil || (try? socket?.commit(&addition)) == nil {
        var batch: NetfilterBatch = .transaction { (batch: inout NetfilterBatch) in
          Self.replace(table, &batch)
          Self.add(sockets, to: table, &batch)
        }
        try socket?.commit(&batch)
      }
      installed = (table, BootClock.now + Self.patience)
    } catch {
      throw SystemError("change the table \(table.name) of nf_tables", cause: error.first.cause)
    }
  }

  private static func replace(_ table: NetfilterTable, _ batch: inout NetfilterBatch) {
    table.delete(&batch)
    table.create(&batch)
    table.create(chain: "arriving", hook: UInt32(NF_INET_PRE_ROUTING.rawValue), priority: priority, &batch)
    table.create(chain: "leaving", hook: UInt32(NF_INET_LOCAL_OUT.rawValue), priority: priority, &batch)
    for (number, family) in ForwardingFamily.both.enumerated() {
      let dead: String = name(of: family.family)
      let flags: UInt32 = NFT_SET_TIMEOUT.rawValue | NFT_SET_EVAL.rawValue
      table.create(
        set: dead,
        key: family.connectionKey,
        flags: flags,
        size: capacity,
        number: UInt32(number + 1),
        &batch
      )
      var tcp: [NetfilterExpression] = .isTCP
      tcp += .meta(NFT_META_NFPROTO, NFT_CMP_EQ, UInt8(family.family == .v4 ? NFPROTO_IPV4 : NFPROTO_IPV6))
      var (spare, reject, exempt): ([NetfilterExpression], [NetfilterExpression], [NetfilterExpression]) = (
        tcp, tcp, tcp
      )
      spare += ForwardingFamily.isSYN(orAnswer: true) + family.connection
      spare.append(.delete(dead))
      reject += family.connection
      reject += [.lookup(dead, isMember: true), .reset]
      exempt += [.transport(13, count: 1), .mask([0x02]), .compare(NFT_CMP_EQ, [0])]
      exempt += family.reversedConnection
      exempt += [.lookup(dead, isMember: true), .notrack]
      var pass: [NetfilterExpression] = tcp
      pass += [.transport(13, count: 1), .mask([0x04]), .compare(NFT_CMP_NEQ, [0])]
      pass += [
        .transport(4, count: 4), .mask([0x7f, 0xff, 0xff, 0xff]), .compare(NFT_CMP_NEQ, [0, 0, 0, 0]), .accept,
      ]
      table.append([spare, pass, reject], to: "arriving", &batch)
      table.append([spare, exempt, pass, reject], to: "leaving", &batch)
    }
  }

  private static func add(_ sockets: ConnectionList, to table: NetfilterTable, _ batch: inout NetfilterBatch) {
    var keys: [IPAddress.Family: [[UInt8]]] = [:]
    for (peer, flows) in sockets {
      keys[peer.family, default: []] += flows.map { (flow: Flow) -> [UInt8] in
        ForwardingFamily.key(flow.remote(peer.family), flow.remotePort) + ForwardingFamily.key(peer, flow.port)
      }
    }
    for (family, all) in keys {
      for start in stride(from: 0, to: all.count, by: perMessage) {
        table.add(
          Array(all[start...].prefix(perMessage)),
          to: name(of: family),
          milliseconds: timeout.elementTimeout,
          &batch
        )
      }
    }
  }

  private static func name(of family: IPAddress.Family) -> String { family == .v4 ? "dead4" : "dead6" }
}
