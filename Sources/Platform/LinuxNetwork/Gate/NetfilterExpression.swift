// The expressions that make up nf_tables rules. Most load packet data into a register, or compare a register and end
// the rule on a mismatch (nf_tables.h). A rule lists them in the order in which nft(8) shows them:
// `ip daddr @held meta protocol @lease accept`.

import Base
import CLinux
import CNetlink
import Glibc

/// One expression of an nf_tables rule.
enum NetfilterExpression {
  /// Loads packet metadata, such as the interface or the mark, into the register.
  case meta(nft_meta_keys)
  /// Loads bytes of the network header.
  case network(UInt32, count: UInt32, register: nft_registers = NFT_REG_1)
  /// Loads bytes of the Ethernet header.
  case link(UInt32, count: UInt32)
  /// Loads bytes of the transport header, and what follows it.
  case transport(UInt32, count: UInt32, register: nft_registers = NFT_REG_1)
  /// Loads these bytes.
  case constant([UInt8])
  /// Writes the register into a packet header. Set `correctsChecksum` if the transport checksum covers these bytes.
  case write(nft_payload_bases, UInt32, count: UInt32, correctsChecksum: Bool = false)
  /// Loads the route type (`RTN_…`) of the destination address, which tells whether the address is local. With
  /// `onArrival`, only addresses of the incoming interface count as local.
  case destinationKind(onArrival: Bool)
  /// Loads the packet's conntrack state as a bit mask, in which the lowest bit means invalid.
  case conntrackState
  /// Applies a bitwise AND with these bytes to the register.
  case mask([UInt8])
  /// Continues the rule only if the register compares to these bytes as the operator requires.
  case compare(nft_cmp_ops, [UInt8])
  /// Continues the rule only if the register's value is in the named set, or is not if `isMember` is false.
  case lookup(String, isMember: Bool)
  /// Replaces the register's value by its entry in the named map, and ends the rule if there is none.
  case map(String)
  /// Adds the register's value to the named set, and ends the rule if the set is full.
  case add(String)
  /// Removes the register's value from the named set, if it is there (Linux 5.4).
  case delete(String)
  /// Resets the timeout of the set element whose key is in the register, and adds the element if it is missing.
  case update(String, milliseconds: UInt64)
  /// Counts the packets in a counter of the table, which can be read by its name.
  case namedCounter(String)
  /// Continues in the named chain of the table without returning (`goto`).
  case goTo(String)
  /// Counts the packets that come this far.
  case counter
  /// Exempts the packet from connection tracking.
  case notrack
  /// Sends the frame out of the interface whose index is in the register.
  case forward
  /// Sends a copy of the frame out of the interface whose index is in the register.
  case duplicate
  /// Passes the packet on to other programs' chains.
  case accept
  case drop
  /// Drops a TCP segment, and answers it with a reset.
  case reset
  /// Drops a packet in the family `inet`, and answers it with ICMP "port unreachable".
  case unreachable

  /// Serialises this expression as an element of a rule's expression list.
  func put(into message: inout NetfilterMessage) {
    message.nest(NFTA_LIST_ELEM) { message in
      message.put(NFTA_EXPR_NAME, name)
      // A counter needs no data attribute, since it starts at zero by default.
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
    case .update, .add, .delete: "dynset"
    case .reset, .unreachable: "reject"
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
    // NFT_DYNSET_OP_DELETE, which older headers lack.
    case .delete(let set): Self.put(nft_dynset_ops(2), of: set, into: &message)
    case .update(let set, let milliseconds):
      Self.put(NFT_DYNSET_OP_UPDATE, of: set, into: &message)
      message.put(NFTA_DYNSET_TIMEOUT, milliseconds)
    case .namedCounter(let name):
      message.put(NFTA_OBJREF_IMM_TYPE, UInt32(NFT_OBJECT_COUNTER))
      message.put(NFTA_OBJREF_IMM_NAME, name)
    case .goTo(let chain): Self.put(verdict: NFT_GOTO.rawValue, chain: chain, into: &message)
    case .counter, .notrack: break
    case .reset: message.put(NFTA_REJECT_TYPE, NFT_REJECT_TCP_RST.rawValue)
    case .unreachable:
      message.put(NFTA_REJECT_TYPE, NFT_REJECT_ICMPX_UNREACH.rawValue)
      message.put(NFTA_REJECT_ICMP_CODE, UInt8(NFT_REJECT_ICMPX_PORT_UNREACH.rawValue))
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
  /// Returns expressions that compare packet metadata with `value`. nf_tables keeps metadata in host byte order.
  static func meta(_ key: nft_meta_keys, _ operation: nft_cmp_ops, _ value: some FixedWidthInteger) -> Self {
    [.meta(key), .compare(operation, Swift.withUnsafeBytes(of: value) { Array<UInt8>($0) })]
  }

  /// Matches TCP packets, also in fragments and behind extension headers.
  static var isTCP: Self { .meta(NFT_META_L4PROTO, NFT_CMP_EQ, UInt8(IPPROTO_TCP)) }

  /// Matches an ICMP error about a TCP packet: destination unreachable, which includes fragmentation needed, and in
  /// IPv6 also packet too big. The quoted packet's header follows the 8 bytes of the ICMP header.
  static func isTCPError(_ family: IPAddress.Family) -> Self {
    var rule: Self = .meta(NFT_META_L4PROTO, NFT_CMP_EQ, UInt8(family == .v4 ? IPPROTO_ICMP : IPPROTO_ICMPV6))
    rule += [.transport(0, count: 1), family == .v4 ? .compare(NFT_CMP_EQ, [3]) : .compare(NFT_CMP_LTE, [2])]
    rule += [.transport(family == .v4 ? 17 : 14, count: 1), .compare(NFT_CMP_EQ, [UInt8(IPPROTO_TCP)])]
    return rule
  }
}
