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
    try withBench(serving: .postgres) { bench in
      let psql: [String] = ["psql", "--no-psqlrc", "--host", Self.address, "--username", "postgres", "--command"]
      let client: ChildProcess = try start(psql + ["select pg_sleep(600)"], bench)
      let sleepers: [String] = psql + ["select 'is waiting' from pg_stat_activity where wait_event = 'PgSleep'"]
      bench.expect("the query to run", every: .milliseconds(100)) {
        (try? Tool.run(["ip", "netns", "exec", bench.lab.clientNamespace] + sleepers))?.contains("is waiting") ?? false
      }
      try move(bench, by: scenario)
      expectEnd(of: client, saying: "connection to server was lost")
    }
  }

  private func downloadAndSubscribe(through scenario: Scenario) throws {
    try withBench(serving: .redis) { bench in
      // At the rate of /slow/, one takes minutes, and the other long enough that wrk mostly waits.
      for host in bench.lab.hosts {
        try Files.write(String(repeating: "x", count: 1_000_000), to: host.directory + "/large")
        try Files.write(String(repeating: "x", count: 6_000), to: host.directory + "/small")
      }
      let (site, file): (String, String) = ("http://\(Self.address)/slow/", bench.lab.directory + "/download")
      let curl: ChildProcess = try start(
        ["curl", "--disable", "--noproxy", "*", "--silent", "--show-error", "--no-buffer", "-o", file, site + "large"],
        bench
      )
      let subscriber: ChildProcess = try start(["redis-cli", "-h", Self.address, "subscribe", "news"], bench)
      let wrk: ChildProcess = try start(
        ["wrk", "--threads", "1", "--connections", "\(Self.keptAlive)", "--duration", "10m", site + "small"],
        bench
      )
      bench.expect("all clients to wait", every: .milliseconds(50)) {
        Files.bytes(of: file)?.isEmpty == false && output(of: subscriber).contains("news")
          && webConnections(on: bench.alpha) == Self.keptAlive + 1
      }
      try move(bench, by: scenario)
      expectEnd(of: curl, saying: "reset by peer")
      expectEnd(of: subscriber, saying: "reset by peer")
      bench.expect("wrk to have all its connections again", every: .milliseconds(50)) {
        webConnections(on: bench.beta) == Self.keptAlive
      }
      wrk.signal(SIGINT)
      expectEnd(of: wrk, saying: "Socket errors: connect 0")
    }
  }

  private func withBench(serving server: Server, _ body: (Bench) throws -> Void) throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    var plan = ClusterPlan(interval: BatonTests.interval)
    plan.preempt = false
    plan.probes = false
    plan.servers = [server]
    let agent = try Baton(directory: BatonTests.programs)
    let bench = try Bench(agent: agent, plan: plan, workspace: workspace, fallbackService: nil)
    defer { bench.tearDown() }
    try bench.settle()
    try body(bench)
    #expect(bench.problems == [], "\(bench.logTails().joined(separator: "\n"))")
  }

  private func start(_ command: [String], _ bench: Bench) throws -> ChildProcess {
    let lab: Lab = bench.lab
    let log: String = "\(lab.directory)/\(command[0]).log"
    return try ChildProcess(
      ["env", "LC_ALL=C"] + command,
      in: lab.clientNamespace,
      logPath: log,
      workspace: lab.workspace
    )
  }

  private func move(_ bench: Bench, by scenario: Scenario) throws {
    if scenario == .handover {
      try bench.agent.handOver(from: bench.alpha, to: bench.beta)
    } else {
      MonotonicClock.sleep(for: ConnectionTally.replicatedAge)
      try bench.lab.inject(.powerOff(bench.alpha))
    }
    bench.expect([bench.beta])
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
