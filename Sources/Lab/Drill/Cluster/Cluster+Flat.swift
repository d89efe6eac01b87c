// The drill's usual cluster: any product on one LAN, a web server on each host, and an observer that asks by ARP who has
// the VIP.

import Base
import Testbed

extension ClusterPlan: ClusterSetup {
  package func launch(_ agent: any FailoverAgent, on host: Host, in lab: Lab) throws(DrillError) -> ChildProcess {
    try hook?.install(on: host)
    return try agent.start(on: host, in: lab, plan: self)
  }
}

extension Cluster where Plan == ClusterPlan {
  /// Takes over a lab, and starts nothing in it.
  convenience init(in lab: Lab, plan: ClusterPlan, agent: any FailoverAgent) {
    self.init(of: lab.hosts, in: lab, plan: plan, agent: agent, product: agent.name)
  }

  /// Builds a lab, and starts the ARP observer, the servers and the daemons.
  ///
  /// - Parameters:
  ///   - size: The number of hosts, 2 or 3.
  ///   - number: Distinguishes labs that exist in one workspace at the same time.
  package convenience init(
    agent: any FailoverAgent,
    plan: ClusterPlan,
    paths: Int = 1,
    size: Int = 2,
    workspace: Workspace,
    number: Int = 0
  ) throws(DrillError) {
    self.init(in: try Lab(workspace: workspace, number: number, paths: paths, size: size), plan: plan, agent: agent)
    try setUp { () throws(DrillError) in
      watch = try ARPWatch(in: lab, oneByOne: plan.virtualMAC)
      if plan.virtualMAC { try lab.fixVirtualMAC() }
      if plan.hasIPv6 { try lab.enableIPv6() }
      if plan.hasRoute { try lab.moveClientAway() }
      try startServices([.web] + plan.servers, on: hosts)
      for host in hosts {
        try start(on: host)
        // Without preemption the first master stays, so the best host must come up first.
        if !plan.preempt && host == alpha { waitForFirst() }
      }
    }
  }

  /// Waits until alpha alone answers for the VIP and the daemons agree on that. Throws if they do not.
  package func settle() throws(DrillError) {
    var hasSettled: Bool = false
    let inTime: Bool = MonotonicClock.wait(atMost: plan.interval * 10 + .seconds(15)) {
      guard allDaemonsRun, isAnswered(by: [alpha], for: .milliseconds(100)) else { return !allDaemonsRun }
      hasSettled = isSettled
      return hasSettled
    }
    guard inTime, hasSettled else {
      throw failure("start", agent.name, allDaemonsRun ? "\(alpha.name) does not come to hold the address" : "it ended")
    }
    if plan.hook != nil {
      try require("the first hooks to have run") {
        StateHook.runs(on: alpha).last == "master" && StateHook.runs(on: beta).last == "backup"
      }
    }
    MonotonicClock.sleep(for: plan.interval + .milliseconds(300))
  }

  /// Returns the cluster once it has settled, and tears it down if it does not settle.
  func settled() throws(DrillError) -> Cluster {
    try setUp(settle)
    return self
  }

  /// Waits until alpha answers for the VIP. It is left to `settle` to report that it does not.
  func waitForFirst() {
    _ = MonotonicClock.wait(atMost: plan.interval * 10 + .seconds(5)) { isAnswered(by: [alpha]) || !allDaemonsRun }
  }

  /// Whether the daemons report alpha as master and the others as ready.
  package var isSettled: Bool { agent.hasSettled(master: alpha, backups: Array(hosts.dropFirst()), plan: plan) }

  var allDaemonsRun: Bool { orderedDaemons.allSatisfy(\.isRunning) }

  /// Whether exactly these hosts have answered ARP for the VIP throughout the last `span`.
  func isAnswered(by hosts: [Host], for span: Duration = .milliseconds(20)) -> Bool {
    watch?.answered(by: hosts, for: span) ?? false
  }

  /// How often Baton's agents have logged the loss of a lease.
  var lostLeases: Int { hosts.flatMap(loggedEvents).count(where: \.isLeaseLoss) }

  // MARK: - Expectations

  /// Waits for a state for some seconds, and adds to `problems` if it is not reached.
  @discardableResult
  package func expect(_ state: String, every pause: Duration = .milliseconds(5), _ isReached: () -> Bool) -> Bool {
    expect(state, within: plan.interval * 8 + .seconds(5), every: pause, isReached)
  }

  /// Expects exactly these hosts to answer for the VIP.
  @discardableResult
  package func expect(_ hosts: [Host]) -> Bool {
    expect("\(hosts.map(\.name).joined(separator: " and ")) to answer for the address") { isAnswered(by: hosts) }
  }

  /// Expects exactly one host to answer for the VIP, whichever it is.
  func expectOneHost() {
    expect("one host alone to answer for the address") {
      hosts.contains { isAnswered(by: [$0], for: .milliseconds(100)) }
    }
  }

  /// Expects the client to get answers, if it was started.
  func expectAnswers() {
    expect("the client to get answers") { prober?.isAnswered ?? true }
  }

  /// The error of a run in which the VIP did not move as expected.
  var failedMove: DrillError { failure("move", Lab.virtualAddress, problems.joined(separator: "\n")) }

  // MARK: - The client

  /// Starts the client, and waits until it gets answers.
  func startClient(awaitsLateHandshakes: Bool = false) throws(DrillError) {
    var plan = Prober.Plan()
    plan.awaitsLateHandshakes = awaitsLateHandshakes
    let prober = try Prober(in: lab.clientNamespace, plan: plan)
    self.prober = prober
    guard MonotonicClock.wait(atMost: .seconds(5), until: { prober.isAnswered }) else {
      throw DrillError("reach", "the service at \(Lab.virtualAddress)", "no answer")
    }
  }

  /// Stops the client and the ARP observer, and returns their logs.
  func finish() throws(DrillError) -> (client: ClientLog, answers: AnswerLog) {
    let client: ClientLog = try prober?.stop() ?? ClientLog([])
    return (client, try observer().stop())
  }

  /// The ARP observer. Throws for a cluster that was built without one.
  func observer() throws(DrillError) -> ARPWatch {
    guard let watch else { throw DrillError("find", "the ARP observer", "it was not started") }
    return watch
  }

  /// Measures how an action affects the client.
  ///
  /// - Parameter rest: How long the client keeps asking after the action.
  func measure(restingFor rest: Duration, _ action: () throws(DrillError) -> Void) throws(DrillError) -> Measurement {
    try startClient()
    MonotonicClock.sleep(for: .milliseconds(300))
    let begin = MonotonicClock.now
    try action()
    MonotonicClock.sleep(for: rest)
    let end = MonotonicClock.now
    let (client, answers) = try finish()
    let seen = answers.within(begin - answers.period..<end)
    var measurement = Measurement(client: client.within(begin..<end), answers: seen, partition: nil)
    measurement.problems = problems
    return measurement
  }
}
