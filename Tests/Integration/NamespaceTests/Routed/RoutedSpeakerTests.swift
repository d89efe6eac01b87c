// The speaker on its host: its rights, and the links and addresses that its sessions depend on.

import Control
import Drill
import Testbed
import Testing

@Suite("The speaker's host", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct RoutedSpeakerTests {
  /// No session times out during a test.
  private static var plan: RoutedPlan {
    var plan: RoutedPlan = .patient
    plan.holdTime = .seconds(90)
    return plan
  }

  @Test("The speaker has no rights, and its session ends when its link does")
  func link() throws {
    try RoutedBench.settled(Self.plan) { bench in
      let speaker: ProcessIdentity = try #require(
        bench.agents[bench.alpha]?.family.first { $0.name == "baton-speaker" }
      )
      let status: String = Files.text(of: "/proc/\(speaker.pid)/status") ?? ""
      for line in ["CapEff:\t0000000000000000", "CapPrm:\t0000000000000000", "NoNewPrivs:\t1", "Seccomp:\t2"] {
        #expect(status.contains(line), "\(status)")
      }
      try bench.lab.shell(on: bench.alpha, "ip link set eth0 down")
      try bench.wait(for: "the session to end") {
        let events = (try? bench.agent.client(of: bench.alpha).events()) ?? []
        return events.matching("bgp", ["session": "down", "error": "local"]).contains {
          $0["cause"]?.hasPrefix("eth0 ") == true
        }
      }
      #expect(bench.session(of: bench.alpha)?.isUp == false)
    }
  }

  @Test("A link-local peer gets both families, from the configured source")
  func linkLocal() throws {
    try RoutedBench.run(Self.plan, router: nil) { bench in
      let interface: String = bench.lab.routerInterface(to: bench.alpha)
      try bench.lab.shell(on: bench.lab.router, "ip address add fe80::1/64 dev \(interface) nodad")
      try bench.lab.shell(on: bench.alpha, "for n in 9 a b; do ip address add fe80::$n/64 dev eth0 nodad; done")
      var neighbor = RouterPlan.Neighbor("fe80::a")
      (neighbor.options, neighbor.password) = (["interface \"\(interface)\""], "sesame")
      try bench.startRouter(.bird, RouterPlan(neighbors: [neighbor]))
      try Files.write("sesame\n", to: bench.alpha.directory + "/secret", mode: 0o600)
      bench.plan.peers["alpha"] = [
        #"{ address: "fe80::1", interface: eth0, source: "fe80::a", as: 65000, password-file: secret }"#
      ]
      try bench.startAgents()
      try bench.awaitService(by: bench.alpha)
    }
  }

  @Test("A next hop that the host gets later is used")
  func lateNextHop() throws {
    try RoutedBench.run(Self.plan) { bench in
      let address: String = "\(bench.alpha.addresses[1])/64 dev eth0"
      try bench.lab.shell(on: bench.alpha, "ip address delete \(address)")
      try bench.startAgents()
      try bench.wait(for: "a session for IPv4 alone") { bench.session(of: bench.alpha)?.families == ["IPv4"] }
      try bench.lab.shell(on: bench.alpha, "ip address add \(address) nodad")
      try bench.awaitService(by: bench.alpha)
    }
  }
}
