// Evaluates one rule of nf_tables. Its expressions load something into a register, compare it, and end with a verdict
// (NetfilterExpression.swift writes what is read here).

import Base
import CLinux
import CNetlink
import Glibc

struct NftablesRule: PacketFilterRule {
  private typealias Value = TrialPacket.Value

  /// `IPS_DST_NAT` and `IPS_DST_NAT_DONE`
  private static let destinationNAT: UInt32 = 0x120

  /// The name of each expression, and its data.
  private let expressions: [(name: String, data: NetlinkAttributes)]
  /// The sets of its table that could be read, by name.
  private let sets: [String: NftablesSet]

  /// - Parameter attributes: Those of an `NFT_MSG_NEWRULE` message.
  init(_ attributes: NetlinkAttributes, sets: [String: NftablesSet]) {
    self.sets = sets
    expressions = (attributes.nested(NFTA_RULE_EXPRESSIONS) ?? NetlinkAttributes(bytes: [])).compactMap { element in
      let expression = NetlinkAttributes(bytes: element.value)
      return expression.text(NFTA_EXPR_NAME).map {
        ($0, expression.nested(NFTA_EXPR_DATA) ?? NetlinkAttributes(bytes: []))
      }
    }
  }

  var isStateful: Bool {
    expressions.contains { name, data in name == "ct" || name == "match" && IptablesExtension(data).isStateful }
  }

  func judge(_ packet: TrialPacket) -> (isMatch: Bool?, verdict: PacketFilter.Verdict?) {
    var registers: [UInt32: Value] = [:]
    var matches: [Bool?] = []
    for (name, data) in expressions where matches.last != .some(false) {
      var verdict: PacketFilter.Verdict?
      switch name {
      case "payload" where Self.writesTrafficClass(data): break
      case "payload":
        guard let register = data.number(NFTA_PAYLOAD_DREG) else { return (matches.allHold, .change) }
        registers[register] = Self.load(data, of: packet)
      case "meta":
        guard let register = data.number(NFTA_META_DREG) else { continue }
        registers[register] = Self.fact(data.number(NFTA_META_KEY), of: packet)
      case "ct":
        guard let register = data.number(NFTA_CT_DREG) else { continue }
        registers[register] = Self.tracked(data.number(NFTA_CT_KEY), of: packet)
      case "fib": registers[data.number(NFTA_FIB_DREG) ?? 0] = Self.addressType(data, of: packet)
      case "bitwise":
        let value: Value? = Self.mask(registers[data.number(NFTA_BITWISE_SREG) ?? 0], data)
        registers[data.number(NFTA_BITWISE_DREG) ?? 0] = value
      case "cmp": matches.append(Self.compare(registers[data.number(NFTA_CMP_SREG) ?? 0], data))
      case "range": matches.append(Self.range(registers[data.number(NFTA_RANGE_SREG) ?? 0], data))
      case "lookup":
        let found = sets[data.text(NFTA_LOOKUP_SET) ?? ""]?.find(registers[data.number(NFTA_LOOKUP_SREG) ?? 0])
        let isInverted: Bool = (data.number(NFTA_LOOKUP_FLAGS) ?? 0) & NFT_LOOKUP_F_INV.rawValue != 0
        matches.append(found?.isMember.map { $0 != isInverted })
        guard let register = data.number(NFTA_LOOKUP_DREG) else { continue }
        registers[register] = nil
        if register == NFT_REG_VERDICT.rawValue { verdict = found?.isMember == nil ? .change : found?.verdict }
      case "limit":
        // The first packet is within any rate limit, but `limit rate over` is meant for later ones.
        matches.append((data.number(NFTA_LIMIT_FLAGS) ?? 0) & NFT_LIMIT_F_INV.rawValue == 0 ? true : nil)
      case "match": matches.append(IptablesExtension(data).matches(packet))
      case "target": verdict = IptablesExtension(data).verdict(on: packet)
      case "immediate":
        registers[data.number(NFTA_IMMEDIATE_DREG) ?? 0] = nil
        verdict = Self.verdict(data.nested(NFTA_IMMEDIATE_DATA))
      case "reject": verdict = .drop
      case "counter", "log": break
      case "notrack": verdict = packet.state == nil ? nil : .change
      case "queue", "fwd", "synproxy": verdict = .accept
      case "nat", "redir", "masq", "tproxy": verdict = .change
      default:
        // The expression loads, changes or asks something that is not known here.
        registers = [:]
        matches.append(nil)
      }
      if let verdict { return (matches.allHold, verdict) }
    }
    return (matches.allHold, nil)
  }

  var translatedPorts: [UInt16] {
    guard expressions.contains(where: { Self.isDNAT($0.name, $0.data) }) else { return [] }
    // Any operand of two bytes is taken for a port, since a trial packet then shows whether it is one.
    return expressions.flatMap { (name: String, data: NetlinkAttributes) -> [UInt16] in
      let operands: [[UInt8]?]
      switch name {
      case "match": return IptablesExtension(data).destinationPorts
      case "cmp" where data.number(NFTA_CMP_OP) != NFT_CMP_LTE.rawValue:
        operands = [Self.operand(NFTA_CMP_DATA, in: data)]
      case "range": operands = [Self.operand(NFTA_RANGE_FROM_DATA, in: data)]
      case "lookup": return (sets[data.text(NFTA_LOOKUP_SET) ?? ""]?.keys ?? []).compactMap { Self.port($0) }
      default: operands = []
      }
      return operands.compactMap { Self.port($0) }
    }
  }

  func destination(of packet: TrialPacket) -> Endpoint? {
    // The `immediate` expressions right before `nat` load its address and its ports.
    var loaded: [UInt32: [UInt8]] = [:]
    for (name, data) in expressions {
      if name == "immediate" {
        loaded[data.number(NFTA_IMMEDIATE_DREG) ?? 0] = Self.operand(NFTA_IMMEDIATE_DATA, in: data)
      } else if !Self.isDNAT(name, data) {
        loaded = [:]
      } else if name == "target" {
        return IptablesExtension(data).destination(of: packet)
      } else {
        guard let bytes = loaded[data.number(NFTA_NAT_REG_ADDR_MIN) ?? 0], let address = IPAddress(bytes: bytes),
          address.family == packet.family
        else { return nil }
        let port: UInt16 = packet.destinationPort
        guard let register = data.number(NFTA_NAT_REG_PROTO_MIN) else { return Endpoint(address: address, port: port) }
        guard let first = Self.port(loaded[register]) else { return nil }
        let last: UInt16 = Self.port(loaded[data.number(NFTA_NAT_REG_PROTO_MAX) ?? register]) ?? first
        return Endpoint(address: address, port: first <= port && port <= last ? port : first)
      }
    }
    return nil
  }

  private static func isDNAT(_ name: String, _ data: NetlinkAttributes) -> Bool {
    if name == "target" { return IptablesExtension(data).isDNAT }
    return name == "nat" && data.number(NFTA_NAT_TYPE) == NFT_NAT_DNAT.rawValue
  }

  private static func port(_ bytes: [UInt8]?) -> UInt16? {
    guard let bytes, bytes.count == 2 else { return nil }
    return UInt16(bytes[0]) << 8 | UInt16(bytes[1])
  }

  /// The first four bytes of an IP header hold the DSCP, and nothing that a trial packet knows.
  private static func writesTrafficClass(_ data: NetlinkAttributes) -> Bool {
    data.number(NFTA_PAYLOAD_DREG) == nil && data.number(NFTA_PAYLOAD_BASE) == NFT_PAYLOAD_NETWORK_HEADER.rawValue
      && data.number(NFTA_PAYLOAD_OFFSET) == 0 && (data.number(NFTA_PAYLOAD_LEN) ?? .max) <= 4
  }

  private static func load(_ data: NetlinkAttributes, of packet: TrialPacket) -> Value? {
    guard let offset = data.number(NFTA_PAYLOAD_OFFSET), let count = data.number(NFTA_PAYLOAD_LEN), offset < 256,
      count < 256
    else { return nil }
    switch data.number(NFTA_PAYLOAD_BASE) {
    case NFT_PAYLOAD_NETWORK_HEADER.rawValue?: return packet.networkHeader(at: Int(offset), count: Int(count))
    case NFT_PAYLOAD_TRANSPORT_HEADER.rawValue?: return packet.transportHeader(at: Int(offset), count: Int(count))
    default: return nil
    }
  }

  private static func fact(_ key: UInt32?, of packet: TrialPacket) -> Value? {
    switch key {
    case NFT_META_L4PROTO.rawValue?: .known([packet.protocolNumber])
    case NFT_META_NFPROTO.rawValue?: .known([packet.protocolFamily])
    case NFT_META_PROTOCOL.rawValue?: .known(packet.etherType)
    case NFT_META_PKTTYPE.rawValue?: packet.linkType.map { Value.known([$0]) }
    case NFT_META_IIF.rawValue?: index(of: packet.input)
    case NFT_META_OIF.rawValue?: index(of: packet.output)
    case NFT_META_IIFNAME.rawValue?: TrialPacket.name(of: packet.input, otherThan: packet.otherInputs)
    case NFT_META_OIFNAME.rawValue?: TrialPacket.name(of: packet.output)
    default: nil
    }
  }

  /// Only `fib daddr type` is evaluated, which container engines put before their DNAT rules.
  private static func addressType(_ data: NetlinkAttributes, of packet: TrialPacket) -> Value? {
    guard packet.direction == .arriving, data.number(NFTA_FIB_RESULT) == NFT_FIB_RESULT_ADDRTYPE.rawValue,
      data.number(NFTA_FIB_FLAGS) == NFTA_FIB_F_DADDR.rawValue
    else { return nil }
    return .known(bytes(of: UInt32(RTN_LOCAL)))
  }

  /// The loopback interface always has the index 1.
  private static func index(of interface: String?) -> Value {
    interface.map { .known(bytes(of: if_nametoindex($0))) } ?? .otherThan([bytes(of: 1)])
  }

  private static func tracked(_ key: UInt32?, of packet: TrialPacket) -> Value? {
    guard let state = packet.state else { return nil }
    if key == NFT_CT_STATE.rawValue { return .known(bytes(of: state.rawValue)) }
    // A new or invalid packet has none of the status bits, such as `dnat`, unless a rule has changed it.
    let status: UInt32 = packet.isTranslated ? destinationNAT : 0
    return key == NFT_CT_STATUS.rawValue && state != .established ? .known(bytes(of: status)) : nil
  }

  /// In host order.
  private static func bytes(of number: UInt32) -> [UInt8] { withUnsafeBytes(of: number) { Array($0) } }

  private static func operand(_ attribute: some RawRepresentable<UInt32>, in data: NetlinkAttributes) -> [UInt8]? {
    data.nested(attribute)?.value(NFTA_DATA_VALUE).map { Array($0) }
  }

  private static func mask(_ value: Value?, _ data: NetlinkAttributes) -> Value? {
    guard case .known(let bytes)? = value, let mask = operand(NFTA_BITWISE_MASK, in: data),
      let xor = operand(NFTA_BITWISE_XOR, in: data), bytes.count >= mask.count, xor.count == mask.count
    else { return nil }
    return .known(mask.indices.map { (index: Int) -> UInt8 in (bytes[index] & mask[index]) ^ xor[index] })
  }

  /// Whether a comparison holds; nil where that cannot be told.
  private static func compare(_ value: Value?, _ data: NetlinkAttributes) -> Bool? {
    guard let value, let operation = data.number(NFTA_CMP_OP), let operand = operand(NFTA_CMP_DATA, in: data) else {
      return nil
    }
    if operation == NFT_CMP_EQ.rawValue { return value.equals(operand) }
    if operation == NFT_CMP_NEQ.rawValue { return value.equals(operand).map { !$0 } }
    guard case .known(let bytes) = value, bytes.count == operand.count else { return nil }
    switch operation {
    case NFT_CMP_LT.rawValue: return bytes.lexicographicallyPrecedes(operand)
    case NFT_CMP_GTE.rawValue: return !bytes.lexicographicallyPrecedes(operand)
    case NFT_CMP_GT.rawValue: return operand.lexicographicallyPrecedes(bytes)
    case NFT_CMP_LTE.rawValue: return !operand.lexicographicallyPrecedes(bytes)
    default: return nil
    }
  }

  private static func range(_ value: Value?, _ data: NetlinkAttributes) -> Bool? {
    guard case .known(let bytes)? = value, let first = operand(NFTA_RANGE_FROM_DATA, in: data),
      let last = operand(NFTA_RANGE_TO_DATA, in: data), bytes.count == first.count
    else { return nil }
    let isWithin: Bool = !bytes.lexicographicallyPrecedes(first) && !last.lexicographicallyPrecedes(bytes)
    return isWithin == (data.number(NFTA_RANGE_OP) == NFT_RANGE_EQ.rawValue)
  }

  /// The verdict in the data of an `immediate` expression or of a map's element; nil for a plain value.
  static func verdict(_ data: NetlinkAttributes?) -> PacketFilter.Verdict? {
    guard let verdict = data?.nested(NFTA_DATA_VERDICT),
      let code = verdict.number(NFTA_VERDICT_CODE).map(Int32.init(bitPattern:))
    else { return nil }
    switch code {
    case NF_DROP: return .drop
    case NFT_RETURN.rawValue: return .leave
    case NFT_JUMP.rawValue: return .jump(verdict.text(NFTA_VERDICT_CHAIN) ?? "", returns: true)
    case NFT_GOTO.rawValue: return .jump(verdict.text(NFTA_VERDICT_CHAIN) ?? "", returns: false)
    case NFT_CONTINUE.rawValue: return nil
    default: return .accept
    }
  }
}

extension IptablesExtension {
  /// Reads a `match` or `target` expression, whose attributes are the name, the revision and the data.
  fileprivate init(_ attributes: NetlinkAttributes) {
    let value = { (type: Int) -> ArraySlice<UInt8> in attributes.first { $0.type == type }?.value ?? [] }
    self.init(name: value(1).text, revision: value(2).last ?? 0, data: value(3))
  }
}
