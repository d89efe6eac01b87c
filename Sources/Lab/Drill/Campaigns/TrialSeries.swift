// Breaks one cluster again and again, and expects it to recover each time. The daemons live on from run to run, as they do
// in a data centre; only a cluster that does not recover is replaced.

import Base
import Election
import Glibc
import Settings
import Testbed

/// The result of one run of a campaign, as the ARP observer saw it.
package struct Outcome: Sendable {
  package let trial: Trial
  /// The longest time in which no host answered.
  package var silence: Duration = .zero
  /// How long two hosts answered.
  package var twoHosts: Duration = .zero
  /// Questions with two answers, one of them too late to tell whether two hosts had the address at once.
  package var undecided = 0
  /// Empty if the run passed.
  package var failures: [String] = []
  /// The daemons' logs of a run that failed.
  package var logs: [String] = []
}

/// A pair that goes through runs one after another.
struct TrialSeries {
  private let campaign: Campaign
  private let workspace: Workspace
  private let number: Int
  private var cluster: Cluster<ClusterPlan>?
  /// The host that has the address.
  private var master = 0
  /// Whether the product has a guardian: then it must always come back.
  private var hasGuardian = false

  init(_ campaign: Campaign, workspace: Workspace, number: Int) {
    self.campaign = campaign
    self.workspace = workspace
    self.number = number
  }

  func tearDown() { cluster?.tearDown() }

  /// Does a run.
  ///
  /// - Throws: When no pair could be built: there is nothing to judge then.
  mutating func run(_ trial: Trial) throws(DrillError) -> Outcome {
    let cluster = try settledCluster()
    let (holder, other) = (cluster.hosts[master], cluster.hosts[1 - master])
    MonotonicClock.sleep(for: trial.rest)
    let begin = MonotonicClock.now
    let logged = cluster.logLengths
    var outcome = Outcome(trial: trial)
    do throws(DrillError) {
      switch trial.action {
      case .wake(let span):
        try cluster.inject(.freeze(holder))
        MonotonicClock.sleep(for: span)
        try cluster.heal(parentsFirst: true)
      case .kill(let part, let role, let occasion, let delay):
        let victim = role == .master ? holder : other
        try kill(part, on: victim, during: occasion, after: delay, cluster, holder: holder, other: other)
      case .split(let ways, let killed, let span):
        let hosts = [holder, other] + cluster.hosts.dropFirst(2)
        for way in ways { try cluster.inject(.oneWay(from: hosts[way.from], to: hosts[way.to])) }
        if let killed { try cluster.inject(.kill(hosts[killed])) }
        MonotonicClock.sleep(for: span)
        try cluster.heal()
      }
    } catch {
      outcome.failures.append(error.description)
    }
    // Until the detection time is over, the kernel may still answer for a dead agent.
    MonotonicClock.sleep(for: Timing(interval: campaign.interval).detectionTime() + campaign.takeover)
    let isWhole = bringBack(cluster)
    if !isWhole { outcome.failures.append("the pair did not come to rest: \(complaint(cluster))") }
    // The last questions may still be answered.
    MonotonicClock.sleep(for: ARPWatch.timeout)
    let answers = try cluster.observer().log(since: begin)
    outcome.silence = answers.longestSilence
    outcome.twoHosts = answers.twoHosts
    outcome.undecided = answers.undecided
    if outcome.twoHosts > .zero { outcome.failures.append("two hosts answered for \(outcome.twoHosts.readable)") }
    // The observer may overstate a silence by one of its periods, so that much is subtracted.
    if let longest = trial.longestOutage(interval: campaign.interval, takeover: campaign.takeover),
      outcome.silence - answers.period > longest
    {
      outcome.failures.append("nobody answered for \(outcome.silence.readable), allowed \(longest.readable)")
    }
    if !outcome.failures.isEmpty { outcome.logs = cluster.logs(since: logged) }
    if !isWhole {
      cluster.tearDown()
      self.cluster = nil
    }
    return outcome
  }

  // MARK: - What happens

  private func kill(
    _ part: ChildProcess.Part,
    on victim: Host,
    during occasion: Trial.Occasion,
    after delay: Duration,
    _ cluster: Cluster<ClusterPlan>,
    holder: Host,
    other: Host
  ) throws(DrillError) {
    let known = try cluster.daemon(on: victim).processes(part)
    guard !known.isEmpty else { throw DrillError("find", "\(part.rawValue) on \(victim.name)", "no such process") }
    var operatorAtWork: Worker?
    switch occasion {
    case .steady: break
    case .promotion: try cluster.inject(.kill(holder, .agent))
    case .handover:
      let product = cluster.agent
      // A killed agent does not answer the request, so only the VIP is judged.
      operatorAtWork = try Worker { () throws(DrillError) in try product.handOver(from: holder, to: other) }
    case .reload: try cluster.daemon(on: victim).signal(SIGHUP)
    case .stop: try cluster.inject(.stop(holder))
    case .restart:
      try cluster.stop(holder, within: campaign.interval * 4 + .seconds(5))
      try cluster.start(on: holder)
    }
    MonotonicClock.sleep(for: delay)
    // Processes that have started meanwhile are not in `known`.
    let isNew = victim == holder && (occasion == .restart || occasion == .promotion && part == .agent)
    try cluster.daemon(on: victim).kill(part, known: isNew ? nil : known)
    try? operatorAtWork?.join()
  }

  // MARK: - Before and after

  /// Returns the cluster of the previous run, or a new one if that did not recover.
  private mutating func settledCluster() throws(DrillError) -> Cluster<ClusterPlan> {
    if let cluster { return cluster }
    var plan = ClusterPlan(interval: campaign.interval)
    plan.fixTimeout()
    plan.probes = false
    plan.preempt = campaign.preempt
    plan.realtime = campaign.realtime
    plan.hasWitness = campaign.kind == .split
    let cluster = try Cluster(
      agent: campaign.agent,
      plan: plan,
      size: plan.hasWitness ? 3 : 2,
      workspace: workspace,
      number: number
    ).settled()
    hasGuardian = cluster.orderedDaemons.allSatisfy { !$0.processes(.guardian).isEmpty }
    self.cluster = cluster
    master = 0
    return cluster
  }

  /// Restarts the daemons that have ended, and waits for the cluster to settle.
  private mutating func bringBack(_ cluster: Cluster<ClusterPlan>) -> Bool {
    let (all, hosts) = (cluster.hosts, cluster.hosts.prefix(2))
    return MonotonicClock.wait(atMost: campaign.interval * 10 + .seconds(20), every: .milliseconds(20)) {
      // An orderly shutdown may take a while.
      for host in all where cluster.daemons[host]?.isRunning == false { try? cluster.start(on: host) }
      guard let holder = hosts.first(where: { cluster.isAnswered(by: [$0], for: .milliseconds(100)) }),
        cluster.agent.hasSettled(master: holder, backups: all.filter { $0 != holder }, plan: cluster.plan),
        isGuarded(cluster)
      else { return false }
      master = holder.number
      return true
    }
  }

  private func isGuarded(_ cluster: Cluster<ClusterPlan>) -> Bool {
    !hasGuardian || cluster.orderedDaemons.allSatisfy { !$0.processes(.guardian).isEmpty }
  }

  /// Says why the cluster has not settled.
  private func complaint(_ cluster: Cluster<ClusterPlan>) -> String {
    let span = Duration.milliseconds(100)
    if cluster.isAnswered(by: cluster.hosts, for: span) { return "both hosts answer" }
    if cluster.isAnswered(by: [], for: span) { return "nobody answers" }
    if !cluster.allDaemonsRun { return "an agent has ended" }
    return isGuarded(cluster) ? "the agents do not agree" : "a guardian did not come back"
  }
}
