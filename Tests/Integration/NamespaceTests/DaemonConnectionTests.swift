// Tests the fate of open connections when real daemons move a VIP.

import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("Connections and moves", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DaemonConnectionTests {
  private static let addresses: [String] = [Lab.virtualAddress, "2001:db8::100"]

  /// A pair with a VIP of each family, which stays where it is.
  private func withPair(_ change: (inout DaemonPlan) -> Void = { _ in }, _ body: (Cluster<DaemonPlan>) throws -> Void)
    throws
  {
    var plan = DaemonPlan()
    (plan.virtualAddresses, plan.preempt) = ([Self.addresses[0] + "/24", Self.addresses[1] + "/64"], false)
    change(&plan)
    try Cluster.inLab { pair in
      for (number, namespace) in Self.namespaces(pair).enumerated() {
        try Self.shell(namespace, "sysctl -qw net.ipv6.conf.all.disable_ipv6=0 net.ipv6.conf.default.disable_ipv6=0")
        try pair.ip(namespace, "address", "add", "2001:db8::\(number + 1)/64", "dev", "eth0", "nodad")
      }
      try pair.startAndSettle(plan)
      try body(pair)
    }
  }

  private static func namespaces(_ pair: Cluster<DaemonPlan>) -> [String] {
    pair.hosts.map(\.namespace) + [pair.lab.clientNamespace]
  }

  private static func shell(_ namespace: String, _ script: String) throws {
    try Tool.run(["ip", "netns", "exec", namespace, "sh", "-ec", script])
  }

  private static func reaches(_ address: String, from namespace: String) -> Bool {
    (try? shell(namespace, "ping -c 1 -W 0.2 \(address)")) != nil
  }

  /// Connections to both VIPs on alpha.
  private func connect(_ pair: Cluster<DaemonPlan>, from namespaces: [String]) throws -> [Connection] {
    try namespaces.flatMap { source in
      try Self.addresses.map { try Connection(from: source, to: $0, servedIn: pair.alpha.namespace) }
    }
  }

  private func awaitList(of count: Int, _ pair: Cluster<DaemonPlan>) throws {
    try pair.wait(for: "beta to have the list") { pair.group(on: pair.beta)?.connections?.listed == count }
  }

  @Test("A handover ends both ends of all connections, from anywhere, and says so", arguments: [nil, 51] as [Int?])
  func handover(virtualRouter: Int?) throws {
    try withPair({ $0.virtualRouter = virtualRouter }) { pair in
      let connections: [Connection] = try connect(pair, from: Self.namespaces(pair))
      let bystander = try Connection(
        from: pair.lab.clientNamespace,
        to: pair.alpha.addresses[0],
        servedIn: pair.alpha.namespace
      )
      #expect(try pair.baton(pair.alpha, "handover", "web").status == 0)
      try pair.wait(for: "all to end") { connections.allSatisfy(\.isEnded) }
      try pair.wait(for: "the events") {
        pair.hosts.allSatisfy { pair.events(of: $0).contains { $0.kind == "reset" } }
      }
      #expect(bystander.carries())
      let counts = try #require(pair.group(on: pair.alpha)?.connections)
      #expect(counts.aborted == 8 && counts.tickled == 0 && counts.drained == 0)
      let metrics: String = try pair.baton(pair.beta, "metrics").output
      #expect(metrics.split(separator: "\n").contains { $0.contains("method=\"tickle\"") && !$0.hasSuffix(" 0") })
      #expect(pair.hosts.allSatisfy { pair.status(of: $0)?.rejectedDatagrams["dropped"] == 0 })
    }
  }

  @Test("So it does with a new connection that is translated to a VIP, which is gone when the master lists it")
  func translatedToVIP() throws {
    let target = "10.77.0.101"
    try withPair({ $0.virtualAddresses.append(target + "/24") }) { pair in
      let rules = "type nat hook prerouting priority -100; tcp dport 7000 dnat to \(target);"
      try pair.nft(pair.alpha, "table ip nat { chain in { \(rules) }; }")
      let connection =
        try Connection(from: pair.lab.clientNamespace, to: Lab.virtualAddress, servedIn: pair.alpha.namespace)
      #expect(try pair.baton(pair.alpha, "handover", "web").status == 0)
      try pair.wait(for: "both ends to end") { connection.isEnded }
    }
  }

  @Test("So does an agent that is stopped or killed", arguments: [SIGTERM, SIGKILL])
  func end(signal: Int32) throws {
    try withPair({ $0.allowsRideThrough = false }) { pair in
      let connections: [Connection] = try connect(pair, from: Self.namespaces(pair))
      if signal == SIGTERM {
        try pair.end(pair.alpha, by: signal)
      } else {
        kill(try pair.agent(of: pair.alpha), signal)
      }
      try pair.wait(for: "all to end") { connections.allSatisfy(\.isEnded) }
    }
  }

  @Test("After a power failure the clients are reset, a container's too, and forwarded traffic is left alone")
  func powerOff() throws {
    try withPair { pair in
      let inner: [String] = try ["container", "server"].enumerated().map { number, name in
        try pair.lab.addHost(name, number: 10 + number, address: "10.77.0.\(20 + number)").namespace
      }
      try Self.shell(pair.alpha.namespace, "ip link add veth0 type veth peer name in0 netns \(inner[0])")
      try Self.shell(
        inner[0],
        "ip link set eth0 down; ip addr add 172.17.0.2/24 dev in0; ip link set in0 up; ip route add default via 172.17.0.1"
      )
      try Self.shell(pair.alpha.namespace, Self.publishing)
      try pair.wait(for: "the bridge to forward") { Self.reaches("172.17.0.2", from: pair.alpha.namespace) }
      let client: String = pair.lab.clientNamespace
      let published = try Connection(
        from: client,
        to: Lab.virtualAddress,
        port: 7001,
        servedIn: inner[0]
      )
      let forwarded = try Connection(
        from: client,
        to: Lab.virtualAddress,
        port: 7002,
        servedIn: inner[1]
      )
      let connections: [Connection] = try connect(pair, from: [client, pair.beta.namespace]) + [published]
      try awaitList(of: 5, pair)
      try pair.inject(.powerOff(pair.alpha))
      try pair.wait(for: "the clients to be reset") { connections.allSatisfy(\.isClientEnded) }
      #expect(!forwarded.isClientEnded)
    }
  }

  /// A container's published port, and one that is forwarded to another host.
  private static let publishing: String = """
    ip link add docker0 type bridge; ip link set veth0 master docker0 up; ip addr add 172.17.0.1/24 dev docker0; ip link set docker0 up
    sysctl -qw net.ipv4.ip_forward=1
    nft 'table ip nat {
      chain in { type nat hook prerouting priority -100; tcp dport 7001 dnat to 172.17.0.2; tcp dport 7002 dnat to 10.77.0.21; }
      chain out { type nat hook postrouting priority 100; tcp dport 7002 masquerade; }
    }'
    """

  @Test("Connections survive a reload, a split brain and a restart without a successor")
  func survival() throws {
    try withPair { pair in
      let connections: [Connection] = try connect(pair, from: [pair.lab.clientNamespace, pair.alpha.namespace])
      try awaitList(of: 6, pair)
      try pair.reload(pair.alpha)
      try pair.inject(.heartbeatsBlocked)
      try pair.wait(for: "a split brain") { pair.group(on: pair.beta)?.state == .master }
      try pair.expectToLast("nobody is reset", for: .seconds(1)) { !connections.contains(where: \.isClientEnded) }
      try pair.heal()
      try pair.waitUntilSettled(master: pair.alpha)
      for host in [pair.beta, pair.alpha] { try pair.end(host, by: SIGTERM) }
      try pair.start(on: pair.alpha)
      try pair.wait(for: "alpha to serve again") { Self.addresses.allSatisfy { pair.has($0, pair.alpha) } }
      #expect(connections.allSatisfy { $0.carries() })
    }
  }

  @Test("Behind a filter that drops invalid packets, a client that was reset reconnects from its old port")
  func oldPort() throws {
    try withPair { pair in
      let filter = "table inet f { chain i { type filter hook input priority 0; ct state invalid counter drop; }; }"
      for host in pair.hosts { try pair.nft(host, filter) }
      func connect(to host: Host) throws -> [Connection] {
        try Self.addresses.enumerated().map {
          try Connection(from: pair.lab.clientNamespace, 871 + UInt16($0), to: $1, servedIn: host.namespace)
        }
      }
      var connections = try connect(to: pair.alpha)
      #expect(try pair.baton(pair.alpha, "handover", "web").status == 0)
      try pair.wait(for: "the clients to be reset") { connections.allSatisfy(\.isClientEnded) }
      connections = []
      // The filter counts the SYNs that it drops.
      try pair.nft(pair.beta, "insert rule inet f i tcp flags syn ct state invalid counter drop")
      connections = try connect(to: pair.beta)
      #expect(connections.allSatisfy { $0.carries() })
      try Self.shell(pair.beta.namespace, "nft list table inet f | grep 'syn.*packets 0 '")
      try pair.wait(for: "the exemption to be removed") {
        (try? Self.shell(pair.beta.namespace, "! nft list tables | grep tickles")) != nil
      }
      // Alpha's filter must not judge these by the entries of the first connections.
      #expect(try pair.baton(pair.beta, "handover", "web").status == 0)
      try pair.wait(for: "the clients to be reset again") { connections.allSatisfy(\.isClientEnded) }
    }
  }

  @Test("Tickles that the firewall drops give a warning, and are not counted")
  func closedOutput() throws {
    try withPair { pair in
      let rules = "type filter hook output priority 0; ct state established accept; meta l4proto tcp drop;"
      try pair.nft(pair.beta, "table inet f { chain o { \(rules) }; }")
      let connections = try connect(pair, from: [pair.lab.clientNamespace])
      #expect(try pair.baton(pair.alpha, "handover", "web").status == 0)
      try pair.wait(for: "the warning") { pair.log(of: pair.beta).contains("accept untracked TCP from the VIP") }
      try pair.expectToLast("no reset is reported", for: .milliseconds(500)) {
        !pair.events(of: pair.beta).contains { $0.kind == "reset" }
      }
      #expect(!connections[0].isClientEnded)
    }
  }

  @Test("Where pings are dropped, a split brain resets nobody")
  func unansweredPings() throws {
    try withPair({ $0.pingsVIP = true }) { pair in
      let rules = "type filter hook input priority 0; icmp type echo-request drop; icmpv6 type echo-request drop;"
      try pair.nft(pair.alpha, "table inet f { chain i { \(rules) }; }")
      let connections = try connect(pair, from: [pair.lab.clientNamespace])
      try awaitList(of: 2, pair)
      try pair.inject(.heartbeatsBlocked)
      try pair.wait(for: "a split brain") { pair.group(on: pair.beta)?.state == .master }
      try pair.expectToLast("nobody is reset", for: .seconds(1)) { !connections.contains(where: \.isClientEnded) }
    }
  }

  @Test("baton check names a firewall that would swallow the resets")
  func strictFirewall() throws {
    try Cluster.inLab { pair in
      try pair.write(DaemonPlan(), on: pair.alpha)
      try pair.nft(
        pair.alpha,
        "table inet f { chain i { type filter hook input priority 0; ct state invalid drop; }; }"
      )
      #expect(try pair.check(on: pair.alpha, "--strict").status == 0)
      try Self.shell(pair.alpha.namespace, "sysctl -qw net.netfilter.nf_conntrack_tcp_loose=0")
      #expect(try pair.check(on: pair.alpha).output.contains("sysctl net.netfilter.nf_conntrack_tcp_loose=1"))
    }
  }
}
