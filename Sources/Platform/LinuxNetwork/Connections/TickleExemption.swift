// Keeps tickles out of conntrack. A tracked tickle would open an entry that points from the VIP to the client, which bypasses DNAT and,
// once the connection is reset, makes the client's next SYN from that port invalid. The rule knows tickles by their numbers, because a
// packet mark could take part in the host's policy routing:
//
//     table inet baton.CLUSTER/tickles {
//       chain leaving {
//         type filter hook output priority -310; policy accept;
//         tcp flags == ack tcp window 1024 tcp sequence & 0x7fffffff == 0 tcp ackseq & 0x7fffffff == 0 notrack
//       }
//     }

import Base
import CLinux
import CNetlink
import Connections
import Glibc
import System

/// The table that exempts tickles from connection tracking.
package struct TickleExemption: ~Copyable {
  private let table: NetfilterTable
  private var socket: NetfilterSocket

  private static let chain: String = "leaving"
  /// Before conntrack, and before the host's own `raw` table.
  private static let priority: Int32 = -310

  /// Opens nf_tables of the calling thread's network namespace, and changes nothing there.
  package init(cluster: String) throws(SystemError) {
    table = NetfilterTable(name: "baton.\(cluster)/tickles", family: UInt8(NFPROTO_INET))
    do throws(NetfilterRefusal) {
      socket = try NetfilterSocket()
    } catch {
      throw SystemError("open nf_tables", cause: error.first.cause)
    }
  }

  /// Installs or removes the table, in place of any that is there.
  package mutating func set(_ isOn: Bool) throws(SystemError) {
    var batch: NetfilterBatch = .transaction { [table] (batch: inout NetfilterBatch) in
      table.delete(&batch)
      guard isOn else { return }
      table.create(&batch)
      table.create(chain: Self.chain, hook: UInt32(NF_INET_LOCAL_OUT.rawValue), priority: Self.priority, &batch)
      table.append([Self.rule], to: Self.chain, &batch)
    }
    do throws(NetfilterRefusal) {
      try socket.commit(&batch)
    } catch {
      throw SystemError("change the table \(table.name) of nf_tables", cause: error.first.cause)
    }
  }

  private static var rule: [NetfilterExpression] {
    let (offset, mask, bytes): (UInt32, [UInt8], [UInt8]) = Tickle.pattern
    return .isTCP + [.transport(offset, count: UInt32(mask.count)), .mask(mask), .compare(NFT_CMP_EQ, bytes), .notrack]
  }
}
