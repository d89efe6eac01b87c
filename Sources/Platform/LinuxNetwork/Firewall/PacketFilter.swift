// Follows a packet through the host's firewall: nf_tables, which also holds the rules of iptables-nft, and
// iptables-legacy. A drop is reported only if it is certain, whichever way the unknown matches turn out.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// A rule of the host's firewall.
protocol PacketFilterRule {
  /// Whether it asks connection tracking.
  var isStateful: Bool { get }

  /// - Returns: Whether the packet matches, nil where that cannot be told, and what happens then, if anything does.
  func judge(_ packet: TrialPacket) -> (isMatch: Bool?, verdict: PacketFilter.Verdict?)

  /// The ports that a DNAT rule names, and the first of each range. Other rules have none.
  var translatedPorts: [UInt16] { get }

  /// Where a DNAT rule sends a packet that matches it; nil for other rules.
  func destination(of packet: TrialPacket) -> Endpoint?
}

/// All chains of the host, but those of Baton's gates.
package struct PacketFilter {
  /// A base chain that certainly drops a packet.
  package struct Obstacle: Hashable, Sendable {
    /// The family and name of its table, as nft(8) takes them.
    package let table: String
    package let chain: String
    /// Whether it belongs to iptables-legacy.
    package let isLegacy: Bool
    /// The names of all chains in the table, which show the tool that manages it.
    package let siblings: Set<String>
    package let gap: Gap
  }

  /// Where a rule would accept a dropped packet, while the rules that deny only some clients stay in force.
  package struct Gap: Hashable, Sendable {
    package let chain: String
    /// The index of the rule that it must precede, from 0; nil for the end of the chain.
    package let index: Int?
    /// Whether such a rule precedes it in that chain.
    let followsDenial: Bool
  }

  enum Verdict: Equatable {
    case accept
    case drop
    /// Back to the chain that jumped here, or to the chain's policy.
    case leave
    case jump(String, returns: Bool)
    /// The packet may go on as another one, for example after NAT, so later rules prove nothing.
    case change
  }

  struct Table: Hashable {
    /// `NFPROTO_…`
    let family: UInt8
    let name: String
    var isLegacy: Bool = false

    var title: String {
      switch Int(family) {
      case Int(NFPROTO_IPV4): "ip \(name)"
      case Int(NFPROTO_IPV6): "ip6 \(name)"
      default: "inet \(name)"
      }
    }
  }

  /// The name of a chain or set, which is unique within its table.
  struct Key: Hashable {
    let table: Table
    let name: String
  }

  struct Chain {
    let key: Key
    /// Where packets come in, `NF_INET_…`; nil for a chain that others jump to.
    let hook: UInt32?
    /// Whether what reaches its end is dropped.
    var drops: Bool = false
    var rules: [any PacketFilterRule] = []
    /// The name that users know, where the key has another.
    var title: String? = nil
  }

  /// What a chain may do to a packet.
  private enum Fate: Hashable {
    case accepted, dropped, through
    /// With the new destination, if DNAT to a known one is the change.
    case changed(Endpoint?)

    var isChange: Bool { if case .changed = self { true } else { false } }
  }

  let baseChains: [Chain]
  let chains: [Key: Chain]

  /// Reads them in the network namespace of the calling thread.
  package init() throws(LeaseGateError) {
    let all: [Chain] = try NftablesListing().chains() + LegacyTables.chains()
    baseChains = all.filter { $0.hook != nil }
    chains = Dictionary(all.map { ($0.key, $0) }) { first, _ in first }
  }

  /// Whether any rule asks connection tracking.
  package var isStateful: Bool { chains.values.contains { $0.rules.contains { $0.isStateful } } }

  /// The chain that drops a packet; nil when it may pass, as far as can be told.
  package func obstacle(to packet: TrialPacket) -> Obstacle? {
    var known: [Key: Set<Fate>] = [:]
    for hook in packet.hooks {
      let passed: [Chain] = entryChains(of: packet, at: hook)
      let ends: [Set<Fate>] = passed.map { fates(of: packet, in: $0.key, &known) }
      if ends.contains(where: { $0.contains(where: \.isChange) }) { return nil }
      for (chain, end) in zip(passed, ends) where end.isSubset(of: chain.drops ? [.dropped, .through] : [.dropped]) {
        let table: Table = chain.key.table
        let siblings = Set<String>(chains.keys.filter { $0.table == table }.map(\.name))
        return Obstacle(
          table: table.title,
          chain: chain.key.name,
          isLegacy: table.isLegacy,
          siblings: siblings,
          gap: gap(for: packet, in: chain, &known)
        )
      }
    }
    return nil
  }

  /// Where DNAT sends an arriving packet unless it is dropped; nil if it may also go elsewhere.
  func certainDestination(of packet: TrialPacket) -> Endpoint? {
    var known: [Key: Set<Fate>] = [:]
    let ends: [Set<Fate>] = entryChains(of: packet, at: UInt32(NF_INET_PRE_ROUTING.rawValue)).map {
      fates(of: packet, in: $0.key, &known).subtracting([.dropped])
    }
    let changes = Set<Fate>(ends.joined().filter(\.isChange))
    guard changes.count == 1, ends.contains(changes), case .changed(let destination)? = changes.first else {
      return nil
    }
    return destination
  }

  /// The base chains that see a packet at a hook.
  func entryChains(of packet: TrialPacket, at hook: UInt32) -> [Chain] {
    let families: [UInt8] = [UInt8(NFPROTO_INET), packet.protocolFamily]
    return baseChains.filter { $0.hook == hook && families.contains($0.key.table.family) }
  }

  /// Finds the rule that the packet certainly does not get past. The gap lies in a chain that this rule jumps to only if
  /// that has denials of its own, since denials elsewhere may share a chain that merely logs and drops.
  private func gap(for packet: TrialPacket, in chain: Chain, _ known: inout [Key: Set<Fate>]) -> Gap {
    let name: String = chain.title ?? chain.key.name
    var followsDenial: Bool = false
    for (index, rule) in chain.rules.enumerated() {
      let (isMatch, verdict) = rule.judge(packet)
      guard isMatch != false, let verdict else { continue }
      var isLast: Bool = isMatch == true
      var mayDrop: Bool = verdict == .drop
      if case .jump(let target, let returns) = verdict, let inner = chains[Key(table: chain.key.table, name: target)] {
        let ends: Set<Fate> = fates(of: packet, in: inner.key, &known)
        mayDrop = ends.contains(.dropped)
        if returns, ends.contains(.through) { isLast = false }
        if isLast {
          let deeper: Gap = gap(for: packet, in: inner, &known)
          if deeper.followsDenial { return deeper }
        }
      }
      if isLast { return Gap(chain: name, index: index, followsDenial: followsDenial) }
      if mayDrop { followsDenial = true }
    }
    return Gap(chain: name, index: nil, followsDenial: followsDenial)
  }

  /// Follows a packet through a chain and those that it jumps to, each of them once. The kernel refuses loops.
  private func fates(of packet: TrialPacket, in key: Key, _ known: inout [Key: Set<Fate>]) -> Set<Fate> {
    if let fates = known[key] { return fates }
    guard let chain = chains[key] else { return [.changed(nil)] }
    var all: Set<Fate> = []
    var reachesEnd: Bool = true
    for rule in chain.rules where reachesEnd {
      let (isMatch, verdict) = rule.judge(packet)
      guard isMatch != false, let verdict else { continue }
      var goesOn: Bool = isMatch == nil
      switch verdict {
      case .accept: all.insert(.accepted)
      case .drop: all.insert(.dropped)
      case .leave: all.insert(.through)
      case .change: all.insert(.changed(rule.destination(of: packet)))
      case .jump(let name, let returns):
        var inner: Set<Fate> = fates(of: packet, in: Key(table: key.table, name: name), &known)
        if returns, inner.remove(.through) != nil { goesOn = true }
        all.formUnion(inner)
      }
      reachesEnd = goesOn
    }
    if reachesEnd { all.insert(.through) }
    known[key] = all
    return all
  }
}

extension [Bool?] {
  /// Whether all are true; nil if that depends on an unknown one.
  var allHold: Bool? { contains(false) ? false : contains(nil) ? nil : true }
}
