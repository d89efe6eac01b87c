// What many groups and many addresses take: until all are up, while nothing happens, for a handover of all, and after the
// master's host has lost power.

import Control
import Election
import Vocabulary

/// Measures how a pair of hosts bears many groups.
package struct ScaleMeasurement: Sendable {
  /// What a pair has, and what it may take.
  package struct Load: Sendable {
    package var groups: Int
    /// How many addresses each group has.
    package var addresses = 1
    /// Until all addresses are there after the start.
    var start: Duration?
    /// From power-off to the last address on the other host, besides two heartbeat intervals.
    var powerOff: Duration?
    /// From the request to the last address on the other host.
    var handover: Duration?
    /// What the master may take of a core while nothing happens, in percent.
    var processor: Double?

    fileprivate var total: Int { groups * addresses }
    fileprivate var title: String {
      groups == 1 ? "\(addresses) addresses in a group" : "\(groups) groups"
    }

    package init(groups: Int, addresses: Int = 1) { (self.groups, self.addresses) = (groups, addresses) }

    /// What is measured unless somebody asks for something else.
    package static let all: [Load] = {
      var (thousand, thousands, addresses) = (
        Load(groups: 1_000), Load(groups: 5_000), Load(groups: 1, addresses: 10_000)
      )
      (thousand.start, thousand.powerOff) = (.seconds(1), .milliseconds(150))
      (thousand.handover, thousand.processor) = (.milliseconds(300), 3)
      (thousands.start, thousands.powerOff) = (.seconds(10), .milliseconds(1_800))
      (addresses.powerOff, addresses.processor) = (.milliseconds(800), 2)
      return [thousand, thousands, addresses]
    }()
  }

  /// The product.
  package let agent: Baton
  package var loads = Load.all
  /// The time between two heartbeats.
  package var interval = Settings.defaultInterval
  /// Whether a third host is a witness, and each group needs a majority.
  package var hasWitness = false
  /// How long nothing happens.
  package var duration: Duration = .seconds(60)

  package init(agent: Baton) { self.agent = agent }

  /// Measures each load in a fresh lab. One that the pair does not bear is a miss, and the others are measured all the same.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var findings: [Finding] = []
    for load in loads {
      narrate("scale: \(load.title), \(duration.readable) of rest")
      let lab = try Lab(workspace: workspace, size: hasWitness ? 3 : 2)
      defer { lab.tearDown() }
      do throws(DrillError) {
        findings += try measure(load, in: lab)
      } catch {
        narrate("\(error)")
        let headline = String("\(error)".prefix { $0 != "\n" })
        findings.append(Finding(subject: load.title, measured: headline, budget: "comes to rest", passed: false))
      }
    }
    return findings
  }

  private func measure(_ load: Load, in lab: Lab) throws(DrillError) -> [Finding] {
    let (alpha, beta) = (lab.hosts[0], lab.hosts[1])
    var plan = ClusterPlan(interval: interval)
    (plan.groups, plan.addresses, plan.probes) = (load.groups, load.addresses, false)
    plan.hasWitness = hasWitness
    let began = MonotonicClock.now
    var agents: [ChildProcess] = []
    defer { for agent in agents { agent.end() } }
    for host in lab.hosts { agents.append(try agent.start(on: host, in: lab, plan: plan)) }
    let start = try time(since: began, until: alpha, has: load)
    // Announcements go on for some seconds.
    MonotonicClock.sleep(for: .seconds(6))
    let lostLeases = { lab.hosts.reduce(0) { $0 + self.lostLeases(on: $1) } }
    let before = lostLeases()
    let idle = rest(agents[0])
    let lost = lostLeases() - before
    let handover = try handOver(from: alpha, to: beta, load)
    _ = try? agent.client(of: alpha).maintenance(on: false)
    _ = try time(since: MonotonicClock.now, until: alpha, has: load)
    MonotonicClock.sleep(for: .seconds(2))
    let off = MonotonicClock.now
    try lab.inject(.powerOff(alpha))
    let over = try time(since: off, until: beta, has: load)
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
      finding("power-off", load, over, budget: load.powerOff.map { $0 + interval * 2 }),
    ]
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
    let (began, before) = (MonotonicClock.now, time())
    MonotonicClock.sleep(for: duration)
    return Double(time() &- before) / Double((MonotonicClock.now - began).nanoseconds) * 100
  }

  /// Has a host give everything away, as before an upgrade.
  private func handOver(from alpha: Host, to beta: Host, _ load: Load) throws(DrillError) -> Duration {
    let began = MonotonicClock.now
    let client = agent.client(of: alpha)
    // It answers when no group is on its way any more.
    _ = try? client.maintenance(on: true)
    return try time(since: began, until: beta, has: load)
  }

  private func time(since began: Instant, until host: Host, has load: Load) throws(DrillError) -> Duration {
    let isThere = MonotonicClock.wait(atMost: .seconds(60)) { addresses(on: host) >= load.total }
    guard isThere else {
      let tail = Files.tail(of: agent.logPath(on: host), lines: 10).joined(separator: "\n")
      throw DrillError("wait for", "\(load.total) addresses on \(host.name)", "\(addresses(on: host)) came\n\(tail)")
    }
    return MonotonicClock.now - began
  }

  /// How many virtual addresses the host's kernel has.
  private func addresses(on host: Host) -> Int {
    let listing = try? Tool.run(["ip", "-n", host.namespace, "-4", "-oneline", "address", "show", "dev", "eth0"])
    return max((listing ?? "").utf8.count { $0 == UInt8(ascii: "\n") } - 1, 0)
  }

  private func lostLeases(on host: Host) -> Int {
    (Files.text(of: agent.logPath(on: host)) ?? "").split(separator: "\n").count {
      $0.contains("kind=lease") || $0.contains("no majority")
    }
  }
}
