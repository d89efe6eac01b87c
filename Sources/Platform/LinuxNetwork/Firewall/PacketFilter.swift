// The rules of nf_tables as the kernel lists them, and what becomes of a datagram in a chain.

import CLinux
import CNetlink
import Glibc
import System

/// All chains of the host, but those of Baton's gates.
package struct PacketFilter {
  /// A chain that certainly drops heartbeats.
  package struct Obstacle: Hashable, Sendable {
    /// The family and name of its table, as nft(8) takes them.
    package let table: String
    package let chain: String
  }

  struct Chain {
    let family: UInt8
    let table: String
    let name: String
    /// Where packets come in, `NF_INET_…`; nil for a chain that others jump to.
    let hook: UInt32?
    /// Whether what reaches its end is dropped.
    let drops: Bool
    /// Whether it changes addresses and ports.
    let isTranslating: Bool
    var rules: [PacketFilterRule] = []

    var familyName: String {
      switch Int(family) {
      case Int(NFPROTO_IPV4): "ip"
      case Int(NFPROTO_IPV6): "ip6"
      default: "inet"
      }
    }
  }

  /// What a chain does to a datagram.
  enum Fate {
    case accepted
    case dropped
    /// It comes to the chain's end.
    case through
    case uncertain
  }

  private var chains: [Chain]

  /// Reads them in the network namespace of the calling thread.
  package init() throws(LeaseGateError) {
    let gate = try LeaseGate()
    let dormant = Set(
      try gate.list(LeaseGateChanges.listTables()) { message -> String? in
        let table = message.netfilterAttributes
        guard (table.number(NFTA_TABLE_FLAGS) ?? 0) & NFT_TABLE_F_DORMANT.rawValue != 0 else { return nil }
        return table.text(NFTA_TABLE_NAME).map { "\(message.payload.first ?? 0) \($0)" }
      }
    )
    chains = try gate.list(.question(NFT_MSG_GETCHAIN, flags: NLM_F_DUMP)) { Chain($0) }
      .filter { !$0.table.hasPrefix(LeaseGate.prefix) && !dormant.contains("\($0.family) \($0.table)") }
    let rules = try gate.list(.question(NFT_MSG_GETRULE, flags: NLM_F_DUMP)) { message in
      let rule = message.netfilterAttributes
      return (message.payload.first, rule.text(NFTA_RULE_TABLE), rule.text(NFTA_RULE_CHAIN), PacketFilterRule(rule))
    }
    for (family, table, chain, rule) in rules {
      let place = chains.firstIndex { $0.family == family && $0.table == table && $0.name == chain }
      if let place { chains[place].rules.append(rule) }
    }
  }

  /// Whether any rule asks connection tracking.
  package var isStateful: Bool { chains.contains { $0.rules.contains(where: \.isStateful) } }

  /// What drops a heartbeat; nil when it may pass, as far as can be told.
  package func obstacle(to heartbeat: HeartbeatTrial) -> Obstacle? {
    let families = [UInt8(NFPROTO_INET), heartbeat.protocolFamily]
    for hook in heartbeat.hooks {
      for chain in chains where chain.hook == hook && families.contains(chain.family) {
        var fate = fate(of: heartbeat, in: chain)
        if fate == .through { fate = chain.drops ? .dropped : .accepted }
        // It may go on as another packet.
        if chain.isTranslating, fate == .uncertain { return nil }
        if fate == .dropped { return Obstacle(table: "\(chain.familyName) \(chain.table)", chain: chain.name) }
      }
    }
    return nil
  }

  /// Follows a datagram through a chain, and those that it jumps to.
  private func fate(of datagram: HeartbeatTrial, in chain: Chain, depth: Int = 0) -> Fate {
    // As deep as the kernel lets chains be nested (NFT_JUMP_STACK_SIZE).
    guard depth <= 16 else { return .uncertain }
    for rule in chain.rules {
      let (isMatch, verdict) = rule.judge(datagram)
      guard isMatch != false, let verdict else { continue }
      let fate: Fate
      switch verdict {
      case .accept: fate = .accepted
      case .drop: fate = .dropped
      case .leave: fate = .through
      case .unknown: fate = .uncertain
      case .jump(let name, let returns):
        let target = chains.first { $0.family == chain.family && $0.table == chain.table && $0.name == name }
        fate = target.map { self.fate(of: datagram, in: $0, depth: depth + 1) } ?? .uncertain
        if fate == .through, returns { continue }
      }
      if isMatch == true { return fate }
      // It may be dropped here, or else goes on to the next rule. Any other end may save it.
      if fate != .dropped { return .uncertain }
    }
    return .through
  }
}

extension PacketFilter.Chain {
  /// Reads an `NFT_MSG_NEWCHAIN` message.
  fileprivate init?(_ message: NetlinkMessage) {
    let chain = message.netfilterAttributes
    guard let family = message.payload.first, let table = chain.text(NFTA_CHAIN_TABLE),
      let name = chain.text(NFTA_CHAIN_NAME)
    else { return nil }
    (self.family, self.table, self.name) = (family, table, name)
    hook = chain.nested(NFTA_CHAIN_HOOK)?.number(NFTA_HOOK_HOOKNUM)
    drops = chain.number(NFTA_CHAIN_POLICY) == UInt32(NF_DROP)
    isTranslating = chain.text(NFTA_CHAIN_TYPE) == "nat"
  }
}
