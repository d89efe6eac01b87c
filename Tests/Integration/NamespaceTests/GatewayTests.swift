// Pairs that forward and translate: what their conntrack tables and their addresses make of a move.
//
//     client ── path 0 ── alpha, beta ── path 1 ── outside

import Base
import Drill
import Glibc
import Testbed
import Testing

@Suite("Gateways", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct GatewayTests {
  /// NAT in IPv4, and in IPv6 a stateful filter with a conntrack zone.
  private static let firewall: String = """
    table inet gateway {
      chain zones { type filter hook prerouting priority raw; meta nfproto ipv6 meta l4proto tcp ct zone set 7; }
      chain passing { type filter hook forward priority filter; meta nfproto ipv6 ct state invalid drop; }
      chain leaving { type nat hook postrouting priority srcnat; ip saddr 10.77.0.0/24 oifname eth1 snat ip to 10.78.0.100; }
    }
    """

  /// Publishes a port on all local addresses, as Docker does.
  private static let published: String = """
    table inet published {
      chain arriving { type nat hook prerouting priority dstnat; fib daddr type local udp dport 514 redirect to :5514; }
      chain local { type nat hook output priority -100; fib daddr type local udp dport 514 redirect to :5514; }
    }
    """

  private static let collector: String = """
    import socket
    collector = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    collector.bind(("::", 5514))
    while True: print(collector.recv(9).decode(), end="", flush=True)
    """

  /// Sends the number of each family from a fixed port.
  private static let sender: String = """
    import contextlib, socket, time
    four, six = socket.socket(socket.AF_INET, socket.SOCK_DGRAM), socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    four.bind(("10.77.0.2", 0))
    six.bind(("2001:db8::2", 0))
    while True:
        with contextlib.suppress(OSError): four.sendto(b"4", ("\(Lab.virtualAddress)", 514))
        with contextlib.suppress(OSError): six.sendto(b"6", ("\(Lab.virtualAddress6)", 514))
        time.sleep(0.02)
    """

  private func run(_ command: [String], in namespace: String, input: String = "") throws {
    try Tool.run(["ip", "netns", "exec", namespace] + command, input: input)
  }

  private func start(_ pair: Cluster<DaemonPlan>, with addresses: [String]) throws {
    var plan = DaemonPlan()
    plan.virtualAddresses = addresses
    try pair.startAndSettle(plan)
  }

  private func handOver(to host: Host, _ pair: Cluster<DaemonPlan>) throws {
    let result: (status: Int, output: String) = try pair.baton(host, "handover", "web", "--to", host.name)
    try #require(result.status == 0, "\(result.output)")
    try pair.waitUntilSettled(master: host)
  }

  /// Starts a gateway pair, and opens a connection of each family through it.
  private func connect(through pair: Cluster<DaemonPlan>) throws -> [Connection] {
    let lab: Lab = pair.lab
    try lab.enableIPv6()
    for host in lab.hosts {
      try run(["sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1"], in: host.namespace)
      try run(["nft", "-f", "-"], in: host.namespace, input: Self.firewall)
    }
    let outside: String = try lab.addHost("outside", number: 8, address: "10.78.0.9", path: 1).namespace
    try run(["sysctl", "-qw", "net.ipv6.conf.all.disable_ipv6=0"], in: outside)
    try pair.ip(outside, "address", "add", "2001:db8:1::9/64", "dev", "eth0", "nodad")
    try pair.ip(outside, "route", "add", "default", "via", "2001:db8:1::100")
    for gateway in [Lab.virtualAddress, Lab.virtualAddress6] {
      try pair.ip(lab.clientNamespace, "route", "add", "default", "via", gateway)
    }
    let inner: [String] = [Lab.virtualAddress + "/24", Lab.virtualAddress6 + "/64"]
    try start(pair, with: inner + ["10.78.0.100/24 on eth1", "2001:db8:1::100/64 on eth1"])
    return try ["10.78.0.9", "2001:db8:1::9"].map {
      try Connection(from: lab.clientNamespace, to: $0, servedIn: outside)
    }
  }

  @Test("Connections that went on through the standby survive the master's return", arguments: [Hiccup.stall, .blip])
  func hiccup(_ hiccup: Hiccup) throws {
    try Cluster.inLab(paths: 2) { pair in
      let connections: [Connection] = try connect(through: pair)
      try pair.inject(hiccup.fault(on: pair.alpha))
      try pair.wait(for: "beta to stand in") { pair.has(Lab.virtualAddress, pair.beta) }
      try pair.expectToLast("traffic passed through beta", for: .milliseconds(300)) {
        connections.allSatisfy { $0.carries() && $0.answers() }
      }
      try pair.heal()
      try pair.waitUntilSettled(master: pair.alpha)
      for connection in connections { #expect(connection.answers() && connection.carries()) }
      try pair.wait(for: "invalid segments to pass again") { !pair.ruleset(of: pair.alpha).contains("/invalid") }
      #expect(!pair.log(of: pair.alpha).contains("through this host may be reset"))
    }
  }

  @Test("A UDP flow from the standby to a published port follows the VIP there and back")
  func publishedPort() throws {
    try Cluster.inLab { pair in
      try pair.lab.enableIPv6()
      var logs: [Host: String] = [:]
      for host in pair.hosts {
        try run(["nft", "-f", "-"], in: host.namespace, input: Self.published)
        logs[host] = try pair.startProgram(["python3", "-c", Self.collector], on: host).logPath
      }
      try start(pair, with: [Lab.virtualAddress + "/24", Lab.virtualAddress6 + "/64"])
      _ = try pair.startProgram(["python3", "-c", Self.sender], on: pair.beta)
      for (round, master) in [pair.alpha, pair.beta, pair.alpha].enumerated() {
        if round > 0 { try handOver(to: master, pair) }
        let log: String = try #require(logs[master])
        let before: Int = Files.text(of: log)?.count ?? 0
        try pair.wait(for: "\(master.name) to hear both families after \(round) moves") {
          Set((Files.text(of: log) ?? "").dropFirst(before)).isSuperset(of: ["4", "6"])
        }
      }
    }
  }

  @Test("On an interface without other addresses a VIP has its prefix, until the host gets an address there")
  func prefix() throws {
    try Cluster.inLab { pair in
      let alpha: String = pair.alpha.namespace
      for host in pair.hosts {
        try pair.ip(host.namespace, "link", "add", "lan0", "up", "type", "veth", "peer", "name", "lan1")
        try pair.ip(host.namespace, "link", "set", "lan1", "up")
      }
      let promotions: [String] = ["all", "lan0"].map { "net.ipv4.conf.\($0).promote_secondaries=0" }
      try run(["sysctl", "-qw"] + promotions, in: alpha)
      func expect(_ addresses: [String]) throws {
        try pair.wait(for: "lan0 to have \(addresses)") {
          let line: String = (try? pair.ip(alpha, "-4", "-brief", "address", "show", "dev", "lan0")) ?? ""
          return line.split(whereSeparator: \.isWhitespace).dropFirst(2).map(String.init) == addresses
        }
      }
      try start(pair, with: ["192.168.7.1/24 on lan0"])
      let mark: ClusterMark = try pair.mark()
      try expect(["192.168.7.1/24"])
      try pair.ip(alpha, "address", "add", "192.168.7.2/24", "dev", "lan0")
      try expect(["192.168.7.2/24", "192.168.7.1/32"])
      try pair.ip(alpha, "address", "delete", "192.168.7.2/24", "dev", "lan0")
      try expect(["192.168.7.1/24"])
      pair.expectSameMaster(since: mark)
      #expect(!pair.loggedEvents(of: pair.alpha).has("addresses"))
      try handOver(to: pair.beta, pair)
      try expect([])
    }
  }
}
