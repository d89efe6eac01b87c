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
  /// Where to keep the agents' logs, as the start of a file name.
  let logPrefix: String?

  /// How long the clients wait for their last answer. TCP retransmits about 3.3 and 6.6 s after a fault.
  private static let patience = Duration.seconds(5)

  /// - Parameter number: The run's place in its batch.
  func run(as number: Int, in step: Lockstep, workspace: Workspace) throws(DrillError) -> ObserverLogs {
    var built: Cluster<DefaultSetup>?
    defer {
      step.reach(.measured, as: number)
      if let built, let logPrefix { saveLogs(of: built, as: logPrefix) }
      built?.tearDown()
    }
    let site = try SurroundedLab(surroundings, workspace: workspace, number: number)
    // In this order alpha is the master before the incident, and beta the standby.
    let hosts: [Host] = incident == .preemptiveReturn ? site.lab.hosts.reversed() : site.lab.hosts
    let plan = DefaultSetup(probes: incident == .serviceCrash)
    let cluster = Cluster(of: hosts, in: site, plan: plan, agent: agent, product: agent.name)
    built = cluster
    try cluster.startServices(on: site.servers)
    for host in hosts.prefix(incident == .preemptiveReturn ? 1 : 2) { try cluster.start(on: host) }
    try settle(cluster)
    step.reach(.started, as: number)
    let daemons: [ProcessIdentity] = surroundings == .busy ? [] : cluster.orderedDaemons.flatMap(\.family)
    Self.givePrecedence(to: cluster.allServices.flatMap(\.processes) + daemons)
    try settle(cluster)
    return try observe(cluster, as: number, in: step)
  }

  private func settle(_ cluster: Cluster<DefaultSetup>) throws(DrillError) {
    var plan = ClusterPlan(interval: ClusterSettings.defaultInterval)
    plan.groups = cluster.lab.sides.count
    let backups: [Host] = incident == .preemptiveReturn ? [] : [cluster.beta]
    try cluster.require("\(cluster.alpha.name) to become master") {
      agent.hasSettled(master: cluster.alpha, backups: backups, plan: plan)
    }
  }

  /// Gives running processes the real-time priority of the lab's hosts.
  private static func givePrecedence(to processes: [ProcessIdentity]) {
    var parameters = sched_param()
    parameters.sched_priority = Precedence.hosts
    for process in processes {
      for thread in Files.names(in: "/proc/\(process.pid)/task").compactMap({ pid_t($0) }) {
        sched_setscheduler(thread, SCHED_RR, &parameters)
      }
    }
  }

  /// The processes that the incident hits. Finding them takes too long for the moment of the fault.
  private func victims(in cluster: Cluster<DefaultSetup>) throws(DrillError) -> [ProcessIdentity] {
    guard let fault = incident.fault(on: cluster.alpha) else { return cluster.daemons[cluster.beta]?.family ?? [] }
    return try cluster.victims(of: fault)
  }

  /// Makes the incident happen, and returns when it is over.
  private func inflict(on victims: [ProcessIdentity], in cluster: Cluster<DefaultSetup>) throws(DrillError) {
    if let fault = incident.fault(on: cluster.alpha) {
      guard incident.length > .zero else { return try cluster.inject(fault, victims: victims) }
      return try cluster.inject(fault, victims: victims, for: incident.length)
    }
    let standby: Host = cluster.beta
    if incident == .standbyRestart {
      try cluster.inject(.stop(standby))
      let hasEnded: Bool = MonotonicClock.wait(atMost: .seconds(10), every: .milliseconds(50)) {
        !victims.contains(where: \.isAlive)
      }
      guard hasEnded else { throw cluster.failure("drill", agent.name, "the agent on \(standby.name) does not stop") }
    }
    try cluster.start(on: standby)
    guard incident == .preemptiveReturn else { return }
    // The new daemon is about to serve, and would be the only one with a lower priority than the clients.
    MonotonicClock.sleep(for: .milliseconds(100))
    if surroundings != .busy { Self.givePrecedence(to: try cluster.daemon(on: standby).family) }
  }

  private func saveLogs(of cluster: Cluster<DefaultSetup>, as prefix: String) {
    for host in cluster.hosts {
      try? Files.write(cluster.log(of: host), to: "\(prefix).\(agent.name).\(host.name).log", appending: true)
    }
  }

  private func observe(_ cluster: Cluster<DefaultSetup>, as number: Int, in step: Lockstep) throws(DrillError)
    -> ObserverLogs
  {
    let site: SurroundedLab = cluster.lab
    var clients: [ExchangeWatch] = []
    var probers: [Prober] = []
    defer {
      for client in clients { client.askLast(until: MonotonicClock.now) }
      for client in clients { client.finish() }
      for prober in probers { _ = try? prober.stop() }
    }
    for address in site.destinations {
      for pause in [nil, Duration.milliseconds(10)] {
        let port = UInt16(800 + clients.count)
        clients.append(try ExchangeWatch(to: address, from: port, pause: pause, in: site.lab.clientNamespace))
      }
    }
    guard MonotonicClock.wait(atMost: .seconds(10), until: { clients.allSatisfy(\.isConnected) }) else {
      throw cluster.failure("drill", agent.name, "the clients get no answer before the fault")
    }
    let replicated: Instant = MonotonicClock.now + ConnectionTally.replicatedAge
    let victims: [ProcessIdentity] = try victims(in: cluster)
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
    try inflict(on: victims, in: cluster)
    MonotonicClock.sleep(until: begin + incident.observation)
    if incident.forcesTakeover { try awaitTakeover(in: cluster, since: begin, watch) }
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
  private func awaitTakeover(in cluster: Cluster<DefaultSetup>, since begin: Instant, _ watch: ARPWatch)
    throws(DrillError)
  {
    let bit: UInt8 = 1 << UInt8(cluster.beta.number)
    let tookOver: Bool = MonotonicClock.wait(atMost: .seconds(10), every: .milliseconds(500)) {
      watch.log(since: begin).questions.contains { $0.answered & bit != 0 }
    }
    if !tookOver { throw cluster.failure("drill", agent.name, "\(cluster.beta.name) did not take over") }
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
