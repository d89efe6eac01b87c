// The cluster of an upgrade, in which some hosts run one release and some another. It changes in steps. After each of them the
// first host must hold the address again, all others must stand ready, and every host must say who runs what.

import Base
import Control
import Glibc
import Testbed

/// Takes a cluster from one release to another and back.
final class UpgradeSteps {
  /// Something that was done to the cluster.
  struct Step {
    /// How long it took until the cluster had recovered.
    let span: Range<Instant>
    /// The expectations that were not met.
    let problems: [String]
    /// The versions that the hosts knew of afterwards.
    let versions: Set<String>
  }

  private let upgrade: Upgrade
  private let cluster: Cluster<ClusterPlan>
  /// The release of each host's agent.
  private var releases: [Release]
  private var steps: [Step] = []

  /// - Parameter cluster: Where the older release runs on all hosts.
  init(_ upgrade: Upgrade, on cluster: Cluster<ClusterPlan>) {
    self.upgrade = upgrade
    self.cluster = cluster
    releases = cluster.hosts.map { _ in upgrade.old }
  }

  /// Brings all hosts to the later release.
  func goForth() throws(DrillError) -> [Step] {
    if upgrade.manner == .newKey { try reload(cluster.alpha, adding: upgrade.newLine, isRefused: true) }
    try change(to: upgrade.new)
    if upgrade.manner == .newKey {
      for host in cluster.hosts { try reload(host, adding: upgrade.newLine) }
    }
    return takeSteps()
  }

  /// Brings them back to the older one, which must not find a key that it does not know.
  func goBack() throws(DrillError) -> [Step] {
    if upgrade.manner == .newKey {
      for host in cluster.hosts { try reload(host) }
    }
    try change(to: upgrade.old)
    return takeSteps()
  }

  private func takeSteps() -> [Step] {
    defer { steps = [] }
    return steps
  }

  private func change(to release: Release) throws(DrillError) {
    switch upgrade.manner {
    case .standbyFirst, .newKey: for host in cluster.hosts.reversed() { try restart(host, as: release) }
    case .masterFirst: for host in cluster.hosts { try restart(host, as: release) }
    case .guardianKilled: try replaceProgram(by: release, killing: [.guardian, .agent])
    case .agentKilled: try replaceProgram(by: release, killing: [.agent, .guardian])
    }
  }

  // MARK: - Steps

  /// Gives a host another release as a package does: first the file, then a restart, which hands over.
  private func restart(_ host: Host, as release: Release) throws(DrillError) {
    try install(release, on: host)
    try step("restarting \(host.name) with \(release.version)") { () throws(DrillError) in
      try cluster.stop(host)
      try cluster.start(on: host, as: release.agent)
      releases[host.number] = release
    }
  }

  /// Replaces the master's program while it runs, and kills its processes one after the other. In between, guardian and agent
  /// are of two releases.
  private func replaceProgram(by release: Release, killing parts: [ChildProcess.Part]) throws(DrillError) {
    let master = cluster.alpha
    let process: ChildProcess = try cluster.daemon(on: master)
    try install(release, on: master)
    for part in parts {
      try step("killing the \(part.rawValue) of \(master.name); the next one is \(release.version)") {
        let victims = process.processes(part)
        process.kill(part, known: victims)
        cluster.expect("another \(part.rawValue)") {
          let successors = process.processes(part)
          return !successors.isEmpty && !successors.contains(where: victims.contains)
        }
        guard part == .agent else { return }
        releases[master.number] = release
        cluster.expect("the new agent to know how the old one died") {
          let events = (try? release.agent.client(of: master).events()) ?? []
          return events.contains { event in victims.contains { event.agentDeath?.pid == Int($0.pid) } }
        }
      }
    }
  }

  /// Has a host read another configuration.
  ///
  /// - Parameters:
  ///   - line: A line to append to the configuration.
  ///   - isRefused: Whether the host does not know that line.
  private func reload(_ host: Host, adding line: String = "", isRefused: Bool = false) throws(DrillError) {
    let agent = releases[host.number].agent
    try step(line.isEmpty ? "reloading \(host.name) without the new key" : "reloading \(host.name) with \(line)") {
      () throws(DrillError) in
      let logged = cluster.logLengths
      try agent.configure(host, in: cluster.lab, plan: cluster.plan, adding: line)
      try cluster.daemon(on: host).signal(SIGHUP)
      cluster.expect("\(host.name) to \(isRefused ? "refuse" : "load") the file") {
        let log: String = cluster.logs(since: logged)[host.number]
        guard isRefused else { return LoggedEvent.all(in: log).contains(where: \.isReload) }
        // A refusal has no event.
        return log.contains(agent.configurationPath(on: host) + ":") && log.contains("reload refused")
      }
    }
  }

  private func install(_ release: Release, on host: Host) throws(DrillError) {
    // Copying at real-time priority would stall the other hosts, which share this machine's CPUs.
    Precedence.take(0)
    defer { Precedence.take(Precedence.hosts) }
    try release.agent.install(on: host)
  }

  // MARK: - Checks

  private func step(_ title: String, _ body: () throws(DrillError) -> Void) throws(DrillError) {
    upgrade.narrate(title)
    let begin = MonotonicClock.now
    let known = cluster.problems.count
    try body()
    cluster.expect("\(cluster.alpha.name) to hold the address and all others to stand ready", every: .milliseconds(20))
    {
      cluster.isAnswered(by: [cluster.alpha], for: .milliseconds(50)) && cluster.isSettled
    }
    cluster.expectAnswers()
    let end = MonotonicClock.now
    let versions = try expectVersions()
    steps.append(Step(span: begin..<end, problems: Array(cluster.problems[known...]), versions: versions))
  }

  /// Waits until each host knows the release of all, and says so in words where they differ.
  ///
  /// - Returns: The versions that the hosts know of.
  private func expectVersions() throws(DrillError) -> Set<String> {
    let expected = zip(cluster.hosts, releases).map { "\($0.name) \($1.version)" }
    var known: [[NodeReport]] = []
    cluster.expect("each host to know \(expected.joined(separator: ", "))", every: .milliseconds(20)) {
      known = cluster.hosts.map { (try? upgrade.new.agent.client(of: $0).status().nodes) ?? [] }
      return known.allSatisfy { $0.map { "\($0.name) \($0.version ?? "-")" } == expected }
    }
    let versions = Set(known.joined().compactMap(\.version))
    for host in cluster.hosts where versions.count > 1 {
      let lines = try upgrade.new.agent.status(on: host).split(separator: "\n")
      cluster.expect("`baton status` on \(host.name) to name both releases", within: .zero) {
        lines.contains { line in versions.allSatisfy(line.contains) }
      }
    }
    return versions
  }
}
