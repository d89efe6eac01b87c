// A cluster for measuring probes: one host with servers and an agent that probes them. No failover happens here; only the
// agent's verdicts and their times count.

import Base
import Control
import Testbed

/// One agent and the servers that it asks.
struct ProbeTestbed {
  let cluster: Cluster<ClusterPlan>
  let verdicts: VerdictWatch
  private let agent: Baton

  /// The host with the servers.
  var host: Host { cluster.alpha }

  /// Builds a lab, starts the plan's servers on its first host and an agent beside them.
  ///
  /// - Parameters:
  /// - isPair: Whether the second host has an agent too, without any server, so that heartbeats have a receiver.
  ///   - prepare: Starts further servers, once the hosts exist.
  init(
    agent: Baton,
    plan: ClusterPlan,
    isPair: Bool = false,
    workspace: Workspace,
    prepare: (Lab) throws(DrillError) -> Void = { _ throws(DrillError) in }
  ) throws(DrillError) {
    let cluster = Cluster(in: try Lab(workspace: workspace), plan: plan, agent: agent)
    verdicts = try cluster.setUp { () throws(DrillError) in
      try cluster.startServices(plan.servers, on: [cluster.alpha])
      try prepare(cluster.lab)
      for host in cluster.hosts.prefix(isPair ? 2 : 1) { try cluster.start(on: host) }
      let client: ControlClient = agent.client(of: cluster.alpha)
      guard MonotonicClock.wait(atMost: .seconds(10), until: { (try? client.status()) != nil }) else {
        throw cluster.failure("start", agent.name, "it does not answer")
      }
      return try VerdictWatch(client)
    }
    self.cluster = cluster
    self.agent = agent
  }

  func tearDown() {
    cluster.tearDown()
    verdicts.end()
  }

  func service(_ server: Server) throws(DrillError) -> Service { try cluster.service(server, on: host) }

  /// Starts servers again that have ended.
  func restart(_ servers: some Collection<Server>) throws(DrillError) {
    for server in servers { try service(server).end() }
    // A killed server's children exit by themselves, and may hold its files until then.
    MonotonicClock.sleep(for: .milliseconds(500))
    try cluster.startServices(Array(servers), on: [host])
  }

  /// The agent's own process, without its guardian.
  var agentProcess: ProcessIdentity? { cluster.daemons[host]?.processes(.agent).first }

  /// The probes' reports by name; empty while the agent does not answer.
  var probes: [String: ProbeReport] {
    let groups = (try? agent.client(of: host).status())?.groups ?? []
    return Dictionary(groups.flatMap(\.probes).map { ($0.name, $0) }) { first, _ in first }
  }

  /// Waits until probes pass.
  ///
  /// - Throws: If they do not pass in time, since nothing can be measured then.
  func waitUntilHealthy(_ names: some Collection<String>) throws(DrillError) {
    var unhealthy: [String] = []
    let isHealthy = MonotonicClock.wait(atMost: .seconds(20), every: .milliseconds(50)) {
      let probes = self.probes
      unhealthy = names.filter { probes[$0]?.verdict != .passing }
      return unhealthy.isEmpty
    }
    guard isHealthy else {
      let words = probes
      let said = unhealthy.map { "\($0) (\(words[$0]?.lastOutcome?.rawValue ?? "not asked"))" }.joined(separator: ", ")
      throw cluster.failure("wait for", "the probes to pass", said)
    }
  }
}
