// A group's health port as a load balancer sees it: on the master alone, and no longer than its lease.

import Control
import Drill
import Glibc
import Testbed
import Testing

/// Asks like a balancer, and prints what came of it. `crowd` first opens idle connections and sends garbage.
private let balancer: String = #"""
  import socket, sys
  place, mode = (sys.argv[1], int(sys.argv[2])), sys.argv[3]
  try:
      idle = [socket.create_connection(place, 5) for _ in range(100 if mode == "crowd" else 0)]
      if idle:
          idle[-1].send(bytes(range(256)) * 100)
      with socket.create_connection(place, 0.9) as connection:
          if mode == "tcp":
              sys.exit(print("accepted"))
          connection.settimeout(0.5 if mode == "brief" else 5)
          connection.sendall(b"GET /any HTTP/1.1\r\nHost: a\r\n\r\n")
          print(connection.makefile().read().split("\n")[0])
  except OSError as error:
      print(type(error).__name__)
  """#

private let (ok, refused, silent): (String, String, String) = (
  "HTTP/1.1 200 OK", "ConnectionRefusedError", "TimeoutError"
)

extension Cluster where Plan == DaemonPlan {
  fileprivate func ask(_ host: Host, _ mode: String = "http", port: Int = 62500, at address: String? = nil) -> String {
    let namespace: String = address == nil ? lab.clientNamespace : host.namespace
    let command: [String] = ["python3", "-IS", "-c", balancer, address ?? host.addresses[0], "\(port)", mode]
    return String(((try? Tool.run(["ip", "netns", "exec", namespace] + command)) ?? "").prefix { $0 != "\n" })
  }

  fileprivate func guardian(of host: Host) throws -> pid_t { pid_t(try #require(status(of: host)?.lease.guardian)) }
}

private func plan(port: Int? = 62500, hasAddress: Bool = false) -> DaemonPlan {
  var plan = DaemonPlan()
  (plan.healthPort, plan.preempt, plan.pingsVIP) = (port, false, true)
  if !hasAddress { plan.virtualAddresses = [] }
  return plan
}

extension BatonTests {
  @Suite("The health port")
  struct HealthPortTests {
    @Test("Only the master answers, also in a crowd, and the port follows a handover")
    func masterAlone() throws {
      try Cluster.settled(plan()) { pair in
        let (alpha, beta): (Host, Host) = (pair.alpha, pair.beta)
        let mark: ClusterMark = try pair.mark()
        #expect([pair.ask(alpha, "tcp"), pair.ask(alpha, "crowd"), pair.ask(beta)] == ["accepted", ok, refused])
        #expect(pair.ask(alpha, at: "::1") == ok)
        pair.expectSameMaster(since: mark)
        #expect(pair.group(on: alpha)?.healthPort == HealthPortReport(port: 62500, listening: true))
        #expect(pair.group(on: beta)?.healthPort?.listening == false)
        for (from, to) in [(alpha, beta), (beta, alpha)] {
          try #require(try pair.baton(from, "handover", "web").status == 0)
          #expect(pair.ask(from) == refused)
          try pair.waitUntilSettled(master: to)
          #expect(pair.ask(to) == ok)
        }
      }
    }

    @Test("The kernel accepts nothing for a stopped agent and guardian once a successor answers", arguments: [2, 3])
    func stopped(nodes: Int) throws {
      // Three nodes have a quorum by default.
      var plan: DaemonPlan = plan()
      plan.priorities = [200, 100, 50]
      try Cluster.inLab(size: nodes) { pair in
        let (alpha, beta): (Host, Host) = (pair.alpha, pair.beta)
        plan.preempt = true
        for host in pair.hosts {
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: alpha)
        #expect(pair.ask(alpha) == ok)
        #expect(pair.ruleset(of: alpha).contains("!= @mandate") == (nodes == 3))
        let processes: [pid_t] = [try pair.guardian(of: alpha), try pair.agent(of: alpha)]
        for process in processes { kill(process, SIGSTOP) }
        try pair.wait(for: "beta to listen") { pair.group(on: beta)?.healthPort?.listening == true }
        #expect([pair.ask(alpha, "tcp"), pair.ask(alpha, "tcp", at: "::1"), pair.ask(beta)] == [silent, silent, ok])
        // Without the gate the kernel accepts connections again, but an HTTP check still fails.
        try pair.nft(alpha, "flush", "ruleset")
        #expect([pair.ask(alpha, "tcp"), pair.ask(alpha, "brief")] == ["accepted", silent])
        for process in processes { kill(process, SIGCONT) }
        try pair.waitUntilSettled(master: alpha)
        #expect([pair.ask(alpha), pair.ask(beta)] == [ok, refused])
      }
    }

    @Test("A reload adds, changes and removes the port, and is refused as a whole if the port is taken")
    func reload() throws {
      try Cluster.settled(plan(port: nil, hasAddress: true)) { pair in
        let alpha: Host = pair.alpha
        let mark: ClusterMark = try pair.mark()
        func reload(_ port: Int?) throws -> (status: Int, output: String) {
          try pair.write(plan(port: port, hasAddress: true), on: alpha)
          return try pair.baton(alpha, "reload")
        }
        #expect(try reload(62500).status == 0 && pair.ask(alpha) == ok)
        _ = try pair.startProgram(["python3", "-m", "http.server", "--directory", "/var/empty", "62501"], on: alpha)
        try pair.wait(for: "the other program") { pair.ask(alpha, "tcp", port: 62501) == "accepted" }
        let refusal: (status: Int, output: String) = try reload(62501)
        #expect(refusal.status != 0 && refusal.output.contains("bind the health port 62501: EADDRINUSE"), "\(refusal)")
        #expect(try pair.check(on: alpha).output.contains("is using TCP port 62501"))
        #expect(pair.ask(alpha) == ok)
        #expect(try reload(62502).status == 0)
        #expect([pair.ask(alpha), pair.ask(alpha, port: 62502)] == [refused, ok])
        #expect(try reload(nil).status == 0 && pair.ask(alpha, port: 62502) == refused)
        #expect(!pair.ruleset(of: alpha).contains("sport"))
        pair.expectSameMaster(since: mark)
      }
    }
  }
}
