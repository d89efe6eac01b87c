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

/// The table that exempts tickles from connection tracking, in the network namespace of the thread that uses it.
package final class TickleExemption {
  /// Opened when first needed.
  private var socket: NetfilterSocket?
  private var installed: NetfilterTable?

  private static let chain: String = "leaving"
  /// Before conntrack, and before the host's own `raw` table.
  private static let priority: Int32 = -310

  package init() {}

  /// Installs the table, in place of any that an earlier agent has left. Without the conntrack module nothing is needed, or loaded.
  package func install(cluster: String) throws(SystemError) {
    guard installed == nil, Self.isNeeded else { return }
    let table = NetfilterTable(name: "baton.\(cluster)/tickles", family: UInt8(NFPROTO_INET))
    try create(table, isRehearsal: false)
    installed = table
  }

  /// Finds out whether the kernel would take the table, and changes nothing.
  ///
  /// - Throws: ENOENT if the kernel lacks `nft_ct`, which has `notrack`.
  package func rehearse() throws(SystemError) {
    // A loaded module is proof enough, and a rollback would hold up the agent's transactions.
    guard Self.isNeeded, access("/sys/module/nft_ct", F_OK) != 0 else { return }
    try create(NetfilterTable(name: "baton/tickles", family: UInt8(NFPROTO_INET)), isRehearsal: true)
  }

  private static var isNeeded: Bool { Conntrack.setting("count") != nil }

  private func create(_ table: NetfilterTable, isRehearsal: Bool) throws(SystemError) {
    var batch: NetfilterBatch = .transaction { (batch: inout NetfilterBatch) in
      table.delete(&batch)
      table.create(&batch)
      table.create(chain: Self.chain, hook: UInt32(NF_INET_LOCAL_OUT.rawValue), priority: Self.priority, &batch)
      table.append([Self.rule], to: Self.chain, &batch)
    }
    if isRehearsal { batch.omitCommit() }
    do throws(NetfilterRefusal) {
      if socket == nil { socket = try NetfilterSocket() }
      try socket?.commit(&batch)
    } catch {
      let operation: String = socket == nil ? "open nf_tables" : "change the table \(table.name) of nf_tables"
      throw SystemError(operation, cause: error.first.cause)
    }
  }

  /// Removes the table. A failure is not reported, because the table's rule matches only tickles.
  package func remove() {
    guard let table = installed.take() else { return }
    var batch: NetfilterBatch = .transaction { table.delete(&$0) }
    try? socket?.commit(&batch)
  }

  private static var rule: [NetfilterExpression] {
    let (offset, mask, bytes): (UInt32, [UInt8], [UInt8]) = Tickle.pattern
    return .isTCP + [.transport(offset, count: UInt32(mask.count)), .mask(mask), .compare(NFT_CMP_EQ, bytes), .notrack]
  }
}
