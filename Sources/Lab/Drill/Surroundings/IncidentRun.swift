// One product in one lab through one incident. Several such runs go side by side, in step.

import Base
import Glibc
import Settings
import Synchronization
import Testbed

/// One run of a comparison.
struct IncidentRun: Sendable {
  let surroundings: Surroundings
  let incident: Incident
  let agent: any DefaultAgent
  /// The server to use where nginx is not installed; see `Service`.
  let fallbackService: [String]?
  /// Where to keep the agents' logs, as the start of a file name.
  let logPrefix: String?

  /// How long the clients wait for their last answer. TCP retransmits about 3.3 and 6.6 s after a fault.
  private static let patience = Duration.seconds(5)

  /// - Parameter number: The run's place in its batch.
  func run(as number: Int, in step: Lockstep, workspace: Workspace) throws(DrillError) -> ObserverLogs {
    var pair: RunningPair?
    defer {
      step.reach(.measured, as: number)
      if let logPrefix { pair?.saveLogs(as: logPrefix) }
      pair?.tearDown()
    }
    let running = RunningPair(try SurroundedLab(surroundings, workspace: workspace, number: number), agent, incident)
    pair = running
    try running.start(fallbackService: fallbackService)
    step.reach(.started, as: number)
    running.takePrecedence(withAgents: surroundings != .busy)
    try running.settle()
    return try observe(running, as: number, in: step)
  }

  private func observe(_ pair: RunningPair, as number: Int, in step: Lockstep) throws(DrillError) -> ObserverLogs {
    let site: SurroundedLab = pair.site
    var clients: [LastingClient] = []
    var probers: [Prober] = []
    defer {
      for client in clients { client.askLast(until: MonotonicClock.now) }
      for client in clients { client.finish() }
      for prober in probers { _ = try? prober.stop() }
    }
    for address in site.destinations {
      for pause in [nil, Duration.milliseconds(10)] {
        let port = UInt16(800 + clients.count)
        clients.append(try LastingClient(to: address, from: port, pause: pause, in: site.lab.clientNamespace))
      }
    }
    guard MonotonicClock.wait(atMost: .seconds(10), until: { clients.allSatisfy(\.isConnected) }) else {
      throw pair.failure("the clients get no answer before the fault")
    }
    let replicated: Instant = MonotonicClock.now + ConnectionTally.replicatedAge
    let victims: [ProcessIdentity] = pair.victims
    step.reach(.ready, as: number)

    Precedence.take(Precedence.hosts)
    defer { Precedence.take(0) }
    // The labs take turns, so that their failovers do not compete. The random part is the phase of the heartbeats.
    let turn: Duration = ClusterSettings.defaultInterval.scaled(by: Double(number) + .random(in: 0..<1))
    MonotonicClock.sleep(until: max(replicated, MonotonicClock.now) + turn)
    let watch = try ARPWatch(in: site.lab)
    defer { _ = try? watch.stop() }
    for address in site.destinations {
      var plan = Prober.Plan()
      plan.address = address
      plan.period = .milliseconds(4)
      probers.append(try Prober(in: site.lab.clientNamespace, plan: plan))
    }
    MonotonicClock.sleep(for: .milliseconds(200))

    let begin: Instant = MonotonicClock.now
    try pair.inflict(on: victims)
    MonotonicClock.sleep(until: begin + incident.observation)
    if incident.forcesTakeover { try awaitTakeover(in: pair, since: begin, watch) }
    for client in clients { client.askLast(until: MonotonicClock.now + Self.patience) }
    let lasting = clients.map { (name: $0.name, kind: $0.kind, exchanges: $0.finish()) }
    Precedence.take(0)
    var opened: [(name: String, log: ClientLog)] = []
    for (address, prober) in zip(site.destinations, probers) {
      opened.append(("a new client of \(address)", try prober.stop()))
    }
    let end: Instant = MonotonicClock.now
    return ObserverLogs(newConnections: opened, lasting: lasting, answers: try watch.stop(), window: begin..<end)
  }

  /// Without this check, a fault that had no effect would pass.
  private func awaitTakeover(in pair: RunningPair, since begin: Instant, _ watch: ARPWatch) throws(DrillError) {
    let bit: UInt8 = 1 << UInt8(pair.standby.number)
    let tookOver: Bool = MonotonicClock.wait(atMost: .seconds(10), every: .milliseconds(500)) {
      watch.log(since: begin).questions.contains { $0.answered & bit != 0 }
    }
    if !tookOver { throw pair.failure("\(pair.standby.name) did not take over") }
  }
}

/// Keeps the runs of a batch in the same phase. Building and removing namespaces takes CPU time and the kernel's lock on all
/// links, and would delay a failover in another lab.
final class Lockstep: Sendable {
  enum Phase: Comparable {
    case building, started, ready, measured
  }

  private let phases: Mutex<[Phase]>

  init(members: Int) { phases = Mutex(Array(repeating: .building, count: members)) }

  /// Waits until all members have come this far. A member that has failed skips to the last phase.
  func reach(_ phase: Phase, as member: Int) {
    phases.withLock { $0[member] = phase }
    while phases.withLock({ $0.contains { $0 < phase } }) { MonotonicClock.sleep(for: .milliseconds(20)) }
  }
}
