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
    try DrainLab.empty { lab in
      for host in lab.pair.lab.hosts {
        try lab.shell(
          host.namespace,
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
      try lab.settle { $0.interface = "lan" }
      let old = try lab.connect(to: lab.alpha)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      try lab.expectAlive(old + lab.connect(to: lab.beta))
    }
  }

  @Test("Both hosts can open connections from a VIP")
  func outgoing() throws {
    try DrainLab.settled { lab in
      let old = try lab.connect(to: lab.alpha)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      var opened: [IdleConnection] = []
      for host in lab.pair.lab.hosts {
        for (vip, backend) in zip(DrainLab.addresses, ["10.77.0.9", "2001:db8::9"]) {
          try lab.pair.ip(host.namespace, "route", "add", backend, "dev", "eth0", "src", vip)
          opened.append(try IdleConnection(from: host.namespace, to: backend, servedIn: lab.client))
        }
      }
      try lab.expectAlive(old + opened)
    }
  }

  @Test("Clients on another network drain, also with strict reverse path filters")
  func otherNetwork() throws {
    try DrainLab.settled(paths: 2) { lab in
      let inside = try lab.pair.lab.addHost("inside", number: 10, address: "10.78.0.20", path: 1).namespace
      for host in lab.pair.lab.hosts { try lab.shell(host.namespace, "sysctl -qw net.ipv4.conf.all.rp_filter=1") }
      try lab.pair.ip(inside, "route", "add", "default", "via", lab.alpha.addresses[1])
      let old = try IdleConnection(from: inside, to: Lab.virtualAddress, servedIn: lab.alpha.namespace)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      try lab.pair.ip(inside, "route", "replace", "default", "via", lab.beta.addresses[1])
      let new = try IdleConnection(from: inside, to: Lab.virtualAddress, servedIn: lab.beta.namespace)
      try lab.expectAlive([old, new])
    }
  }

  @Test("A client may send to the successor's second card, and the drain outlasts that card")
  func secondCard() throws {
    try DrainLab.settled { lab in
      let (card, networkSwitch) = ("02:cc:00:00:00:02", lab.pair.lab.networkSwitch.namespace)
      try lab.shell(networkSwitch, "ip link add second up master br0 type veth peer eth1 netns \(lab.beta.namespace)")
      try lab.shell(lab.beta.namespace, "ip link set eth1 address \(card) up; ip address add 10.77.0.22/24 dev eth1")
      try lab.pair.wait(for: "the card to be up") {
        (try? lab.pair.ip(lab.beta.namespace, "link", "show", "eth1"))?.contains("state UP") == true
      }
      let old = try lab.connect(to: lab.alpha)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      for vip in DrainLab.addresses {
        try lab.pair.ip(lab.client, "neighbour", "replace", vip, "lladdr", card, "dev", "eth0")
      }
      try lab.expectAlive(old)
      try lab.pair.ip(networkSwitch, "link", "delete", "second")
      try lab.pair.ip(lab.client, "neighbour", "flush", "dev", "eth0", "nud", "all")
      try lab.expectAlive(old)
    }
  }

  @Test(
    "Behind anti-spoofing the move resets, and the old master says why before it",
    arguments: ["ip saddr != { 10.77.0.2, 10.77.0.100 }", "ip6 saddr != { 2001:db8::2, 2001:db8::100, fe80::/10, :: }"]
  )
  func antiSpoofing(foreign: String) throws {
    try DrainLab.settled { lab in
      try lab.shell(
        lab.pair.lab.networkSwitch.namespace,
        "nft 'table bridge guard { chain ports { type filter hook prerouting priority 0; iifname beta0 \(foreign) drop; }; }'"
      )
      let old = try lab.connect(to: lab.alpha)
      let mark = try lab.pair.lastEvent(of: lab.alpha)
      let output = try lab.handOver(from: lab.alpha, to: lab.beta)
      #expect(output.contains("instead of draining") && output.contains("anti-spoofing"), "\(output)")
      let events = lab.pair.events(of: lab.alpha, since: mark)
      let warning = try #require(events.firstIndex { $0.matches("draining", ["phase": "skipped"]) })
      #expect(events[warning]["cause"]?.contains("anti-spoofing") == true)
      #expect(warning < (try #require(events.firstIndex { $0.kind == "transition" })))
      try lab.awaitReset(of: old)
    }
  }

  @Test("Clients that write while the successor is killed keep their connections")
  func successorKilled() throws {
    try DrainLab.settled { lab in
      let old = try lab.connect(to: lab.alpha)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      try lab.pair.end(lab.beta, by: SIGKILL)
      try lab.expectAlive(old)
      try lab.awaitMaster(lab.alpha)
      try lab.expectAlive(old)
    }
  }

  @Test(
    "--wait says how many connections the deadline has reset, on either node",
    arguments: [(1, ["handover", "web"]), (0, ["maintenance", "on"])]
  )
  func deadline(host: Int, command: [String]) throws {
    try DrainLab.settled({ $0.drain = "1s" }) { lab in
      let old = try lab.connect(to: lab.alpha)
      let (status, output) = try lab.pair.baton(lab.pair.lab.hosts[host], command + ["--wait"])
      #expect(status == 0)
      #expect(
        output.split(separator: "\n").count { $0.hasPrefix("alpha reset 2 connections of web") } == 1,
        "\(output)"
      )
      try lab.awaitReset(of: old)
    }
  }
}
