// Runs the probes of all groups on a dedicated thread, so that a slow or hostile service never delays a heartbeat.
//
// The runner only makes attempts and reports results; the Health module turns them into verdicts. All objects that the
// runner owns are confined to its event loop and need no locks.

import Base
import Etcd
import Health
import NIOCore
import NIOPosix
import System

/// Identifies a running probe by names, which stay the same when a reload reorders groups or probes.
package struct ProbeKey: Hashable, Sendable, CustomStringConvertible {
  package let group: String
  /// The probe's name, unique within the group.
  package let probe: String
  /// The peer whose service is probed, or nil for the local service.
  package let node: String?
  /// The real server that is probed, in which case `probe` names its virtual service. Nil for a probe of the group.
  package let server: Endpoint?

  package init(group: String, probe: String, node: String? = nil, server: Endpoint? = nil) {
    self.group = group
    self.probe = probe
    self.node = node
    self.server = server
  }

  /// Whether it probes this node's own service.
  var isLocal: Bool { node == nil && server == nil }

  /// For example `group/probe`, `group/probe on beta` or `group/service on 10.0.0.11:80`.
  package var description: String {
    "\(group)/\(probe)" + ((node ?? server?.description).map { " on \($0)" } ?? "")
  }
}

/// Runs all probes on its own thread. `stop` must be called before the last reference is released.
package final class ProbeRunner: Sendable {
  package typealias Finished = (key: ProbeKey, result: ProbeResult)
  /// Receives a batch of finished attempts, in order. It is called on the runner's thread and must not block.
  package typealias Report = @Sendable ([Finished]) -> Void

  private let group: MultiThreadedEventLoopGroup
  private let loop: any EventLoop
  private let probes: NIOLoopBoundBox<[ProbeIdentity: ScheduledProbe]>
  private let probesByKey: NIOLoopBoundBox<[ProbeKey: ScheduledProbe]>
  private let services: NIOLoopBoundBox<[Endpoint?: ServiceObserver]>
  private let watching: WatchClients
  private let prober: NIOLoopBoundBox<ProberLink?>
  private let turns: NIOLoopBoundBox<ConcurrencyLimiter>
  private let luck: @Sendable () -> Double
  private let results: NIOLoopBoundBox<ResultBatch>

  /// Starts the thread, with no probes yet. A thread inherits its creator's scheduling policy, so create the runner
  /// before the heartbeat thread switches to a real-time policy.
  ///
  /// - Parameters:
  ///   - watching: Creates the clients of probes that watch the host.
  ///   - prober: Starts the prober process, or nil to contact services from this process.
  ///   - luck: Returns a random number from 0 to 1, so that probes started together spread out.
  ///   - report: Receives the results.
  package init(
    watching: @escaping WatchClients,
    prober start: (@Sendable () throws(Errno) -> StartedProber)? = nil,
    luck: @escaping @Sendable () -> Double = { Double.random(in: 0..<1) },
    report: @escaping Report
  ) {
    group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    loop = group.next()
    probes = .makeBoxSendingValue([:], eventLoop: loop)
    probesByKey = .makeBoxSendingValue([:], eventLoop: loop)
    services = .makeBoxSendingValue([:], eventLoop: loop)
    self.watching = watching
    prober = .makeBoxSendingValue(nil, eventLoop: loop)
    turns = .makeBoxSendingValue(ConcurrencyLimiter(limit: ProbeLoad.defaultAtOnce), eventLoop: loop)
    self.luck = luck
    let batch = ResultBatch(on: loop) { [probes] finished in
      // If a probe could not run, have all probes release the resources that they hold between attempts.
      if finished.contains(where: { $0.result.shortage != nil }) { for probe in probes.value.values { probe.yield() } }
      report(finished)
    }
    results = .makeBoxSendingValue(batch, eventLoop: loop)
    if let start { loop.execute { [prober, loop] in prober.value = ProberLink(on: loop, start: start) } }
  }

  /// How busy the runner is.
  package struct Load: Hashable, Sendable {
    /// How many attempts are under way.
    package let underWay: Int
    /// The number of attempts queued behind the concurrency limit.
    package let waiting: Int
    /// The total number of attempts that have had to be queued.
    package let heldBack: Int
  }

  /// Passes the counts of running and queued attempts to `completion`, on the runner's thread. Do not call after
  /// `stop`.
  package func load(_ completion: @escaping @Sendable (Load) -> Void) {
    loop.execute { [turns] in
      let turns = turns.value
      completion(Load(underWay: turns.underWay, waiting: turns.waiting, heldBack: turns.heldBack))
    }
  }

  /// Sets the running probes, of which identical ones share their attempts. A probe with unchanged request and schedule
  /// keeps its connection; a new or changed one runs at once; the rest stop, and report nothing once the runner's thread
  /// has applied the change. Must not be called after `stop`.
  ///
  /// - Parameters:
  ///   - vips: Each group's VIPs, on which a full service must have clients.
  ///   - strictGroups: The groups whose own probes fail if there is no prober for long. All others keep their verdicts.
  ///   - atOnce: How many attempts may be under way.
  package func update(
    _ specifications: [ProbeKey: ProbeSpecification],
    vips: [String: Set<IPAddress>] = [:],
    strictGroups: Set<String> = [],
    atOnce: Int = ProbeLoad.defaultAtOnce
  ) {
    loop.execute { [self] in
      results.value.handOver()
      turns.value.setLimit(atOnce)
      var wanted: [ProbeIdentity: (specification: ProbeSpecification, keys: [ProbeKey])] = [:]
      for (key, specification) in specifications {
        wanted[ProbeIdentity(specification, isLocal: key.isLocal), default: (specification, [])].keys.append(key)
      }
      for (identity, old) in probes.value where wanted[identity] == nil { old.stop() }
      let former: [ProbeIdentity: ScheduledProbe] = exchange(&probes.value, with: [:])
      probesByKey.value = [:]
      var added: [ScheduledProbe] = []
      for (identity, (specification, keys)) in wanted {
        let probe: ScheduledProbe = former[identity] ?? makeProbe(specification, for: keys, renewal: identity.renewal)
        if former[identity] == nil { added.append(probe) } else { probe.serve(keys) }
        probes.value[identity] = probe
        for key in keys {
          probesByKey.value[key] = probe
          probe.subscribers[key]?.isStrict = key.isLocal && strictGroups.contains(key.group)
        }
      }
      watchFullness(specifications, vips: vips)
      for probe in added { probe.start() }
    }
  }

  private func makeProbe(_ specification: ProbeSpecification, for keys: [ProbeKey], renewal: Duration?)
    -> ScheduledProbe
  {
    ScheduledProbe(specification, for: keys, on: loop, turns: turns.value, luck: luck) { take in
      makeClient(for: specification, watching: watching, by: prober.value, renewal: renewal, on: loop, report: take)
    } report: { [results] key, result in
      results.value.add(result, of: key)
    }
  }

  /// Gives a `FullnessWatch` to each probe that can find this node's service full, and keeps those that still fit.
  private func watchFullness(_ specifications: [ProbeKey: ProbeSpecification], vips: [String: Set<IPAddress>]) {
    var used: [Endpoint?: ServiceObserver] = [:]
    for (key, specification) in specifications where key.isLocal && specification.kind.canFindFull {
      guard let probe = probesByKey.value[key], let subscriber = probe.subscribers[key], let addresses = vips[key.group]
      else { continue }
      let endpoint: Endpoint? = specification.kind.fullnessEndpoint
      let service = used[endpoint] ?? services.value[endpoint] ?? ServiceObserver(of: endpoint, on: loop)
      used[endpoint] = service
      guard subscriber.fullness?.fits(specification, vips: addresses) != true else { continue }
      probe.attach(FullnessWatch(specification, vips: addresses, service: service, on: loop), to: subscriber)
    }
    for (endpoint, service) in services.value where used[endpoint] == nil { service.stop() }
    services.value = used
  }

  /// Runs an unscheduled attempt of these probes, which counts like any other. Not to be called after `stop`.
  package func askAfresh(_ keys: [ProbeKey]) {
    loop.execute { [probesByKey] in for key in keys { probesByKey.value[key]?.askAfresh(for: key) } }
  }

  /// Tells the prober process which etcd arbiter to use for this node. Nil disconnects from the arbiter.
  package func arbitrate(_ arbiter: (identity: Claimant.Identity, etcd: EtcdSettings)?) {
    loop.execute { [prober] in prober.value?.arbitrate(arbiter) }
  }

  /// Passes this node's current lock requests to the etcd client in the prober process.
  package func claim(_ claims: [LockRequest]) { loop.execute { [prober] in prober.value?.claim(claims) } }

  /// Sets the callbacks for the etcd arbiter's votes and health. They are called on the runner's thread.
  package func hearArbiter(
    news: @escaping @Sendable ([ArbiterNews]) -> Void,
    state: @escaping @Sendable (ArbiterState) -> Void
  ) {
    loop.execute { [prober] in
      prober.value?.onNews = news
      prober.value?.onState = state
    }
  }

  /// Sets the callback that learns why no prober works, or with nil that one does. It is called on the runner's thread.
  package func hearProber(_ problem: @escaping @Sendable (String?) -> Void) {
    loop.execute { [prober] in prober.value?.onProblem = problem }
  }

  /// Passes each probe's recent results to `completion`, on the runner's thread.
  package func histories(_ completion: @escaping @Sendable ([ProbeKey: ProbeHistory]) -> Void) {
    loop.execute { [probes] in
      let subscribers: [ProbeSubscriber] = probes.value.values.flatMap { $0.subscribers.values }
      completion(Dictionary(uniqueKeysWithValues: subscribers.map { ($0.key, $0.history) }))
    }
  }

  /// Runs one trial attempt that affects no verdict, and passes its steps and outcome to `completion` on the runner's
  /// thread.
  package func attempt(
    _ specification: ProbeSpecification,
    _ completion: @escaping @Sendable (ProbeTrial) -> Void
  ) {
    loop.execute { [loop, watching, prober] in
      TrialProbe.run(specification, watching: watching, by: prober.value, on: loop, completion: completion)
    }
  }

  /// Ends all probes, closes their connections and then the thread. A result that is being reported meanwhile may
  /// still arrive; none does after `completion`, which is called on some other thread.
  package func stop(completion: @escaping @Sendable () -> Void = {}) {
    loop.execute { [self] in
      for probe in probes.value.values { probe.stop() }
      probes.value = [:]
      probesByKey.value = [:]
      for service in services.value.values { service.stop() }
      prober.value?.stop()
      group.shutdownGracefully { _ in completion() }
    }
  }
}
