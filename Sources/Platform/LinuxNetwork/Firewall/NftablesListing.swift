// Reads the chains, rules and sets of nf_tables from the kernel.

import CLinux
import CNetlink
import Glibc
import System

struct NftablesListing {
  private typealias Key = PacketFilter.Key

  /// The chains of all tables that are in force, but those of Baton's gates.
  func chains() throws(LeaseGateError) -> [PacketFilter.Chain] {
    let gate = try LeaseGate()
    var tables: Set<PacketFilter.Table> = []
    for (family, table) in try list(NFT_MSG_GETTABLE, gate) {
      guard let name = table.text(NFTA_TABLE_NAME), !name.hasPrefix(LeaseGate.prefix),
        (table.number(NFTA_TABLE_FLAGS) ?? 0) & NFT_TABLE_F_DORMANT.rawValue == 0
      else { continue }
      tables.insert(PacketFilter.Table(family: family, name: name))
    }
    let makeKey = { (family: UInt8, table: String?, name: String?) -> Key? in
      let table = PacketFilter.Table(family: family, name: table ?? "")
      return tables.contains(table) ? name.map { Key(table: table, name: $0) } : nil
    }
    var sets: [PacketFilter.Table: [String: NftablesSet]] = [:]
    for (family, set) in try list(NFT_MSG_GETSET, gate) {
      guard let key = makeKey(family, set.text(NFTA_SET_TABLE), set.text(NFTA_SET_NAME)) else { continue }
      sets[key.table, default: [:]][key.name] = read(set, named: key, gate)
    }
    var rules: [Key: [any PacketFilterRule]] = [:]
    for (family, rule) in try list(NFT_MSG_GETRULE, gate) {
      guard let key = makeKey(family, rule.text(NFTA_RULE_TABLE), rule.text(NFTA_RULE_CHAIN)) else { continue }
      rules[key, default: []].append(NftablesRule(rule, sets: sets[key.table] ?? [:]))
    }
    return try list(NFT_MSG_GETCHAIN, gate).compactMap { family, chain in
      guard let key = makeKey(family, chain.text(NFTA_CHAIN_TABLE), chain.text(NFTA_CHAIN_NAME)) else { return nil }
      return PacketFilter.Chain(
        key: key,
        hook: chain.nested(NFTA_CHAIN_HOOK)?.number(NFTA_HOOK_HOOKNUM),
        drops: chain.number(NFTA_CHAIN_POLICY) == UInt32(NF_DROP),
        rules: rules[key] ?? []
      )
    }
  }

  private func list(
    _ kind: nf_tables_msg_types,
    _ gate: LeaseGate
  ) throws(LeaseGateError) -> [(family: UInt8, attributes: NetlinkAttributes)] {
    try gate.list(.question(kind, flags: NLM_F_DUMP)) {
      (family: $0.payload.first ?? 0, attributes: $0.netfilterAttributes)
    }
  }

  /// Reads the sets within rules, and named sets of ports. A named set of addresses may have millions of elements.
  private func read(_ set: NetlinkAttributes, named key: Key, _ gate: LeaseGate) -> NftablesSet? {
    let flags: UInt32 = set.number(NFTA_SET_FLAGS) ?? 0
    guard flags & NFT_SET_ANONYMOUS.rawValue != 0 || set.number(NFTA_SET_KEY_LEN) ?? .max <= 2 else { return nil }
    let question: NetfilterBatch = NetfilterTable(name: key.table.name, family: key.table.family).list(key.name)
    guard let lists = try? gate.list(question, { $0.netfilterAttributes.nested(NFTA_SET_ELEM_LIST_ELEMENTS) }) else {
      return nil
    }
    let elements: [NetlinkAttributes] = lists.flatMap { list in list.map { NetlinkAttributes(bytes: $0.value) } }
    return NftablesSet(elements, hasIntervals: flags & NFT_SET_INTERVAL.rawValue != 0)
  }
}

/// A set or a verdict map.
struct NftablesSet {
  struct Element {
    let key: [UInt8]
    /// Whether it is the first key after an interval.
    let isEnd: Bool
    let verdict: PacketFilter.Verdict?
  }

  private var elements: [Element] = []
  private let hasIntervals: Bool

  /// Nil for a set with a catch-all element, which has no key.
  fileprivate init?(_ listed: [NetlinkAttributes], hasIntervals: Bool) {
    self.hasIntervals = hasIntervals
    for element in listed {
      guard let key = element.nested(NFTA_SET_ELEM_KEY)?.value(NFTA_DATA_VALUE) else { return nil }
      let isEnd: Bool = (element.number(NFTA_SET_ELEM_FLAGS) ?? 0) & NFT_SET_ELEM_INTERVAL_END.rawValue != 0
      let verdict: PacketFilter.Verdict? = NftablesRule.verdict(element.nested(NFTA_SET_ELEM_DATA))
      elements.append(Element(key: Array(key), isEnd: isEnd, verdict: verdict))
    }
    // An interval may begin where another one ends.
    elements.sort { $0.key == $1.key ? $0.isEnd && !$1.isEnd : $0.key.lexicographicallyPrecedes($1.key) }
  }

  /// The keys of its elements, and the first of each interval.
  var keys: [[UInt8]] { elements.filter { !$0.isEnd }.map(\.key) }

  /// - Returns: Whether it has the value, nil where that cannot be told, and the verdict to which it maps the value.
  func find(_ value: TrialPacket.Value?) -> (isMember: Bool?, verdict: PacketFilter.Verdict?) {
    switch value {
    // A longer key is a concatenation of several registers.
    case .known(let bytes)? where elements.allSatisfy { $0.key.count == bytes.count }:
      let found: Element? = elements.last { hasIntervals ? !bytes.lexicographicallyPrecedes($0.key) : $0.key == bytes }
      return (found?.isEnd == false, found?.verdict)
    case .otherThan(let excluded)? where !hasIntervals && elements.allSatisfy { excluded.contains($0.key) }:
      return (false, nil)
    default: return (nil, nil)
    }
  }
}
