// A full service behind a published port has no socket on the host. Its clients show only in conntrack.

import Control
import Drill
import Testbed
import Testing

@Suite("A full container", .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct FullContainerTests {
  /// Publishes two ports of a container as Podman does, which translates connections to loopback too.
  private static func publishing(_ container: String) -> String {
    """
    ip link add veth0 up type veth peer name in0 netns \(container); ip address add 172.17.0.1/24 dev veth0
    ip -n \(container) link set eth0 down; ip -n \(container) address add 172.17.0.2/24 dev in0
    ip -n \(container) link set in0 up; ip -n \(container) route add default via 172.17.0.1
    sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.veth0.route_localnet=1
    nft 'table ip nat {
      chain in { type nat hook prerouting priority -100; tcp dport 7000 dnat to 172.17.0.2; }
      chain own { type nat hook output priority -100; tcp dport \(Service.port) dnat to 172.17.0.2; }
      chain out { type nat hook postrouting priority 100; ip saddr 127.0.0.1 oifname veth0 masquerade; }
    }'
    """
  }

  @Test("It keeps the VIP while it answers on the persistent connection, and loses it when it hangs")
  func fullThenHung() throws {
    var plan = DaemonPlan()
    plan.probes = "{ http: { http: \"http://127.0.0.1/health\", interval: 400ms, timeout: 400ms } }"
    try Cluster<DaemonPlan>.inLab { pair in
      let container = try pair.lab.addHost("container", number: 10, address: "10.77.0.20")
      try Tool.run(["ip", "netns", "exec", pair.alpha.namespace, "sh", "-ec", Self.publishing(container.namespace)])
      try pair.startServices(on: [container, pair.beta])
      try pair.startAndSettle(plan)
      let clients = try (0..<30).map { _ in
        try Connection(from: pair.lab.clientNamespace, to: Lab.virtualAddress, servedIn: container.namespace)
      }
      // The kernel drops a SYN likewise when the accept queue overflows.
      try pair.nft(
        container,
        "table ip full { chain in { type filter hook input priority 0; tcp flags == syn drop; }; }"
      )
      try pair.wait(for: "the service to be found full") { pair.group(on: pair.alpha)?.probes.first?.full == true }
      try pair.expectToLast("alpha keeps the VIP", for: .seconds(2)) { pair.group(on: pair.alpha)?.state == .master }
      #expect(clients.allSatisfy { $0.carries() })

      try pair.service(on: container).processes.freeze()
      try pair.wait(for: "beta to take over") { pair.group(on: pair.beta)?.state == .master }
    }
  }
}
