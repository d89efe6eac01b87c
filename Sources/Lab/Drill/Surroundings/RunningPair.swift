// The processes of a comparison's lab, and the faults that hit them.

import Base
import Glibc
import Settings
import Testbed

/// Services and agents in a surrounded lab.
final class RunningPair {
  let site: SurroundedLab
  /// The host that holds the VIPs before the incident, and the other one.
  let master: Host
  let standby: Host
  private let agent: any DefaultAgent
  private let incident: Incident
  private var services: [Service] = []
  /// The latest agent of each host.
  private var agents: [Host: ChildProcess] = [:]
  /// The drill's own child processes.
  private var children: [pid_t] = []
  private var agentsHavePrecedence = false

  init(_ site: SurroundedLab, _ agent: any DefaultAgent, _ incident: Incident) {
    self.site = site
    self.agent = agent
    self.incident = incident
    let first: Int = incident == .preemptiveReturn ? 1 : 0
    master = site.lab.hosts[first]
    standby = site.lab.hosts[1 - first]
  }

  /// Starts services and agents, and waits until the agents have settled.
  func start(fallbackService: [String]?) throws(DrillError) {
    for host in site.servers {
      services.append(try Service(on: host, workspace: site.lab.workspace, fallback: fallbackService))
    }
    try Service.waitUntilAllListen(services)
    children += services.compactMap(\.processes.first?.pid)
    for host in [master] + backups { try startAgent(on: host) }
    try settle()
  }

  func settle() throws(DrillError) {
    var plan = ClusterPlan(interval: ClusterSettings.defaultInterval)
    plan.groups = site.sides.count
    let hasSettled: Bool = MonotonicClock.wait(atMost: .seconds(60), every: .milliseconds(200)) {
      agent.hasSettled(master: master, backups: backups, plan: plan)
    }
    if !hasSettled { throw failure("\(master.name) does not become master") }
  }

  /// Gives the running processes the priority of the lab's hosts. Had they started with it, their start would have stalled
  /// the agents of other labs.
  func takePrecedence(withAgents: Bool) {
    agentsHavePrecedence = withAgents
    Self.givePrecedence(to: services.flatMap(\.processes) + (withAgents ? agents.values.flatMap(\.family) : []))
  }

  private static func givePrecedence(to processes: [ProcessIdentity]) {
    var parameters = sched_param()
    parameters.sched_priority = Precedence.hosts
    for process in processes {
      for thread in Files.names(in: "/proc/\(process.pid)/task").compactMap({ pid_t($0) }) {
        sched_setscheduler(thread, SCHED_RR, &parameters)
      }
    }
  }

  /// The processes that the incident hits, parents first. Finding them takes too long for the moment of the fault.
  var victims: [ProcessIdentity] {
    switch incident {
    case .killAgent: agents[master]?.processes(.agent) ?? []
    case .kill, .stall, .hang: agents[master]?.family ?? []
    case .pause: (agents[master]?.family ?? []) + services[master.number].processes
    case .standbyRestart: agents[standby]?.family ?? []
    case .stop, .preemptiveReturn, .serviceCrash, .cable, .powerOff, .blip, .heartbeatsBlocked, .partition: []
    }
  }

  /// Makes the incident happen, and returns when it is over.
  func inflict(on victims: [ProcessIdentity]) throws(DrillError) {
    switch incident {
    case .stop: agents[master]?.signal(SIGTERM)
    case .preemptiveReturn:
      try startAgent(on: standby)
      // It is about to serve, and would be the only agent that the clients of all labs outrank.
      MonotonicClock.sleep(for: .milliseconds(100))
      if agentsHavePrecedence { Self.givePrecedence(to: agents[standby]?.family ?? []) }
    case .standbyRestart:
      agents[standby]?.signal(SIGTERM)
      guard
        MonotonicClock.wait(
          atMost: .seconds(10),
          every: .milliseconds(50),
          until: { !victims.contains(where: \.isAlive) }
        )
      else { throw failure("the agent on \(standby.name) does not stop") }
      try startAgent(on: standby)
    case .killAgent, .kill:
      // No process may live long enough to clean up after another one.
      for process in victims { process.signal(SIGSTOP) }
      for process in victims.reversed() { process.signal(SIGKILL) }
    case .serviceCrash: services[master.number].crash()
    case .cable: try site.lab.inject(.cablePulled(master, path: 0))
    case .powerOff: try site.lab.inject(.powerOff(master))
    case .stall, .hang: try interrupt(victims, by: nil)
    case .pause, .blip: try interrupt(victims, by: .powerOff(master))
    case .heartbeatsBlocked: try interrupt(victims, by: .heartbeatsBlocked)
    case .partition: try interrupt(victims, by: .partition)
    }
  }

  /// An error with the ends of the agents' logs.
  func failure(_ cause: String) -> DrillError {
    let tails: [String] = site.lab.hosts.flatMap {
      ["--- \($0.name)"] + Files.tail(of: agent.logPath(on: $0), lines: 8)
    }
    return DrillError("drill", agent.name, ([cause] + tails).joined(separator: "\n"))
  }

  func saveLogs(as prefix: String) {
    for host in site.lab.hosts {
      let log: String = Files.text(of: agent.logPath(on: host)) ?? ""
      try? Files.write(log, to: "\(prefix).\(agent.name).\(host.name).log", appending: true)
    }
  }

  func tearDown() {
    // Agent and guardian restart each other, and can outlive the single round of kills that removes a namespace.
    for process in agents.values { process.end() }
    site.tearDown()
    for child in children { _ = MonotonicClock.wait(atMost: .seconds(1)) { waitpid(child, nil, WNOHANG) != 0 } }
  }

  private var backups: [Host] { incident == .preemptiveReturn ? [] : [standby] }

  private func startAgent(on host: Host) throws(DrillError) {
    Precedence.take(0)
    let process: ChildProcess = try agent.startWithDefaults(on: host, in: site, probes: incident == .serviceCrash)
    agents[host] = process
    children.append(process.pid)
  }

  private func interrupt(_ sleepers: [ProcessIdentity], by fault: Fault?) throws(DrillError) {
    if let fault { try site.lab.inject(fault) }
    for process in sleepers { process.signal(SIGSTOP) }
    MonotonicClock.sleep(for: incident.length)
    if fault != nil { try site.lab.heal() }
    for process in sleepers.reversed() { process.signal(SIGCONT) }
  }
}
