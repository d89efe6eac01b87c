// Connects the node to the prober process, which talks to etcd. Lock claims go to the prober, and the results come back
// as inputs. The prober does not need the cluster key, so etcd's bytes never reach a process that has it.

import Base
import ConfigFile
import Control
import Election
import Etcd
import Journal
import Probes
import Settings
import Synchronization

/// Relays messages between the node and its etcd arbiter. Any thread may use it.
final class ArbiterService: Sendable {
  private struct State {
    var claims: [LockRequest] = []
    var probes: ProbeRunner?
    var incarnation: UInt64 = 0
    var predecessor: UInt64?
    var settings: (identity: Claimant.Identity, etcd: EtcdSettings)?
    var arbiter: ArbiterState?
  }

  private let state = Mutex(State())
  private let note: @Sendable (HostEvent) -> Void
  private let warn: @Sendable (String) -> Void

  init(note: @escaping @Sendable (HostEvent) -> Void, warn: @escaping @Sendable (String) -> Void) {
    (self.note, self.warn) = (note, warn)
  }

  /// The arbiter's last known state; nil if there is no arbiter, or before its first report.
  var current: ArbiterState? { state.withLock(\.arbiter) }

  /// Connects the probe runner, which talks to etcd.
  ///
  /// - Parameters:
  ///   - incarnation: The boot id of this agent.
  ///   - predecessor: The boot id of the previous agent, if one ran since the host booted.
  func connect(
    _ probes: ProbeRunner,
    _ configuration: NodeConfiguration,
    incarnation: UInt64,
    after predecessor: UInt64?,
    report: @escaping @Sendable ([ArbiterNews]) -> Void
  ) {
    probes.hearArbiter(news: report) { [self] arbiter in
      if let latency = arbiter.latency, latency != current?.latency { report([.latency(latency)]) }
      took(arbiter)
    }
    state.withLock { ($0.probes, $0.incarnation, $0.predecessor) = (probes, incarnation, predecessor) }
    configure(configuration)
  }

  /// Passes a newly applied configuration's etcd settings on to the prober.
  func configure(_ configuration: NodeConfiguration) {
    state.withLock { state in
      let settings = configuration.settings
      guard let probes = state.probes else { return }
      guard let etcd = configuration.etcd?.ordered(for: settings), settings.arbiter != nil else {
        (state.settings, state.arbiter) = (nil, nil)
        return probes.arbitrate(nil)
      }
      let identity = settings.claimant(incarnation: state.incarnation, after: state.predecessor, span: etcd.span)
      if let known = state.settings, known.identity == identity, known.etcd == etcd { return }
      state.settings = (identity, etcd)
      probes.arbitrate((identity, etcd))
      probes.claim(state.claims)
    }
  }

  /// Sends the prober the etcd locks that the node wants to hold.
  func claim(_ claims: [LockRequest]) {
    state.withLock { state in
      state.claims = claims
      state.probes?.claim(claims)
    }
  }

  private func took(_ new: ArbiterState) {
    let former = state.withLock { state in
      defer { state.arbiter = new }
      return state.arbiter
    }
    if (former?.fault == nil) != (new.fault == nil) { note(.arbiter(new)) }
    if let warning: String = new.warning, warning != former?.warning { warn("the arbiter's \(warning)") }
    if former?.strayEndpoints != new.strayEndpoints { note(.strayEndpoints(new.strayEndpoints)) }
  }
}

extension EtcdSettings {
  /// Returns these settings with the etcd endpoints in the order to try them. A member on this host comes first, since
  /// it is up whenever this node is. A member on a peer's host comes last, since it fails with that peer.
  fileprivate func ordered(for settings: ClusterSettings) -> EtcdSettings {
    let own = settings.node.addresses
    let others = settings.peers.flatMap { settings.nodes[$0].addresses }
    var ordered = self
    let isOwn = { (endpoint: Endpoint) in endpoint.address.isLoopback || own.contains(endpoint.address) }
    let isOthers = { (endpoint: Endpoint) in others.contains(endpoint.address) }
    ordered.endpoints =
      endpoints.filter(isOwn) + endpoints.filter { !isOwn($0) && !isOthers($0) } + endpoints.filter(isOthers)
    return ordered
  }
}
