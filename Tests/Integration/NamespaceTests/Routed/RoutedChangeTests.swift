// Sessions with real routers that check the TTL, while settings and addresses change.

import Control
import Drill
import Testbed
import Testing

@Suite("Changing BGP sessions", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct RoutedChangeTests {
  @Test("Sessions with TTL security come up, and are reset one at a time", arguments: RoutingDaemon.Kind.allCases)
  func resets(router: RoutingDaemon.Kind) throws {
    try Cluster.inRoutedLab(router: nil) { cluster in
      let alpha = cluster.alpha
      var theirs = RouterPlan(neighbors: alpha.addresses.map { RouterPlan.Neighbor($0) })
      for index in 0..<2 {
        theirs.neighbors[index].options = [router == .bird ? "ttl security on" : "ttl-security hops 1"]
      }
      try cluster.startRouter(router, theirs)
      func configure(_ keys: String) {
        cluster.plan.peers[alpha.name] = cluster.lab.gateways(of: alpha).map {
          "{ address: \"\($0)\", as: 65000, \(keys) }"
        }
      }
      func reload(_ keys: String) throws {
        configure(keys)
        try cluster.write(cluster.plan, on: alpha)
        try cluster.baton(alpha, "reload")
      }
      func sessions() -> [BGPSessionReport] { cluster.status(of: alpha)?.bgp?.sessions ?? [] }
      configure("hold-time: 30s")
      try cluster.write(cluster.plan, on: alpha)
      try cluster.start(on: alpha)
      try cluster.wait(for: "both sessions") { sessions().map(\.announced) == [2, 2] }

      // The router has no password, so the first session does not return.
      try Files.write("sesame\n", to: alpha.directory + "/secret", mode: 0o600)
      try reload("hold-time: 30s, password-file: secret")
      try cluster.wait(for: "the first reset") { sessions().map(\.isUp) == [false, true] }
      try reload("hold-time: 20s, password-file: secret")
      try cluster.expectToLast("the second waits", for: .seconds(7)) { sessions().map(\.awaitsReset) == [false, true] }
      #expect(cluster.output(of: "status", on: alpha).contains("former settings"))

      try reload("hold-time: 12s")
      try cluster.wait(for: "the new hold time") { sessions().map(\.holdTimeSeconds) == [12, 12] }
      #expect(sessions().map(\.establishments) == [2, 2])
    }
  }

  @Test("The next hop follows the host's addresses without a reset", arguments: RoutingDaemon.Kind.allCases)
  func renumbering(router: RoutingDaemon.Kind) throws {
    try Cluster.inRoutedLab(router: router) { cluster in
      let (alpha, old) = (cluster.alpha, cluster.alpha.addresses[1])
      let (subnet, new) = (String(old.dropLast(2)), String(old.dropLast(2)) + "77")
      func after(_ command: String, _ isRight: (String) -> Bool) throws {
        _ = try cluster.lab.shell(on: alpha, command)
        func holds() -> Bool { isRight(cluster.router?.paths(to: RoutedLab.virtualAddresses[1]) ?? "") }
        try cluster.wait(for: "the next hop after `\(command)`") { holds() }
        try cluster.expectToLast("the next hop is right after `\(command)`", for: .seconds(1)) { holds() }
      }
      try cluster.start(on: alpha)
      try cluster.awaitRoutes(to: [alpha])
      let settings = "cd /proc/sys/net/ipv6/conf/eth0; echo 2 > use_tempaddr; echo 0 > dad_transmits"
      try after("\(settings); ip address add \(new)/64 dev eth0 nodad mngtmpaddr") { $0.contains(old) }
      #expect(try cluster.lab.shell(on: alpha, "ip address").contains("temporary"))
      try after("ip address change \(old)/64 dev eth0 nodad preferred_lft 0") { $0.contains(new) }
      let tentative =
        "\(settings); echo 1 > accept_dad; echo 99 > dad_transmits; ip address add \(subnet)88/64 dev eth0"
      try after("\(tentative); ip address del \(new)/64 dev eth0") { $0.contains(old) }
      try after("ip address del \(old)/64 dev eth0") { !$0.contains(subnet) }
      try after("ip address add \(new)/64 dev eth0 nodad") { $0.contains(new) }
      #expect(cluster.session(of: alpha)?.establishments == 1)
    }
  }
}
