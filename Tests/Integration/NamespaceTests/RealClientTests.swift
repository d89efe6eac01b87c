// Real programs that wait for their server while its address moves. None has a timeout, so only a reset ends its wait.

import Base
import Drill
import Glibc
import Testbed
import Testing

@Suite("Real clients", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct RealClientTests {
  private static let address: String = Lab.virtualAddress
  private static let keptAlive: Int = 8

  @Test("curl, a Redis subscriber and wrk learn of a handover")
  func handover() throws {
    try downloadAndSubscribe(through: .handover)
  }

  @Test("curl, a Redis subscriber and wrk learn of a power-off")
  func powerOff() throws {
    try downloadAndSubscribe(through: .powerOff)
  }

  @Test("psql learns that its query is lost", arguments: [Scenario.handover, .powerOff])
  func query(scenario: Scenario) throws {
    try withCluster(serving: .postgres) { cluster in
      let psql: [String] = ["psql", "--no-psqlrc", "--host", Self.address, "--username", "postgres", "--command"]
      let client: ChildProcess = try start(psql + ["select pg_sleep(600)"], cluster)
      let sleepers: [String] = psql + ["select 'is waiting' from pg_stat_activity where wait_event = 'PgSleep'"]
      cluster.expect("the query to run", every: .milliseconds(100)) {
        (try? Tool.run(["ip", "netns", "exec", cluster.lab.clientNamespace] + sleepers))?.contains("is waiting")
          ?? false
      }
      try move(cluster, by: scenario)
      expectEnd(of: client, saying: "connection to server was lost")
    }
  }

  private func downloadAndSubscribe(through scenario: Scenario) throws {
    try withCluster(serving: .redis) { cluster in
      // At the rate of /slow/, one takes minutes, and the other long enough that wrk mostly waits.
      for host in cluster.hosts {
        try Files.write(String(repeating: "x", count: 1_000_000), to: host.directory + "/large")
        try Files.write(String(repeating: "x", count: 6_000), to: host.directory + "/small")
      }
      let (site, file): (String, String) = ("http://\(Self.address)/slow/", cluster.lab.directory + "/download")
      let curl: ChildProcess = try start(
        ["curl", "--disable", "--noproxy", "*", "--silent", "--show-error", "--no-buffer", "-o", file, site + "large"],
        cluster
      )
      let subscriber: ChildProcess = try start(["redis-cli", "-h", Self.address, "subscribe", "news"], cluster)
      let wrk: ChildProcess = try start(
        ["wrk", "--threads", "1", "--connections", "\(Self.keptAlive)", "--duration", "10m", site + "small"],
        cluster
      )
      cluster.expect("all clients to wait", every: .milliseconds(50)) {
        Files.bytes(of: file)?.isEmpty == false && output(of: subscriber).contains("news")
          && webConnections(on: cluster.alpha) == Self.keptAlive + 1
      }
      try move(cluster, by: scenario)
      expectEnd(of: curl, saying: "reset by peer")
      expectEnd(of: subscriber, saying: "reset by peer")
      cluster.expect("wrk to have all its connections again", every: .milliseconds(50)) {
        webConnections(on: cluster.beta) == Self.keptAlive
      }
      wrk.signal(SIGINT)
      expectEnd(of: wrk, saying: "Socket errors: connect 0")
    }
  }

  private func withCluster(serving server: Server, _ body: (Cluster<ClusterPlan>) throws -> Void) throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    var plan = ClusterPlan(interval: BatonTests.interval)
    plan.preempt = false
    plan.probes = false
    plan.servers = [server]
    let agent = try Baton(directory: BatonTests.programs)
    let cluster = try Cluster(agent: agent, plan: plan, workspace: workspace)
    defer { cluster.tearDown() }
    try cluster.settle()
    try body(cluster)
    #expect(cluster.problems == [], "\(cluster.logTails().joined(separator: "\n"))")
  }

  private func start(_ command: [String], _ cluster: Cluster<ClusterPlan>) throws -> ChildProcess {
    let lab: Lab = cluster.lab
    let log: String = "\(lab.directory)/\(command[0]).log"
    return try ChildProcess(
      ["env", "LC_ALL=C"] + command,
      in: lab.clientNamespace,
      logPath: log,
      workspace: lab.workspace
    )
  }

  private func move(_ cluster: Cluster<ClusterPlan>, by scenario: Scenario) throws {
    if scenario == .handover {
      try cluster.agent.handOver(from: cluster.alpha, to: cluster.beta)
    } else {
      MonotonicClock.sleep(for: ConnectionTally.replicatedAge)
      try cluster.inject(.powerOff(cluster.alpha))
    }
    cluster.expect([cluster.beta])
  }

  private func output(of client: ChildProcess) -> String { Files.text(of: client.logPath) ?? "" }

  private func expectEnd(of client: ChildProcess, saying words: String) {
    #expect(client.waitForEnd(atMost: .seconds(10)), "still waits: \(client.logPath)")
    #expect(output(of: client).contains(words), "\(output(of: client))")
  }

  private func webConnections(on host: Host) -> Int {
    let command: [String] = ["ss", "-N", host.namespace, "-Htn", "state", "established", "src", Self.address + ":80"]
    return ((try? Tool.run(command)) ?? "").split(separator: "\n").count
  }
}
