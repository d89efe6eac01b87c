// Rejects the packets of single connections before IPVS would drop them. There is a set and a rule for TCP and UDP in each
// family, and the same rules in the output hook for clients on this host:
//
//     table inet baton.CLUSTER/stranded {
//       set tcp4 { type ipv4_addr . inet_service . ipv4_addr . inet_service; flags timeout; }
//       chain arriving {
//         type filter hook input priority -160; policy accept;
//         ip saddr . tcp sport . ip daddr . tcp dport @tcp4 reject with tcp reset
//       }
//     }
//
// An element expires with its entry in IPVS, also if the agent dies.

import Balancing
import Base
import CLinux
import CNetlink
import Glibc
import System

/// The table that answers for lost real servers, in the network namespace of the thread that uses it.
package struct StrandedFilter: Sendable {
  private let table: NetfilterTable

  /// Before the host's firewall, and before IPVS in both hooks.
  private static let priority: Int32 = -160
  private static let transports: [ServiceTraffic.Transport] = [.tcp, .udp]
  /// So many of the longest keys fit into a message with their timeouts.
  private static let perMessage: Int = 100
  /// Small transactions keep the gate's own from waiting.
  private static let perTransaction: Int = 1000

  package init(cluster: String) {
    table = NetfilterTable(name: "baton.\(cluster)/stranded", family: UInt8(NFPROTO_INET))
  }

  /// Rejects these connections and no others. Without any the table goes, also one that an earlier agent has left.
  package func reject(_ connections: [BalancedConnection]) throws(SystemError) {
    let sorted: [BalancedConnection] = connections.filter { Self.transports.contains($0.transport) }.sorted {
      $0.seconds < $1.seconds
    }
    do throws(NetfilterRefusal) {
      var socket = try NetfilterSocket()
      var first: NetfilterBatch = .transaction { (batch: inout NetfilterBatch) in
        table.delete(&batch)
        if !sorted.isEmpty { create(&batch) }
      }
      try socket.commit(&first)
      for start in stride(from: 0, to: sorted.count, by: Self.perTransaction) {
        var batch: NetfilterBatch = .transaction { add(sorted[start...].prefix(Self.perTransaction), &$0) }
        try socket.commit(&batch)
      }
    } catch {
      throw SystemError("change the table \(table.name) of nf_tables", cause: error.first.cause)
    }
  }

  private func create(_ batch: inout NetfilterBatch) {
    table.create(&batch)
    var rules: [[NetfilterExpression]] = []
    for family in ForwardingFamily.both {
      for transport in Self.transports {
        let set: String = Self.set(transport, family.family)
        let number = UInt32(rules.count + 1)
        table.create(
          set: set,
          key: family.connectionKey,
          flags: NFT_SET_TIMEOUT.rawValue,
          size: nil,
          number: number,
          &batch
        )
        var rule: [NetfilterExpression] = .meta(NFT_META_L4PROTO, NFT_CMP_EQ, UInt8(transport.number))
        rule += .meta(NFT_META_NFPROTO, NFT_CMP_EQ, UInt8(family.family == .v4 ? NFPROTO_IPV4 : NFPROTO_IPV6))
        rule += family.connection
        rule += [.lookup(set, isMember: true), .counter, transport == .tcp ? .reset : .unreachable]
        rules.append(rule)
      }
    }
    for (chain, hook) in [("arriving", NF_INET_LOCAL_IN), ("leaving", NF_INET_LOCAL_OUT)] {
      table.create(chain: chain, hook: UInt32(hook.rawValue), priority: Self.priority, &batch)
      table.append(rules, to: chain, &batch)
    }
  }

  private func add(_ connections: ArraySlice<BalancedConnection>, _ batch: inout NetfilterBatch) {
    var keys: [String: [UInt32: [[UInt8]]]] = [:]
    for entry in connections {
      let key: [UInt8] = [entry.client, entry.virtual].flatMap { ForwardingFamily.key($0.address, $0.port) }
      keys[Self.set(entry.transport, entry.virtual.address.family), default: [:]][entry.seconds, default: []].append(
        key
      )
    }
    for (set, bySeconds) in keys {
      for (seconds, all) in bySeconds {
        // The listing rounds down.
        let milliseconds: UInt64 = (UInt64(seconds) + 1) * 1000
        for start in stride(from: 0, to: all.count, by: Self.perMessage) {
          table.add(Array(all[start...].prefix(Self.perMessage)), to: set, milliseconds: milliseconds, &batch)
        }
      }
    }
  }

  private static func set(_ transport: ServiceTraffic.Transport, _ family: IPAddress.Family) -> String {
    transport.rawValue + (family == .v4 ? "4" : "6")
  }
}
