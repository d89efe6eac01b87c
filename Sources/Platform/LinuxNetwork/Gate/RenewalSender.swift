// Renews the lease by packets (RenewalPacket.swift), and checks the gate's counters for success.
//
// A packet that has not been counted when the counters are read may still be in flight, and would extend the lease too
// far whenever it arrives. So the mark that it carries, the ticket, is replaced before the caller falls back to a
// transaction.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// The result of an attempt to renew a lease by packets. Unless it is `renewed`, the caller must use a transaction.
package enum PacketRenewal: Hashable, Sendable {
  case renewed
  /// Nothing was sent: no timeout fits, or the gate has changed since the last renewal.
  case notSent
  /// The packets did not renew the lease in every table, for the given reason. This also happens if the lease has
  /// expired.
  case missed(String)
}

/// Sends renewal packets, and tracks the gate's counters to confirm that they arrived.
///
/// Sendable because only `LeaseGate.State` refers to it, and it is used only under that state's mutex.
final class RenewalSender: @unchecked Sendable {
  private let socket: OwnedDescriptor
  private let changes: LeaseGateChanges
  private var timeouts: RenewalTimeouts?
  /// The gate's tables in which the lease must be renewed.
  private var tables: [LeaseGateTable] = []
  private var question = NetfilterBatch()
  /// The last values of each table's renewal counter; nil while there is no valid ticket (packet mark).
  private var counts: [UInt64]?
  /// The frames for each lease and timeout that has been used.
  private var frames: [Int: [UInt8]] = [:]
  /// The timeouts that the last transactions gave the leases. No packet may ask for more: nft(8) would list an element
  /// that expires later than its timeout, and newer kernels refuse to load a ruleset that was saved like that.
  private var limits = PerLease<Duration>(.zero)
  /// The low 16 bits of the ruleset generation when the counters were last read.
  private(set) var generation: UInt16?

  /// Opens the socket in the network namespace of the calling thread; needs CAP_NET_RAW.
  init(_ changes: LeaseGateChanges) throws(Errno) {
    // With protocol 0, the packet socket can send but receives no packets.
    let socket = try OwnedDescriptor.socket(family: AF_PACKET, type: Int32(SOCK_RAW.rawValue), protocolNumber: 0)
    let number: Int32 = socket.number
    var address = sockaddr_ll()
    address.sll_family = UInt16(AF_PACKET)
    address.sll_ifindex = Int32(LeaseGateChain.loopbackIndex)
    let result: Int32 = withUnsafeBytes(of: address) {
      bind(number, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
    }
    guard result == 0 else { throw .current }
    // The qdisc is bypassed, because one on `lo`, such as netem, would delay the packets.
    setSocketOption(number, level: SOL_PACKET, PACKET_QDISC_BYPASS, to: 1)
    self.changes = changes
    self.socket = socket
  }

  /// Resets the cached state after the gate's rules were rewritten for these addresses.
  func follow(_ addresses: GuardedAddresses) {
    (timeouts, tables) = (addresses.timeouts, addresses.tablesInUse)
    question = changes.readCounters(of: tables)
    (counts, frames) = (nil, [:])
  }

  /// Records the timeout that a transaction gave a lease, which is the longest that packets may then request.
  func noteRenewal(of kind: LeaseKind, for time: Duration) { limits[kind] = time }

  /// Forgets the leases' timeouts, because a transaction other than a renewal may have changed them.
  func noteChange() { limits = PerLease(.zero) }

  /// Whether a new ticket (packet mark) must be installed before packets can renew the lease.
  var needsTicket: Bool { timeouts != nil && counts == nil }

  /// Installs a new random packet mark in one transaction, which invalidates all renewal packets sent so far.
  func replaceTicket(_ netfilter: inout NetfilterSocket) throws(NetfilterRefusal) {
    counts = nil
    let ticket = UInt32.random(in: 1...UInt32.max)
    var batch: NetfilterBatch = changes.replaceTicket(by: ticket)
    try netfilter.commit(&batch)
    // A failure to set the mark is safe to ignore: the packets then match no rule, and the renewal counts as missed.
    setSocketOption(socket.number, level: SOL_SOCKET, SO_MARK, to: Int32(bitPattern: ticket))
    counts = readCounters(&netfilter)
  }

  /// Sends the renewal packets for the longest available timeout that does not exceed `time`. After a miss, the caller
  /// must replace the ticket.
  func renew(_ kind: LeaseKind, within time: Duration, _ netfilter: inout NetfilterSocket) -> PacketRenewal {
    guard let before = counts, let choice = timeouts?.longest(within: time), choice.timeout <= limits[kind]
    else { return .notSent }
    let key: Int = choice.position * 2 + (kind == .quorum ? 1 : 0)
    if frames[key] == nil {
      frames[key] = tables.flatMap { RenewalPacket(table: $0, kind: kind, position: choice.position).frame }
    }
    counts = nil
    guard send_datagrams(socket.number, frames[key] ?? [], RenewalPacket.frameSize, Int32(tables.count)) >= 0 else {
      return .missed("send on lo: \(Errno.current)")
    }
    guard let after = readCounters(&netfilter) else { return .missed("the gate's counters cannot be read") }
    for index in tables.indices where after[index] != before[index] &+ 1 {
      return .missed("the packet for table \(tables[index]) \(changes.name) did not arrive on lo in time")
    }
    counts = after
    return .renewed
  }

  private func readCounters(_ netfilter: inout NetfilterSocket) -> [UInt64]? {
    var counts: [UInt64] = []
    counts.reserveCapacity(tables.count)
    netfilter.askEach(&question, count: tables.count) { message in
      guard Int32(message.type) == Int32(NFNL_SUBSYS_NFTABLES) << 8 | Int32(NFT_MSG_NEWOBJ.rawValue),
        let packets = message.netfilterAttributes.nested(NFTA_OBJ_DATA)?.value(NFTA_COUNTER_PACKETS),
        let count = packets.read(UInt64.self, at: 0)
      else { return }
      counts.append(UInt64(bigEndian: count))
      // The kernel puts the low 16 bits of the ruleset generation into `res_id` of `struct nfgenmsg`.
      generation = message.payload.read(UInt16.self, at: 2).map { UInt16(bigEndian: $0) }
    }
    return counts.count == tables.count ? counts : nil
  }
}
