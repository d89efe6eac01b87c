// Drains on hosts and networks that are no plain LAN.

import Base
import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite(
  "Drains in other surroundings",
  .serialized,
  .enabled(if: Privilege.isSufficient, "needs root or a user namespace")
)
struct DrainSurroundingTests {
  private static let hasBridgeFilter = access("/proc/sys/net/bridge/bridge-nf-call-iptables", F_OK) == 0

  @Test(
    "A bridge whose ports filter with conntrack does not stop a drain",
    .enabled(if: hasBridgeFilter, "needs br_netfilter")
  )
  func bridge() throws {
    try Cluster.inDualStackLab { pair in
      for host in pair.hosts {
        try pair.lab.shell(
          in: host.namespace,
          """
          ip address flush dev eth0
          ip link add lan address 02:bb:00:00:00:0\(host.number + 1) type bridge mcast_snooping 0
          ip link set eth0 master lan; ip link set lan up
          ip address add \(host.addresses[0])/24 dev lan; ip address add 2001:db8::\(host.number + 1)/64 dev lan nodad
          sysctl -qw net.bridge.bridge-nf-call-iptables=1 net.bridge.bridge-nf-call-ip6tables=1
          nft 'table inet strict { chain early { type filter hook prerouting priority -100;
            tcp dport 7000 ct state invalid drop; tcp dport 7000 ct state new tcp flags != syn drop; }; }'
          """
        )
      }
      try pair.startDraining { $0.interface = "lan" }
      let old = try pair.connect(to: pair.alpha)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      try pair.expectAlive(old + pair.connect(to: pair.beta))
    }
  }

  @Test("Both hosts can open connections from a VIP")
  func outgoing() throws {
    try Cluster.draining { pair in
      let old = try pair.connect(to: pair.alpha)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      var opened: [Connection] = []
      for host in pair.hosts {
        for (vip, backend) in zip(DaemonPlan.drainedAddresses, ["10.77.0.9", "2001:db8::9"]) {
          try pair.ip(host.namespace, "route", "add", backend, "dev", "eth0", "src", vip)
          opened.append(try Connection(from: host.namespace, to: backend, servedIn: pair.lab.clientNamespace))
        }
      }
      try pair.expectAlive(old + opened)
    }
  }

  @Test("Clients on another network drain, also with strict reverse path filters")
  func otherNetwork() throws {
    try Cluster.draining(paths: 2) { pair in
      let inside = try pair.lab.addHost("inside", number: 10, address: "10.78.0.20", path: 1).namespace
      for host in pair.hosts { try pair.lab.shell(in: host.namespace, "sysctl -qw net.ipv4.conf.all.rp_filter=1") }
      try pair.ip(inside, "route", "add", "default", "via", pair.alpha.addresses[1])
      let old = try Connection(from: inside, to: Lab.virtualAddress, servedIn: pair.alpha.namespace)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      try pair.ip(inside, "route", "replace", "default", "via", pair.beta.addresses[1])
      let new = try Connection(from: inside, to: Lab.virtualAddress, servedIn: pair.beta.namespace)
      try pair.expectAlive([old, new])
    }
  }

  @Test("A client may send to the successor's second card, and the drain outlasts that card")
  func secondCard() throws {
    try Cluster.draining { pair in
      let (card, networkSwitch) = ("02:cc:00:00:00:02", pair.lab.networkSwitch.namespace)
      try pair.lab.shell(
        in: networkSwitch,
        "ip link add second up master br0 type veth peer eth1 netns \(pair.beta.namespace)"
      )
      try pair.lab.shell(
        in: pair.beta.namespace,
        "ip link set eth1 address \(card) up; ip address add 10.77.0.22/24 dev eth1"
      )
      try pair.wait(for: "the card to be up") {
        (try? pair.ip(pair.beta.namespace, "link", "show", "eth1"))?.contains("state UP") == true
      }
      let old = try pair.connect(to: pair.alpha)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      for vip in DaemonPlan.drainedAddresses {
        try pair.ip(pair.lab.clientNamespace, "neighbour", "replace", vip, "lladdr", card, "dev", "eth0")
      }
      try pair.expectAlive(old)
      try pair.ip(networkSwitch, "link", "delete", "second")
      try pair.ip(pair.lab.clientNamespace, "neighbour", "flush", "dev", "eth0", "nud", "all")
      try pair.expectAlive(old)
    }
  }

  @Test(
    "Behind anti-spoofing the move resets, and the old master says why before it",
    arguments: ["ip saddr != { 10.77.0.2, 10.77.0.100 }", "ip6 saddr != { 2001:db8::2, 2001:db8::100, fe80::/10, :: }"]
  )
  func antiSpoofing(foreign: String) throws {
    try Cluster.draining { pair in
      try pair.lab.shell(
        in: pair.lab.networkSwitch.namespace,
        "nft 'table bridge guard { chain ports { type filter hook prerouting priority 0; iifname beta0 \(foreign) drop; }; }'"
      )
      let old = try pair.connect(to: pair.alpha)
      let mark = try pair.lastEvent(of: pair.alpha)
      let output = try pair.handOver(from: pair.alpha, to: pair.beta)
      #expect(output.contains("instead of draining") && output.contains("anti-spoofing"), "\(output)")
      let events = pair.events(of: pair.alpha, since: mark)
      let warning = try #require(events.firstIndex { $0.matches("draining", ["phase": "skipped"]) })
      #expect(events[warning]["cause"]?.contains("anti-spoofing") == true)
      #expect(warning < (try #require(events.firstIndex { $0.kind == "transition" })))
      try pair.awaitReset(of: old)
    }
  }

  @Test("Clients that write while the successor is killed keep their connections")
  func successorKilled() throws {
    try Cluster.draining { pair in
      let old = try pair.connect(to: pair.alpha)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      try pair.end(pair.beta, by: SIGKILL)
      try pair.expectAlive(old)
      try pair.awaitMaster(pair.alpha)
      try pair.expectAlive(old)
    }
  }

  @Test(
    "--wait says how many connections the deadline has reset, on either node",
    arguments: [(1, ["handover", "web"]), (0, ["maintenance", "on"])]
  )
  func deadline(host: Int, command: [String]) throws {
    try Cluster.draining({ $0.drain = "1s" }) { pair in
      let old = try pair.connect(to: pair.alpha)
      let (status, output) = try pair.baton(pair.hosts[host], command + ["--wait"])
      #expect(status == 0)
      #expect(
        output.split(separator: "\n").count { $0.hasPrefix("alpha reset 2 connections of web") } == 1,
        "\(output)"
      )
      try pair.awaitReset(of: old)
    }
  }
}
