// What rules of nf_tables are made of: each expression loads something of the packet into a register, or compares what
// is in one and ends the rule on a mismatch (nf_tables.h). Rules read like nft(8) shows them:
// `ip daddr @held meta protocol @lease accept`.

import Base
import CLinux
import CNetlink
import Glibc

/// A step of a rule.
enum NetfilterExpression {
  /// Loads a fact about the packet.
  case meta(nft_meta_keys)
  /// Loads bytes of the network header.
  case network(UInt32, count: UInt32, register: nft_registers = NFT_REG_1)
  /// Loads bytes of the Ethernet header.
  case link(UInt32, count: UInt32)
  /// Loads bytes of the transport header, and what follows it.
  case transport(UInt32, count: UInt32, register: nft_registers = NFT_REG_1)
  /// Loads these bytes.
  case constant([UInt8])
  /// Writes what was loaded into a header. A checksum of the transport header that covers these bytes has to be corrected.
  case write(nft_payload_bases, UInt32, count: UInt32, correctsChecksum: Bool = false)
  /// Loads the kind of the packet's destination address, `RTN_…`: whether it is one of the host's own, or one of those on the
  /// interface that the packet came in by.
  case destinationKind(onArrival: Bool)
  /// Loads what conntrack makes of the packet, as a bit: the lowest stands for invalid.
  case conntrackState
  /// Keeps the bits of what was loaded that are set here.
  case mask([UInt8])
  /// Goes on when what was loaded equals the bytes, or differs from them.
  case compare(nft_cmp_ops, [UInt8])
  /// Goes on when what was loaded is in the set, or is not.
  case lookup(String, isMember: Bool)
  /// Loads what a map has for what was loaded, and goes on if it has anything.
  case map(String)
  /// Adds what was loaded to a set, and goes on unless the set is full.
  case add(String)
  /// Gives the element that was loaded this timeout from now, and adds it if it is not there.
  case update(String, milliseconds: UInt64)
  /// Counts the packets in a counter of the table, which can be read by its name.
  case namedCounter(String)
  /// Goes on in another chain of the table, and does not come back.
  case goTo(String)
  /// Counts the packets that come this far.
  case counter
  /// Exempts the packet from connection tracking.
  case notrack
  /// Sends the frame out of the interface whose index was loaded.
  case forward
  /// The same with a copy.
  case duplicate
  /// Passes the packet on to other programs' chains.
  case accept
  case drop
  /// Drops a TCP segment, and answers it with a reset.
  case reset

  /// Adds this as an element of a rule's list of expressions.
  func put(into message: inout NetfilterMessage) {
    message.nest(NFTA_LIST_ELEM) { message in
      message.put(NFTA_EXPR_NAME, name)
      // A counter starts at zero without being told.
      if case .counter = self { return }
      message.nest(NFTA_EXPR_DATA) { putData(into: &$0) }
    }
  }

  private var name: String {
    switch self {
    case .meta: "meta"
    case .network, .link, .transport, .write: "payload"
    case .destinationKind: "fib"
    case .conntrackState: "ct"
    case .mask: "bitwise"
    case .compare: "cmp"
    case .lookup, .map: "lookup"
    case .counter: "counter"
    case .notrack: "notrack"
    case .update, .add: "dynset"
    case .reset: "reject"
    case .forward: "fwd"
    case .duplicate: "dup"
    case .namedCounter: "objref"
    case .accept, .drop, .goTo, .constant: "immediate"
    }
  }

  private func putData(into message: inout NetfilterMessage) {
    switch self {
    case .meta(let key):
      message.put(NFTA_META_DREG, NFT_REG_1.rawValue)
      message.put(NFTA_META_KEY, key.rawValue)
    case .network(let offset, let count, let register):
      message.put(NFTA_PAYLOAD_DREG, register.rawValue)
      Self.put(NFT_PAYLOAD_NETWORK_HEADER, offset, count, into: &message)
    case .link(let offset, let count):
      message.put(NFTA_PAYLOAD_DREG, NFT_REG_1.rawValue)
      Self.put(NFT_PAYLOAD_LL_HEADER, offset, count, into: &message)
    case .transport(let offset, let count, let register):
      message.put(NFTA_PAYLOAD_DREG, register.rawValue)
      Self.put(NFT_PAYLOAD_TRANSPORT_HEADER, offset, count, into: &message)
    case .write(let base, let offset, let count, let correctsChecksum):
      message.put(NFTA_PAYLOAD_SREG, NFT_REG_1.rawValue)
      Self.put(base, offset, count, into: &message)
      if correctsChecksum { message.put(NFTA_PAYLOAD_CSUM_FLAGS, NFT_PAYLOAD_L4CSUM_PSEUDOHDR.rawValue) }
    case .constant(let bytes):
      message.put(NFTA_IMMEDIATE_DREG, NFT_REG_1.rawValue)
      message.nest(NFTA_IMMEDIATE_DATA) { $0.put(NFTA_DATA_VALUE, bytes: bytes) }
    case .destinationKind(let onArrival):
      message.put(NFTA_FIB_DREG, NFT_REG_1.rawValue)
      message.put(NFTA_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE.rawValue)
      message.put(NFTA_FIB_FLAGS, NFTA_FIB_F_DADDR.rawValue | (onArrival ? NFTA_FIB_F_IIF.rawValue : 0))
    case .conntrackState:
      message.put(NFTA_CT_DREG, NFT_REG_1.rawValue)
      message.put(NFTA_CT_KEY, NFT_CT_STATE.rawValue)
    case .mask(let bits):
      message.put(NFTA_BITWISE_SREG, NFT_REG_1.rawValue)
      message.put(NFTA_BITWISE_DREG, NFT_REG_1.rawValue)
      message.put(NFTA_BITWISE_LEN, UInt32(bits.count))
      message.nest(NFTA_BITWISE_MASK) { $0.put(NFTA_DATA_VALUE, bytes: bits) }
      message.nest(NFTA_BITWISE_XOR) { $0.put(NFTA_DATA_VALUE, bytes: bits.map { _ in 0 }) }
    case .compare(let operation, let bytes):
      message.put(NFTA_CMP_SREG, NFT_REG_1.rawValue)
      message.put(NFTA_CMP_OP, operation.rawValue)
      message.nest(NFTA_CMP_DATA) { $0.put(NFTA_DATA_VALUE, bytes: bytes) }
    case .lookup(let set, let isMember):
      message.put(NFTA_LOOKUP_SET, set)
      message.put(NFTA_LOOKUP_SREG, NFT_REG_1.rawValue)
      if !isMember { message.put(NFTA_LOOKUP_FLAGS, NFT_LOOKUP_F_INV.rawValue) }
    case .map(let set):
      message.put(NFTA_LOOKUP_SET, set)
      message.put(NFTA_LOOKUP_SREG, NFT_REG_1.rawValue)
      message.put(NFTA_LOOKUP_DREG, NFT_REG_1.rawValue)
    case .add(let set): Self.put(NFT_DYNSET_OP_ADD, of: set, into: &message)
    case .update(let set, let milliseconds):
      Self.put(NFT_DYNSET_OP_UPDATE, of: set, into: &message)
      message.put(NFTA_DYNSET_TIMEOUT, milliseconds)
    case .namedCounter(let name):
      message.put(NFTA_OBJREF_IMM_TYPE, UInt32(NFT_OBJECT_COUNTER))
      message.put(NFTA_OBJREF_IMM_NAME, name)
    case .goTo(let chain): Self.put(verdict: NFT_GOTO.rawValue, chain: chain, into: &message)
    case .counter, .notrack: break
    case .reset: message.put(NFTA_REJECT_TYPE, NFT_REJECT_TCP_RST.rawValue)
    case .forward: message.put(NFTA_FWD_SREG_DEV, NFT_REG_1.rawValue)
    case .duplicate: message.put(NFTA_DUP_SREG_DEV, NFT_REG_1.rawValue)
    case .accept: Self.put(verdict: NF_ACCEPT, into: &message)
    case .drop: Self.put(verdict: NF_DROP, into: &message)
    }
  }

  private static func put(
    _ base: nft_payload_bases,
    _ offset: UInt32,
    _ count: UInt32,
    into message: inout NetfilterMessage
  ) {
    message.put(NFTA_PAYLOAD_BASE, base.rawValue)
    message.put(NFTA_PAYLOAD_OFFSET, offset)
    message.put(NFTA_PAYLOAD_LEN, count)
  }

  private static func put(_ operation: nft_dynset_ops, of set: String, into message: inout NetfilterMessage) {
    message.put(NFTA_DYNSET_SET_NAME, set)
    message.put(NFTA_DYNSET_OP, operation.rawValue)
    message.put(NFTA_DYNSET_SREG_KEY, NFT_REG_1.rawValue)
  }

  private static func put(verdict: Int32, chain: String? = nil, into message: inout NetfilterMessage) {
    message.put(NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT.rawValue)
    message.nest(NFTA_IMMEDIATE_DATA) { message in
      message.nest(NFTA_DATA_VERDICT) { message in
        message.put(NFTA_VERDICT_CODE, verdict)
        if let chain { message.put(NFTA_VERDICT_CHAIN, chain) }
      }
    }
  }
}

extension [NetfilterExpression] {
  /// Goes on when the fact about the packet compares so with this value; nf_tables keeps facts in host order.
  static func meta(_ key: nft_meta_keys, _ operation: nft_cmp_ops, _ value: some FixedWidthInteger) -> Self {
    [.meta(key), .compare(operation, Swift.withUnsafeBytes(of: value) { Array<UInt8>($0) })]
  }

  /// Goes on for TCP, also in fragments and behind extension headers.
  static var isTCP: Self { .meta(NFT_META_L4PROTO, NFT_CMP_EQ, UInt8(IPPROTO_TCP)) }

  /// Goes on for an ICMP error about a TCP packet: destination unreachable, which includes fragmentation needed, and in IPv6 also
  /// packet too big. The header of that packet follows 8 bytes of ICMP.
  static func isTCPError(_ family: IPAddress.Family) -> Self {
    var rule: Self = .meta(NFT_META_L4PROTO, NFT_CMP_EQ, UInt8(family == .v4 ? IPPROTO_ICMP : IPPROTO_ICMPV6))
    rule += [.transport(0, count: 1), family == .v4 ? .compare(NFT_CMP_EQ, [3]) : .compare(NFT_CMP_LTE, [2])]
    rule += [.transport(family == .v4 ? 17 : 14, count: 1), .compare(NFT_CMP_EQ, [UInt8(IPPROTO_TCP)])]
    return rule
  }
}
