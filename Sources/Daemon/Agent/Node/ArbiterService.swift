// Between the node and the prober, which speaks with etcd: claims go there, and what comes of them comes back as
// inputs. That one does not need the key, and etcd's bytes never reach a process that has it.

import Base
import ConfigFile
import Control
import Election
import Etcd
import Journal
import Probes
import Settings
import Synchronization

/// Passes on what a node and its arbiter have to say to each other. Any thread may use it.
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

  /// How the arbiter does; nil where there is none, or before it was asked.
  var current: ArbiterState? { state.withLock(\.arbiter) }

  /// Connects the probe runner, which talks to etcd.
  ///
  /// - Parameters:
  ///   - incarnation: The boot id of this agent.
  ///   - predecessor: That of the last one since the host's boot.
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

  /// Takes a configuration that has come into force.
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

  /// Has the arbiter know what the node wants.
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
  /// The same with the members in the order in which this node asks them. One on its own host is there for as long as
  /// it is, and one on another node's host falls silent with that one, just when it is needed.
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
