// One rule of nf_tables, judged for a datagram of which only the addresses and ports are known: its expressions load something
// into a register, compare it, and say at last what happens (NetfilterExpression.swift writes what is read here).

import CLinux
import CNetlink
import Glibc

/// A rule of the host's firewall.
struct PacketFilterRule {
  enum Verdict: Equatable {
    case accept
    case drop
    /// Back to the chain that jumped here, or to the chain's policy.
    case leave
    case jump(String, returns: Bool)
    /// Something that ends the way through the rules otherwise.
    case unknown
  }

  /// The name of each expression, and its data.
  private let expressions: [(name: String, data: NetlinkAttributes)]

  /// - Parameter attributes: Those of an `NFT_MSG_NEWRULE` message.
  init(_ attributes: NetlinkAttributes) {
    expressions = (attributes.nested(NFTA_RULE_EXPRESSIONS) ?? NetlinkAttributes(bytes: [])).compactMap { element in
      let expression = NetlinkAttributes(bytes: element.value)
      return expression.text(NFTA_EXPR_NAME).map {
        ($0, expression.nested(NFTA_EXPR_DATA) ?? NetlinkAttributes(bytes: []))
      }
    }
  }

  /// Whether it asks connection tracking, in the words of nft or of iptables.
  var isStateful: Bool {
    // NFTA_MATCH_NAME is the first attribute.
    expressions.contains { name, data in
      name == "ct" || name == "match" && ["conntrack", "state"].contains(data.first { $0.type == 1 }?.value.text)
    }
  }

  /// What a register holds.
  private enum Value {
    case known([UInt8])
    /// The interface, which is any but the loopback one.
    case otherThan([UInt8])
  }

  /// Goes through the expressions.
  ///
  /// - Returns: Whether the datagram matches, nil where that cannot be told, and what happens then, if anything does.
  func judge(_ datagram: HeartbeatTrial) -> (isMatch: Bool?, verdict: Verdict?) {
    var registers: [UInt32: Value] = [:]
    var isMatch: Bool? = true
    for (name, data) in expressions {
      switch name {
      case "payload":
        guard let register = data.number(NFTA_PAYLOAD_DREG) else { continue }
        registers[register] = Self.load(data, of: datagram)
      case "meta":
        guard let register = data.number(NFTA_META_DREG) else { continue }
        registers[register] = Self.fact(data.number(NFTA_META_KEY), of: datagram)
      case "cmp":
        switch Self.compare(registers[data.number(NFTA_CMP_SREG) ?? 0], data) {
        case true?: break
        case false?: return (false, nil)
        case nil: isMatch = nil
        }
      case "immediate":
        if let verdict = Self.verdict(data) { return (isMatch, verdict) }
      case "reject": return (isMatch, .drop)
      case "counter", "log", "notrack": break
      case "nat", "redir", "masq", "tproxy", "queue", "fwd", "synproxy", "target": return (isMatch, .unknown)
      default:
        // It loads, changes or asks what is not known here.
        registers = [:]
        isMatch = nil
      }
    }
    return (isMatch, nil)
  }

  private static func load(_ data: NetlinkAttributes, of datagram: HeartbeatTrial) -> Value? {
    guard let base = data.number(NFTA_PAYLOAD_BASE), let offset = data.number(NFTA_PAYLOAD_OFFSET),
      let count = data.number(NFTA_PAYLOAD_LEN), offset < 256, count < 256
    else { return nil }
    return datagram.bytes(of: base, at: Int(offset), count: Int(count)).map { .known($0) }
  }

  private static func fact(_ key: UInt32?, of datagram: HeartbeatTrial) -> Value? {
    switch key {
    case NFT_META_L4PROTO.rawValue?: .known([HeartbeatTrial.udp])
    case NFT_META_NFPROTO.rawValue?: .known([datagram.protocolFamily])
    // LOOPBACK_IFINDEX, in host order.
    case NFT_META_IIF.rawValue?, NFT_META_OIF.rawValue?: .otherThan(withUnsafeBytes(of: UInt32(1)) { Array($0) })
    case NFT_META_IIFNAME.rawValue?, NFT_META_OIFNAME.rawValue?:
      .otherThan(Array("lo".utf8) + [UInt8](repeating: 0, count: 14))
    default: nil
    }
  }

  /// Whether a comparison holds; nil where that cannot be told.
  private static func compare(_ value: Value?, _ data: NetlinkAttributes) -> Bool? {
    guard let value, let operation = data.number(NFTA_CMP_OP),
      let operand = data.nested(NFTA_CMP_DATA)?.value(NFTA_DATA_VALUE).map(Array.init)
    else { return nil }
    switch value {
    case .otherThan(let excluded):
      guard operand == excluded else { return nil }
      return operation == NFT_CMP_EQ.rawValue ? false : operation == NFT_CMP_NEQ.rawValue ? true : nil
    case .known(let bytes):
      let value = Array(bytes.prefix(operand.count))
      switch operation {
      case NFT_CMP_EQ.rawValue: return value == operand
      case NFT_CMP_NEQ.rawValue: return value != operand
      case NFT_CMP_LT.rawValue: return value.lexicographicallyPrecedes(operand)
      case NFT_CMP_GTE.rawValue: return !value.lexicographicallyPrecedes(operand)
      case NFT_CMP_GT.rawValue: return operand.lexicographicallyPrecedes(value)
      case NFT_CMP_LTE.rawValue: return !operand.lexicographicallyPrecedes(value)
      default: return nil
      }
    }
  }

  /// What an `immediate` expression decides; nil when it only loads a value.
  private static func verdict(_ data: NetlinkAttributes) -> Verdict? {
    guard data.number(NFTA_IMMEDIATE_DREG) == NFT_REG_VERDICT.rawValue,
      let verdict = data.nested(NFTA_IMMEDIATE_DATA)?.nested(NFTA_DATA_VERDICT),
      let code = verdict.number(NFTA_VERDICT_CODE).map(Int32.init(bitPattern:))
    else { return nil }
    switch code {
    case NF_ACCEPT: return .accept
    case NF_DROP: return .drop
    case NFT_RETURN.rawValue: return .leave
    case NFT_JUMP.rawValue: return .jump(verdict.text(NFTA_VERDICT_CHAIN) ?? "", returns: true)
    case NFT_GOTO.rawValue: return .jump(verdict.text(NFTA_VERDICT_CHAIN) ?? "", returns: false)
    case NFT_CONTINUE.rawValue: return nil
    default: return .unknown
    }
  }
}
