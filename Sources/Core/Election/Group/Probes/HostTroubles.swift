// A full disk or a missing router is a reason to prefer another host, and no reason to leave the VIPs to nobody.
// Docs/Design/Election.md#all-nodes-unhealthy

import Base
import Health

/// Finds the failures that bar this node only while another one can serve, and those that count although they are shared.
struct HostTroubles: Hashable, Codable, Sendable {
  /// The probes whose failure is only a trouble of this host, in the order of the configuration.
  private(set) var names: [String] = []
  /// The shared probes that are refused here, while the service still answers on another node.
  private(set) var crashes: [String] = []
  /// Each peer's last verdict, by probe. It is `unknown` if the peer has stopped in order since.
  private var lastHeard: [String: [WireID: ProbeVerdict]] = [:]
  /// When a failure that did not count turned into one that does.
  private var worseSince: [String: Instant] = [:]

  mutating func review(
    _ health: GroupHealth,
    shared: [String],
    _ table: VerdictTable,
    peers: [Int],
    _ context: Context
  ) {
    let former: HostTroubles = exchange(&self, with: HostTroubles())
    for (index, probe) in health.probes.enumerated() where probe.specification.canBeShared {
      let specification: ProbeSpecification = probe.specification
      let name: String = specification.name
      guard specification.checksNetwork || specification.checksDisk || shared.contains(name) else { continue }
      let others: [ProbeVerdict?] = peers.map { node in
        let verdict: ProbeVerdict = table.verdict(of: index, on: context.ids[node])
        if context.peers[node].death == .shutdownNotice { return .unknown }
        return verdict == .unknown ? former.lastHeard[name]?[context.ids[node]] : verdict
      }
      for (node, verdict) in zip(peers, others) { lastHeard[name, default: [:]][context.ids[node]] = verdict }
      guard probe.state == .failing else { continue }
      let since: Instant = former.worseSince[name] ?? context.now
      if specification.checksNetwork {
        // A peer that passed, or was never heard, may be serving while this node is cut off.
        if others.allSatisfy({ $0 != nil && $0 != .passed }) { names.append(name) }
      } else if case .lacksSpace? = probe.judgement.lastFailure {
        names.append(name)
      } else if former.names.contains(name) {
        // One slow attempt must not weigh more than on a disk that has room.
        worseSince[name] = since
        if context.now - since < specification.interval * (specification.fall - 1) { names.append(name) }
      } else if probe.judgement.verdict == .refused, others.contains(where: { $0?.isAnswer == true }) {
        worseSince[name] = since
        if context.now - since >= specification.debounce { crashes.append(name) }
      }
    }
  }
}

extension ProbeVerdict {
  /// Whether the probe fails although the service answers.
  var isAnswer: Bool { [.wrongStatus, .wrongBody, .malformed, .tls, .unexpected].contains(self) }
}
