// The one fixture of the drill and the tests: the processes on the hosts of a network, the faults that hit them, and
// waiting for the result. Extensions for each kind of `ClusterSetup` build a cluster and say when it has settled.

import Base
import Glibc
import Testbed

/// Hosts with daemons and servers, on a flat or routed network.
package final class Cluster<Plan: ClusterSetup> {
  package let lab: Plan.Net
  /// The hosts that may run a daemon, in the order of their priority.
  package let hosts: [Host]
  package let agent: Plan.Agent
  /// A change applies to the daemons that start afterwards.
  package var plan: Plan
  /// The daemon that was started last on each host.
  package private(set) var daemons: [Host: ChildProcess] = [:]
  /// The expectations that were not met; see `expect`.
  package private(set) var problems: [String] = []
  /// The observer that asks which hosts answer ARP for the VIP, if one was started.
  var watch: ARPWatch?
  /// The client that opens a connection every millisecond, if one was started.
  var prober: Prober?

  /// The product's name, for the headings of logs.
  private let product: String
  /// The key is the name of the host. A container has the name of its host, so its servers count as the host's.
  private var services: [String: [Server: Service]] = [:]
  private var programs: [Host: [ChildProcess]] = [:]
  private var frozen: [ProcessIdentity] = []
  private var hasNetworkFault: Bool = false

  /// The host that should hold the VIP at first.
  package var alpha: Host { hosts[0] }
  /// The host that should take over.
  package var beta: Host { hosts[1] }

  /// Takes over a network in which nothing runs yet.
  package init(of hosts: [Host], in lab: Plan.Net, plan: Plan, agent: Plan.Agent, product: String) {
    self.hosts = hosts
    self.lab = lab
    self.plan = plan
    self.agent = agent
    self.product = product
  }

  /// Ends all processes and observers, and removes the network.
  package func tearDown() {
    for program in programs.values.joined() { program.end() }
    for daemon in orderedDaemons { daemon.end() }
    for service in allServices { service.end() }
    _ = try? prober?.stop()
    _ = try? watch?.stop()
    lab.tearDown()
  }

  /// Runs steps of the set-up, and tears the cluster down if one fails.
  func setUp<Value>(_ steps: () throws(DrillError) -> Value) throws(DrillError) -> Value {
    do {
      return try steps()
    } catch {
      tearDown()
      throw error
    }
  }

  // MARK: - Processes

  /// The daemons in the order of their hosts.
  var orderedDaemons: [ChildProcess] { hosts.compactMap { daemons[$0] } }

  var allServices: [Service] { services.values.flatMap(\.values) }

  package func daemon(on host: Host) throws(DrillError) -> ChildProcess {
    guard let daemon = daemons[host] else {
      throw DrillError("find", "the daemon of \(host.name)", "it was not started")
    }
    return daemon
  }

  package func service(_ server: Server = .web, on host: Host) throws(DrillError) -> Service {
    guard let service = services[host.name]?[server] else {
      throw DrillError("find", "\(server.rawValue) on \(host.name)", "it was not started")
    }
    return service
  }

  /// Starts the daemon of a host, for the first time or again.
  ///
  /// - Parameter other: Another product or release to start instead of `agent`.
  package func start(on host: Host, as other: Plan.Agent? = nil) throws(DrillError) {
    daemons[host]?.reap()
    daemons[host] = try plan.launch(other ?? agent, on: host, in: lab)
  }

  package func startDaemons() throws(DrillError) {
    for host in hosts { try start(on: host) }
  }

  /// Sends SIGTERM to the daemon of a host, and waits for its end.
  package func stop(_ host: Host, within timeout: Duration = .seconds(10)) throws(DrillError) {
    try inject(.stop(host))
    guard try daemon(on: host).waitForEnd(atMost: timeout) else {
      throw failure("stop", "\(product) on \(host.name)", "it still runs after \(timeout.readable)")
    }
  }

  /// Starts servers on each of some hosts, and waits until all listen.
  package func startServices(_ servers: [Server] = [.web], on hosts: [Host]) throws(DrillError) {
    var started: [Service] = []
    for host in hosts {
      for server in servers {
        let service = try Service(server, on: host, workspace: lab.workspace)
        services[host.name, default: [:]][server] = service
        started.append(service)
      }
    }
    try Service.waitUntilAllListen(started)
  }

  /// Starts another program on a host.
  ///
  /// - Parameter log: The name of its log in the host's directory.
  package func startProgram(_ command: [String], on host: Host, log: String = "program.log") throws(DrillError)
    -> ChildProcess
  {
    let path: String = "\(host.directory)/\(log)"
    let program = try ChildProcess(command, in: host.namespace, logPath: path, workspace: lab.workspace)
    programs[host, default: []].append(program)
    return program
  }

  // MARK: - Faults

  /// Adds a fault to those that are in force.
  ///
  /// - Parameter known: The result of `victims(of:)`, for a caller that cannot afford a search of /proc at the moment of
  ///   the fault.
  package func inject(_ fault: Fault, victims known: [ProcessIdentity]? = nil) throws(DrillError) {
    switch fault {
    case .stop(let host): try daemon(on: host).signal(SIGTERM)
    case .kill(let host, let part):
      guard let known else { return try daemon(on: host).kill(part) }
      // All are stopped first, so that none cleans up after another.
      known.freeze()
      known.kill()
    case .freeze, .pause:
      let victims: [ProcessIdentity] = if let known { known } else { try self.victims(of: fault) }
      if case .pause(let host) = fault { try inject(.powerOff(host)) }
      victims.freeze()
      frozen += victims
    case .crash(let server, let host): try service(server, on: host).crash()
    case .failHealthCheck(let host): try service(on: host).failHealthCheck()
    case .powerOff, .partition, .cut, .heartbeatsBlocked, .oneWay, .loss, .pathCut, .cablePulled:
      hasNetworkFault = true
      try lab.inject(fault)
    }
  }

  /// Injects a fault, and heals it after some time.
  package func inject(_ fault: Fault, victims known: [ProcessIdentity]? = nil, for length: Duration) throws(DrillError)
  {
    try inject(fault, victims: known)
    MonotonicClock.sleep(for: length)
    try heal()
  }

  /// The processes that a fault would kill or freeze, parents first.
  package func victims(of fault: Fault) throws(DrillError) -> [ProcessIdentity] {
    switch fault {
    case .kill(let host, let part), .freeze(let host, let part): return try daemon(on: host).processes(part)
    case .pause(let host):
      let servers: [ProcessIdentity] = services[host.name, default: [:]].values.flatMap(\.processes)
      return try daemon(on: host).family + servers + programs[host, default: []].flatMap(\.family)
    default: return []
    }
  }

  /// Lets packets pass again, and continues frozen processes. A pulled cable stays pulled, and the dead stay dead.
  ///
  /// - Parameter parentsFirst: Whether a guardian wakes up before its agent, and so may find it hanging.
  package func heal(parentsFirst: Bool = false) throws(DrillError) {
    if hasNetworkFault { try lab.heal() }
    frozen.thaw(parentsFirst: parentsFirst)
    (hasNetworkFault, frozen) = (false, [])
  }

  // MARK: - Waiting

  /// Waits for a state, and throws with the ends of all logs if it is not reached.
  package func require(_ state: String, within timeout: Duration = Plan.polling.timeout, _ isReached: () -> Bool)
    throws(DrillError)
  {
    guard !MonotonicClock.wait(atMost: timeout, every: Plan.polling.pause, until: isReached) else { return }
    throw failure("wait for", state, "in vain for \(timeout.readable)")
  }

  /// Waits for a state, and adds to `problems` if it is not reached, so that the run can go on and be judged.
  @discardableResult
  package func expect(
    _ state: String,
    within timeout: Duration,
    every pause: Duration = .milliseconds(5),
    _ isReached: () -> Bool
  ) -> Bool {
    let started: Instant = MonotonicClock.now
    if MonotonicClock.wait(atMost: timeout, every: pause, until: isReached) { return true }
    problems.append("waited \((MonotonicClock.now - started).readable) in vain for \(state)")
    return false
  }

  // MARK: - Logs

  package func log(of host: Host) -> String { Files.text(of: host.daemonLog) ?? "" }

  /// The events in a host's log. Unlike the control socket, the log outlasts the agent.
  package func loggedEvents(of host: Host) -> [LoggedEvent] { LoggedEvent.all(in: log(of: host)) }

  /// The last lines of each daemon's log, under a heading.
  package func logTails(lines: Int = 15) -> [String] {
    hosts.map { heading(of: $0) + Files.tail(of: $0.daemonLog, lines: lines).joined(separator: "\n") } + lab.logTails
  }

  /// The sizes of the daemons' logs, in bytes.
  var logLengths: [Int] { hosts.map { log(of: $0).utf8.count } }

  /// The text that each daemon has logged since `logLengths` was taken, under a heading.
  func logs(since lengths: [Int]) -> [String] {
    zip(hosts, lengths).map { heading(of: $0) + String(decoding: log(of: $0).utf8.dropFirst($1), as: UTF8.self) }
  }

  /// An error whose cause is followed by the ends of all logs.
  func failure(_ operation: String, _ object: String, _ cause: String) -> DrillError {
    DrillError(operation, object, ([cause] + logTails()).joined(separator: "\n"))
  }

  private func heading(of host: Host) -> String { "--- \(product) on \(host.name)\n" }
}

extension Host {
  /// The file that receives the output of the host's failover daemon.
  var daemonLog: String { directory + "/agent.log" }
}
