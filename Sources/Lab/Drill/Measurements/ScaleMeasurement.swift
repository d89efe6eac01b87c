// Measures clusters with many groups or addresses: the start, idle CPU use, a handover of all groups, a reload, a flush of
// the firewall, and a power failure of the master.

import Base
import Control
import Election
import Glibc
import Settings
import Testbed

package struct ScaleMeasurement: Sendable {
  /// The size of a configuration, and its budgets.
  package struct Load: Sendable {
    package var groups: Int
    /// How many addresses each group has.
    package var addresses = 1
    /// The budget from the start until all addresses are assigned.
    var start: Duration?
    /// From power-off to the last address on the other host, besides two heartbeat intervals and the kernel's own time.
    var powerOff: Duration?
    /// From the request to the last address on the other host.
    var handover: Duration?
    /// The master's budget of idle CPU use, in percent of a core.
    var processor: Double?
    /// Every heartbeat lists all groups, so thousands need a longer interval.
    var shortestInterval: Duration = .zero

    fileprivate var total: Int { groups * addresses }
    fileprivate var title: String {
      groups == 1 ? "\(addresses) addresses in a group" : "\(groups) groups"
    }

    package init(groups: Int, addresses: Int = 1) {
      self.groups = groups
      self.addresses = addresses
    }

    /// The default loads.
    package static let all: [Load] = {
      var thousand = Load(groups: 1_000)
      var thousands = Load(groups: 5_000)
      var addresses = Load(groups: 1, addresses: 10_000)
      thousand.start = .seconds(2)
      thousand.powerOff = .milliseconds(250)
      thousand.handover = .milliseconds(600)
      thousand.processor = 10
      thousands.start = .seconds(10)
      thousands.powerOff = .milliseconds(1_800)
      thousands.shortestInterval = .milliseconds(500)
      addresses.powerOff = .milliseconds(800)
      addresses.processor = 5
      return [thousand, thousands, addresses]
    }()
  }

  /// The build of Baton to measure.
  package let agent: Baton
  package var loads = Load.all
  /// The time between two heartbeats.
  package var interval = ClusterSettings.defaultInterval
  /// Whether a third host is a witness, and each group needs a majority.
  package var hasWitness = false
  /// The length of the idle period.
  package var duration: Duration = .seconds(60)

  package init(agent: Baton) { self.agent = agent }

  /// Measures each load in a fresh lab. A load that the pair cannot sustain is a miss, and does not stop the others.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var findings: [Finding] = []
    for load in loads {
      var plan = ClusterPlan(interval: max(interval, load.shortestInterval))
      narrate("scale: \(load.title), a heartbeat every \(plan.interval.readable), \(duration.readable) of rest")
      plan.groups = load.groups
      plan.addresses = load.addresses
      plan.probes = false
      plan.hasWitness = hasWitness
      let cluster = Cluster(in: try Lab(workspace: workspace, size: hasWitness ? 3 : 2), plan: plan, agent: agent)
      defer { cluster.tearDown() }
      let began = MonotonicClock.now
      try cluster.startDaemons()
      do throws(DrillError) {
        findings += try measure(load, cluster, startedAt: began)
      } catch {
        narrate("\(error)")
        let headline = String("\(error)".prefix { $0 != "\n" })
        findings.append(Finding(subject: load.title, measured: headline, budget: "comes to rest", passed: false))
      }
    }
    return findings
  }

  private func measure(_ load: Load, _ cluster: Cluster<ClusterPlan>, startedAt began: Instant) throws(DrillError)
    -> [Finding]
  {
    let alpha = cluster.alpha
    let beta = cluster.beta
    let start = try time(since: began, until: alpha, has: load, cluster)
    // Announcements go on for some seconds.
    MonotonicClock.sleep(for: .seconds(6))
    let started = leasesLost(in: cluster)
    var idle = 0.0
    let lost = try leasesLost(in: cluster) { () throws(DrillError) in idle = rest(try cluster.daemon(on: alpha)) }
    let asked = MonotonicClock.now
    // The request returns when all groups have moved.
    _ = try? agent.client(of: alpha).maintenance(on: true)
    let handover = try time(since: asked, until: beta, has: load, cluster)
    _ = try? agent.client(of: alpha).maintenance(on: false)
    try settle(load, cluster)
    let moved = leasesLost(in: cluster) - lost - started
    let flushed = try leasesLost(in: cluster) { () throws(DrillError) in
      for host in cluster.hosts { try Tool.run(["ip", "netns", "exec", host.namespace, "nft", "flush", "ruleset"]) }
      try settle(load, cluster)
    }
    var grown = load
    if load.groups > 1 { grown.groups += 1 } else { grown.addresses += 1 }
    let reloaded = try leasesLost(in: cluster) { () throws(DrillError) in try reload(to: grown, cluster) }
    let off = MonotonicClock.now
    try cluster.inject(.powerOff(alpha))
    let over = try time(since: off, until: beta, has: grown, cluster)
    let kernel: Duration = try timeOfKernel(for: load, in: cluster.lab)
    return [
      finding("start", load, start, budget: load.start),
      Finding(
        subject: "\(load.title): at rest",
        measured: "\(ResourceUse.hundredths(idle)) % of a core, \(lost) leases lost",
        budget: "none lost" + (load.processor.map { ", ≤ \($0) %" } ?? ""),
        passed: lost == 0 && idle <= load.processor ?? .infinity,
        figures: ["processorPercent": idle, "lostLeases": Double(lost)]
      ),
      finding("handover", load, handover, budget: load.handover),
      finding("start, there and back", load, lost: started + moved),
      finding("nft flush ruleset", load, lost: flushed),
      finding("reload", load, lost: reloaded),
      finding("power-off", load, over, budget: load.powerOff.map { $0 + cluster.plan.interval * 2 + kernel }),
      finding("the kernel alone", load, kernel, budget: nil),
    ]
  }

  private func finding(_ what: String, _ load: Load, lost: Int) -> Finding {
    Finding(
      subject: "\(load.title): \(what)",
      measured: "\(lost) leases lost",
      budget: "none lost",
      passed: lost == 0,
      figures: ["lostLeases": Double(lost)]
    )
  }

  private func finding(_ what: String, _ load: Load, _ span: Duration, budget: Duration?) -> Finding {
    Finding(
      subject: "\(load.title): \(what)",
      measured: span.readable,
      budget: budget.map { "≤ \($0.readable)" } ?? "",
      passed: budget.map { span <= $0 },
      figures: ["milliseconds": span.milliseconds]
    )
  }

  /// How much of a core the master's agent and guardian take together, in percent.
  private func rest(_ agent: ChildProcess) -> Double {
    let family = agent.family
    let time = { ResourceUse.processorTime(of: family) }
    let began = MonotonicClock.now
    let before = time()
    MonotonicClock.sleep(for: duration)
    return Double(time() &- before) / Double((MonotonicClock.now - began).nanoseconds) * 100
  }

  /// Gives one host after the other a file with one more address.
  private func reload(to load: Load, _ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    var plan = cluster.plan
    plan.groups = load.groups
    plan.addresses = load.addresses
    for (host, process) in zip(cluster.hosts, cluster.orderedDaemons) {
      try agent.configure(host, in: cluster.lab, plan: plan)
      kill(process.pid, SIGHUP)
      let isRead = MonotonicClock.wait(atMost: .seconds(60), every: .milliseconds(100)) {
        agent.loggedEvents(on: host).contains(where: \.isReload)
      }
      guard isRead else { throw DrillError("reload", host.name, "the new configuration did not come into force") }
    }
    try settle(load, cluster)
  }

  /// How long `ip` takes to add as many addresses, with nothing else to do: no agent can be faster.
  private func timeOfKernel(for load: Load, in lab: Lab) throws(DrillError) -> Duration {
    let path = lab.directory + "/addresses"
    let lines = (0..<load.total).map { "address add \(IPAddress(v4: 0xc612_0000 + UInt32($0)))/32 dev idle0\n" }
    try Files.write("link add idle0 up type bridge\n" + lines.joined(), to: path)
    let began = MonotonicClock.now
    try Tool.run(["ip", "-n", lab.networkSwitch.namespace, "-batch", path])
    return MonotonicClock.now - began
  }

  // MARK: Observing

  /// Waits until the preferred host has all addresses, and a moment more.
  private func settle(_ load: Load, _ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    MonotonicClock.sleep(for: .seconds(1))
    _ = try time(since: MonotonicClock.now, until: cluster.hosts[0], has: load, cluster)
    MonotonicClock.sleep(for: .seconds(2))
  }

  private func time(since began: Instant, until host: Host, has load: Load, _ cluster: Cluster<ClusterPlan>)
    throws(DrillError) -> Duration
  {
    let daemon: ChildProcess = try cluster.daemon(on: host)
    let isThere = MonotonicClock.wait(atMost: .seconds(60)) {
      // Listing thousands of addresses repeatedly would compete with the agents for a core and the kernel's address
      // lock.
      routes(of: daemon) >= load.total && addresses(on: host) >= load.total
    }
    guard isThere else {
      let tail = Files.tail(of: agent.logPath(on: host), lines: 10).joined(separator: "\n")
      throw DrillError("wait for", "\(load.total) addresses on \(host.name)", "\(addresses(on: host)) came\n\(tail)")
    }
    return MonotonicClock.now - began
  }

  /// How many IPv4 routes the host of a process has: one for each address, and a few more.
  private func routes(of process: ChildProcess) -> Int {
    let lines = (Files.text(of: "/proc/\(process.pid)/net/fib_triestat") ?? "").split(separator: "\n")
    return lines.filter { $0.contains("Leaves:") }.compactMap { Int($0.filter(\.isNumber)) }.max() ?? .max
  }

  /// How many virtual addresses the host's kernel has.
  private func addresses(on host: Host) -> Int {
    let listing = try? Tool.run(["ip", "-n", host.namespace, "-4", "-oneline", "address", "show", "dev", "eth0"])
    return max((listing ?? "").utf8.count { $0 == UInt8(ascii: "\n") } - 1, 0)
  }

  /// How often a host loses its lease while something is done.
  private func leasesLost(in cluster: Cluster<ClusterPlan>, _ deed: () throws(DrillError) -> Void) throws(DrillError)
    -> Int
  {
    let before = leasesLost(in: cluster)
    try deed()
    return leasesLost(in: cluster) - before
  }

  /// How often a host has lost its lease since the start.
  private func leasesLost(in cluster: Cluster<ClusterPlan>) -> Int {
    cluster.hosts.flatMap { agent.loggedEvents(on: $0) }.count { (event: LoggedEvent) -> Bool in
      // An event has its reason only in words.
      let reason: String = event["reason"] ?? event["cause"] ?? ""
      return event.isLeaseLoss || reason.contains("no majority")
        || event.transition?.from == .master && reason.contains(" late")
    }
  }
}
