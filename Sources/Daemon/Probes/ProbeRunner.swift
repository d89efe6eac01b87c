// Runs all probes of all groups, on a thread of its own, so that a slow or hostile service never delays a heartbeat.
//
// The runner only asks and reports; what the answers mean is judged elsewhere (Health). Everything below it lives on
// its one event loop and needs no locks.

import Base
import Etcd
import Health
import NIOCore
import NIOPosix
import System

/// Which probe of which group; stays the same when a reload moves either to another position.
package struct ProbeKey: Hashable, Sendable, CustomStringConvertible {
  package let group: String
  /// The probe's name, unique within the group.
  package let probe: String
  /// The node whose service is asked; nil for the one of this node.
  package let node: String?
  /// The server that is asked, of the virtual service with this name; nil for a probe of the group.
  package let server: Endpoint?

  package init(group: String, probe: String, node: String? = nil, server: Endpoint? = nil) {
    self.group = group
    self.probe = probe
    self.node = node
    self.server = server
  }

  /// `group/probe`, `group/probe on beta`, `group/service on 10.0.0.11:80`
  package var description: String {
    "\(group)/\(probe)" + ((node ?? server?.description).map { " on \($0)" } ?? "")
  }
}

/// The probes under way. `stop` must be called before the last reference goes.
package final class ProbeRunner: Sendable {
  package typealias Finished = (key: ProbeKey, result: ProbeResult)
  /// Takes the attempts that have finished by now, in order, on the runner's thread: it must not block, and hands them
  /// to its own thread.
  package typealias Report = @Sendable ([Finished]) -> Void

  private let group: MultiThreadedEventLoopGroup
  private let loop: any EventLoop
  private let probes: NIOLoopBoundBox<[ProbeKey: ScheduledProbe]>
  private let watching: WatchClients
  private let prober: NIOLoopBoundBox<ProberLink?>
  private let turns: NIOLoopBoundBox<ConcurrencyLimiter>
  private let luck: @Sendable () -> Double
  private let results: NIOLoopBoundBox<ResultBatch>

  /// Starts the thread, with nothing to probe yet. A thread inherits the scheduling policy of the one that makes it,
  /// so make the runner before the heartbeat thread gets a real-time one.
  ///
  /// - Parameters:
  ///   - watching: Makes the clients of probes that watch.
  ///   - prober: Starts the process that speaks with services; nil to do that in this one.
  ///   - luck: Gives chance from 0 to 1, so that probes started together spread out.
  ///   - report: Takes the results.
  package init(
    watching: @escaping WatchClients,
    prober start: (@Sendable () throws(Errno) -> StartedProber)? = nil,
    luck: @escaping @Sendable () -> Double = { Double.random(in: 0..<1) },
    report: @escaping Report
  ) {
    group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    loop = group.next()
    probes = .makeBoxSendingValue([:], eventLoop: loop)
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
    /// How many attempts wait for their turn.
    package let waiting: Int
    /// How many attempts had to wait so far.
    package let heldBack: Int
  }

  /// Asks how busy the runner is; the answer comes on the runner's thread. Not to be called after `stop`.
  package func load(_ completion: @escaping @Sendable (Load) -> Void) {
    loop.execute { [turns] in
      let turns = turns.value
      completion(Load(underWay: turns.underWay, waiting: turns.waiting, heldBack: turns.heldBack))
    }
  }

  /// Sets the running probes. A probe with unchanged request and schedule keeps its connection; a new or changed one
  /// runs at once; the rest stop, and report nothing once the runner's thread has applied the change. Must not be
  /// called after `stop`.
  ///
  /// - Parameter atOnce: How many attempts may be under way.
  package func update(_ specifications: [ProbeKey: ProbeSpecification], atOnce: Int = ProbeLoad.defaultAtOnce) {
    loop.execute { [self] in
      results.value.handOver()
      turns.value.setLimit(atOnce)
      var next: [ProbeKey: ScheduledProbe] = [:]
      for (key, specification) in specifications {
        if let running = probes.value[key], running.runs(specification) { next[key] = running }
      }
      for (key, old) in probes.value where next[key] == nil { old.stop() }
      for (key, specification) in specifications where next[key] == nil {
        // A fault of this host must not disqualify its successor, or empty a pool of real servers.
        let isOwn: Bool = key.node == nil && key.server == nil
        let probe = ScheduledProbe(specification, on: loop, turns: turns.value, luck: luck) {
          [loop, watching, prober] take in
          makeClient(
            for: specification,
            watching: watching,
            by: prober.value,
            failsWithoutProber: isOwn,
            on: loop,
            report: take
          )
        } report: { [results] result in
          results.value.add(result, of: key)
        }
        next[key] = probe
        probe.start()
      }
      probes.value = next
    }
  }

  /// Runs an unscheduled attempt of these probes, which counts like any other. Not to be called after `stop`.
  package func askAfresh(_ keys: [ProbeKey]) {
    loop.execute { [probes] in for key in keys { probes.value[key]?.askAfresh() } }
  }

  /// Has the prober speak with an arbiter for this node; with none when that is nil.
  package func arbitrate(_ arbiter: (identity: Claimant.Identity, etcd: EtcdSettings)?) {
    loop.execute { [prober] in prober.value?.arbitrate(arbiter) }
  }

  /// Has the arbiter know what this node wants.
  package func claim(_ claims: [LockRequest]) { loop.execute { [prober] in prober.value?.claim(claims) } }

  /// Says who hears of the arbiter, on the runner's thread.
  package func hearArbiter(
    news: @escaping @Sendable ([ArbiterNews]) -> Void,
    state: @escaping @Sendable (ArbiterState) -> Void
  ) {
    loop.execute { [prober] in
      prober.value?.onNews = news
      prober.value?.onState = state
    }
  }

  /// Hands over what each probe found of late, on the runner's thread.
  package func histories(_ completion: @escaping @Sendable ([ProbeKey: ProbeHistory]) -> Void) {
    loop.execute { [self] in completion(probes.value.mapValues(\.history)) }
  }

  /// Makes one attempt apart from the schedule, which counts for nothing; hands over its course on the runner's thread.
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
      prober.value?.stop()
      group.shutdownGracefully { _ in completion() }
    }
  }
}
