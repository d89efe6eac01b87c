// Real agents beside real Redis servers: a promotion moves the VIP, and the former primary stays without it.

import Base
import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("Two primaries", .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct TwoPrimariesTests {
  private func serve(on host: Host, _ pair: Cluster<DaemonPlan>, _ options: [String] = []) throws -> ChildProcess {
    let common = ["redis-server", "--dir", host.directory, "--save", "", "--protected-mode", "no"]
    return try pair.startProgram(common + ["--repl-diskless-sync-delay", "0"] + options, on: host)
  }

  @discardableResult
  private func redis(in namespace: String, _ words: String...) -> String {
    let client = ["ip", "netns", "exec", namespace, "sh", "-c", "timeout 1 redis-cli \"$@\" 2>&1; true", "sh"]
    return (try? Tool.run(client + words)) ?? ""
  }

  private func start(_ pair: Cluster<DaemonPlan>) throws {
    var plan = DaemonPlan()
    plan.preempt = false
    plan.probes = "{ redis: { redis: \"127.0.0.1:6379\", role: primary, interval: 500ms, fall: 6 } }"
    for host in pair.hosts {
      try pair.write(plan, on: host)
      try pair.start(on: host)
    }
    try pair.wait(for: "alpha to serve") {
      pair.has(Lab.virtualAddress, pair.alpha) && pair.group(on: pair.alpha)?.replicas.count == 1
    }
  }

  @Test("A full primary gets the VIP back after a restart of its agent, and loses it to a promoted replica")
  func fullPrimary() throws {
    try Cluster.inLab { pair in
      let vip = Lab.virtualAddress
      _ = try serve(on: pair.alpha, pair)
      _ = try serve(on: pair.beta, pair, ["--replicaof", "\(pair.alpha.addresses[0])", "6379"])
      try pair.wait(for: "replication") { redis(in: pair.beta.namespace, "INFO").contains("master_link_status:up") }
      try start(pair)
      _ = try pair.startProgram(["redis-cli", "BLPOP", "nothing", "0"], on: pair.alpha)
      try pair.wait(for: "a client") { redis(in: pair.alpha.namespace, "INFO").contains("blocked_clients:1") }
      redis(in: pair.alpha.namespace, "CONFIG", "SET", "maxclients", "1")

      try pair.end(pair.alpha, by: SIGTERM)
      try pair.start(on: pair.alpha)
      try pair.wait(for: "the excuse") { pair.events(of: pair.alpha).has("full") }
      try pair.wait(for: "alpha to resume") { pair.has(vip, pair.alpha) }

      redis(in: pair.beta.namespace, "REPLICAOF", "NO", "ONE")
      try pair.wait(for: "the VIP to follow") { pair.has(vip, pair.beta) && !pair.has(vip, pair.alpha) }
    }
  }

  @Test("A former primary gets the VIP only by force, and clients are refused meanwhile")
  func formerPrimary() throws {
    try Cluster.inLab { pair in
      let (alpha, beta, vip) = (pair.alpha, pair.beta, Lab.virtualAddress)
      _ = try serve(on: alpha, pair)
      let promoted = try serve(on: beta, pair, ["--replicaof", "\(alpha.addresses[0])", "6379"])
      try pair.wait(for: "replication") { redis(in: beta.namespace, "INFO").contains("master_link_status:up") }
      try start(pair)
      redis(in: beta.namespace, "REPLICAOF", "NO", "ONE")
      try pair.wait(for: "the VIP to follow") { pair.has(vip, beta) && !pair.has(vip, alpha) }
      try pair.wait(for: "a client") { redis(in: pair.lab.clientNamespace, "-h", vip, "PING").contains("PONG") }
      promoted.end()
      try pair.wait(for: "refusals") {
        redis(in: pair.lab.clientNamespace, "-h", vip, "PING").contains("refused") && !pair.has(vip, beta)
      }
      #expect(redis(in: pair.lab.clientNamespace, "-h", vip, "PING").contains("refused"))

      try pair.end(beta, by: SIGTERM)
      try pair.end(alpha, by: SIGTERM)
      try pair.start(on: alpha)
      try pair.wait(for: "the mark") {
        guard let group = pair.group(on: alpha) else { return false }
        return group.nodes.first?.supersededBy == "beta" && group.reason.contains("superseded")
      }
      try pair.expectToLast("nobody serves") { !pair.has(vip, alpha) }
      #expect(try pair.baton(alpha, "status").output.contains("--force"))
      #expect(try pair.baton(alpha, "handover", "web").output.contains("--force"))
      #expect(try pair.baton(alpha, "handover", "web", "--force").status == 0)
      #expect(pair.has(vip, alpha))
    }
  }

  @Test(
    "A replica that restarts as primary is superseded and critical on both nodes, and diagnose notices where the server listens"
  )
  func conflict() throws {
    try Cluster.inLab { pair in
      _ = try serve(on: pair.alpha, pair, ["--bind", "127.0.0.1", "\(pair.alpha.addresses[0])"])
      let replica = try serve(on: pair.beta, pair, ["--replicaof", "\(pair.alpha.addresses[0])", "6379"])
      try start(pair)
      replica.end()
      _ = try serve(on: pair.beta, pair)
      for host in pair.hosts {
        try pair.wait(for: "the alarm") { pair.group(on: host)?.primaryConflict == true }
        let (status, output) = try pair.diagnose(on: host)
        #expect(status != 0 && output.contains("two primaries") && output.contains("beta is superseded"), "\(output)")
        #expect(output.contains("but not at \(Lab.virtualAddress)") == (host == pair.alpha), "\(output)")
        #expect(pair.group(on: host)?.primaries == ["alpha", "beta"])
        #expect(pair.events(of: host).contains { $0.kind == "primary" && $0.level == .error })
      }
      #expect(pair.has(Lab.virtualAddress, pair.alpha))
      #expect(try pair.baton(pair.alpha, "handover", "web", "--to", "beta", "--force").status == 0)
      try pair.wait(for: "alpha's mark") { pair.group(on: pair.beta)?.nodes.first?.supersededBy == "beta" }
    }
  }
}
