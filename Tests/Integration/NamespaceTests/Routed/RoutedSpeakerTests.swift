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
    try Cluster.settledInRoutedLab(Self.plan) { cluster in
      let speaker: ProcessIdentity = try #require(
        cluster.daemons[cluster.alpha]?.family.first { $0.name == "baton-speaker" }
      )
      let status: String = Files.text(of: "/proc/\(speaker.pid)/status") ?? ""
      for line in ["CapEff:\t0000000000000000", "CapPrm:\t0000000000000000", "NoNewPrivs:\t1", "Seccomp:\t2"] {
        #expect(status.contains(line), "\(status)")
      }
      try cluster.lab.shell(on: cluster.alpha, "ip link set eth0 down")
      try cluster.wait(for: "the session to end") {
        let events = (try? cluster.agent.client(of: cluster.alpha).events()) ?? []
        return events.matching("bgp", ["session": "down", "error": "local"]).contains {
          $0["cause"]?.hasPrefix("eth0 ") == true
        }
      }
      #expect(cluster.session(of: cluster.alpha)?.isUp == false)
    }
  }

  @Test("A speaker that hangs ends, although its helper is gone")
  func orphan() throws {
    try Cluster.settledInRoutedLab(Self.plan) { cluster in
      let family = try #require(cluster.daemons[cluster.alpha]?.family)
      let speaker = try #require(family.first { $0.name == "baton-speaker" })
      let helper = try #require(family.first { $0.name == "baton-helper" })
      [helper].kill()
      [speaker].freeze()
      try cluster.wait(for: "the speaker to end") { !speaker.isAlive }
    }
  }

  @Test("A link-local peer gets both families, from the configured source")
  func linkLocal() throws {
    try Cluster.inRoutedLab(Self.plan, router: nil) { cluster in
      let interface: String = cluster.lab.routerInterface(to: cluster.alpha)
      try cluster.lab.shell(on: cluster.lab.router, "ip address add fe80::1/64 dev \(interface) nodad")
      try cluster.lab.shell(on: cluster.alpha, "for n in 9 a b; do ip address add fe80::$n/64 dev eth0 nodad; done")
      var neighbor = RouterPlan.Neighbor("fe80::a")
      (neighbor.options, neighbor.password) = (["interface \"\(interface)\""], "sesame")
      try cluster.startRouter(.bird, RouterPlan(neighbors: [neighbor]))
      try Files.write("sesame\n", to: cluster.alpha.directory + "/secret", mode: 0o600)
      cluster.plan.peers["alpha"] = [
        #"{ address: "fe80::1", interface: eth0, source: "fe80::a", as: 65000, password-file: secret }"#
      ]
      try cluster.startDaemons()
      try cluster.awaitService(by: cluster.alpha)
    }
  }

  @Test("A next hop that the host gets later is used")
  func lateNextHop() throws {
    try Cluster.inRoutedLab(Self.plan) { cluster in
      let address: String = "\(cluster.alpha.addresses[1])/64 dev eth0"
      try cluster.lab.shell(on: cluster.alpha, "ip address delete \(address)")
      try cluster.startDaemons()
      try cluster.wait(for: "a session for IPv4 alone") { cluster.session(of: cluster.alpha)?.families == ["IPv4"] }
      try cluster.lab.shell(on: cluster.alpha, "ip address add \(address) nodad")
      try cluster.awaitService(by: cluster.alpha)
    }
  }
}
