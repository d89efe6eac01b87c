// Renews the lease by packets (RenewalPacket.swift), and finds out whether that has worked.
//
// A packet that is not counted by the time the counters are read may still be on its way, and would make the lease too long
// whenever it arrives. So its ticket is withdrawn before the caller goes on with a transaction.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// What became of an attempt to renew by packets. All but the first leave the renewal to a transaction.
package enum PacketRenewal: Hashable, Sendable {
  case renewed
  /// Nothing was sent: no timeout fits, or the gate has changed since the last renewal.
  case notSent
  /// The packets have not renewed everything, for this cause. That is also what happens when the lease has expired.
  case missed(String)
}

/// The packet socket, and what is known of the gate's counters.
///
/// Sendable because only `LeaseGate.State` refers to it, and it is used only under that state's mutex.
final class RenewalSender: @unchecked Sendable {
  private let socket: OwnedDescriptor
  private let changes: LeaseGateChanges
  private var timeouts: RenewalTimeouts?
  /// The tables whose lease matters.
  private var tables: [LeaseGateTable] = []
  private var question = NetfilterBatch()
  /// The counters of these tables; nil while there is no valid ticket.
  private var counts: [UInt64]?
  /// The frames for each lease and timeout that has been used.
  private var frames: [Int: [UInt8]] = [:]
  /// The timeouts that the last transactions gave the leases. No packet may ask for more: nft(8) would list an element
  /// that expires later than its timeout, and newer kernels refuse to load a ruleset that was saved like that.
  private var limits = PerLease<Duration>(.zero)
  /// The low bits of the generation of nf_tables when the counters were last read.
  private(set) var generation: UInt16?

  /// Opens the socket in the network namespace of the calling thread; needs CAP_NET_RAW.
  init(_ changes: LeaseGateChanges) throws(Errno) {
    // With protocol 0 it receives nothing.
    let socket = try OwnedDescriptor.socket(family: AF_PACKET, type: Int32(SOCK_RAW.rawValue), protocolNumber: 0)
    let number: Int32 = socket.number
    var address = sockaddr_ll()
    address.sll_family = UInt16(AF_PACKET)
    address.sll_ifindex = Int32(LeaseGateChain.loopbackIndex)
    let result: Int32 = withUnsafeBytes(of: address) {
      bind(number, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
    }
    guard result == 0 else { throw .current }
    // A queue on `lo`, such as netem, would hold the packets up.
    setSocketOption(number, level: SOL_PACKET, PACKET_QDISC_BYPASS, to: 1)
    self.changes = changes
    self.socket = socket
  }

  /// The gate's rules have been written anew, around these addresses.
  func follow(_ addresses: GuardedAddresses) {
    (timeouts, tables) = (addresses.timeouts, addresses.tablesInUse)
    question = changes.readCounters(of: tables)
    (counts, frames) = (nil, [:])
  }

  /// A transaction has renewed a lease for this time.
  func noteRenewal(of kind: LeaseKind, for time: Duration) { limits[kind] = time }

  /// Some other transaction may have set any timeout.
  func noteChange() { limits = PerLease(.zero) }

  /// Whether packets need a new ticket first.
  var needsTicket: Bool { timeouts != nil && counts == nil }

  /// Makes all packets void that were sent so far, by one transaction.
  func replaceTicket(_ netfilter: inout NetfilterSocket) throws(NetfilterRefusal) {
    counts = nil
    let ticket = UInt32.random(in: 1...UInt32.max)
    var batch: NetfilterBatch = changes.replaceTicket(by: ticket)
    try netfilter.commit(&batch)
    // Should the mark not be set, the packets are missed.
    setSocketOption(socket.number, level: SOL_SOCKET, SO_MARK, to: Int32(bitPattern: ticket))
    counts = readCounters(&netfilter)
  }

  /// Sends the packets for the longest timeout within this time. After a miss the ticket must be replaced.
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
      // `res_id` of `struct nfgenmsg`.
      generation = message.payload.read(UInt16.self, at: 2).map { UInt16(bigEndian: $0) }
    }
    return counts.count == tables.count ? counts : nil
  }
}
