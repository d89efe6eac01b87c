// Tests the fate of connections with an end in a container when real daemons move a VIP.

import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("Containers and moves", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct ContainerConnectionTests {
  private static let addresses: [String] = [Lab.virtualAddress, "2001:db8::100"]

  /// Hosts that each have a container with a service and one with clients, in the same subnets.
  private struct Site {
    let pair: Cluster<DaemonPlan>
    var services: [String] = []
    var clients: [String] = []

    /// Connects to both VIPs on alpha. Port 7000 is published, and 7001 is the host's own.
    func connect(from sources: [String], port: UInt16 = 7000) throws -> [Connection] {
      let server = port == 7000 ? services[0] : pair.alpha.namespace
      return try sources.flatMap { source in
        try addresses.map { try Connection(from: source, to: $0, port: port, servedIn: server) }
      }
    }

    func awaitList(of count: Int) throws {
      try pair.wait(for: "beta to have the list") { pair.group(on: pair.beta)?.connections?.listed == count }
    }

    func handOver() throws { #expect(try pair.baton(pair.alpha, "handover", "web", "--to", "beta").status == 0) }
  }

  private static let engine = """
    ip link add docker0 up type bridge mcast_snooping 0
    ip address add 172.17.0.1/24 dev docker0; ip address add fd17::1/64 dev docker0
    sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
    nft 'table inet engine {
      chain ports { tcp dport 7000 dnat ip to 172.17.0.2; tcp dport 7000 dnat ip6 to fd17::2; }
      chain in { type nat hook prerouting priority -100; fib daddr type local jump ports; }
      chain out { type nat hook postrouting priority 100; oifname docker0 jump hairpin; oifname eth0 iifname docker0 masquerade; }
      chain hairpin { ip saddr 172.17.0.0/24 ct status dnat masquerade; ip6 saddr fd17::/64 ct status dnat masquerade; }
      chain through { type filter hook forward priority 0; ct state invalid drop; }
    }'
    """

  private static func shell(_ namespace: String, _ script: String) throws {
    let ipv6 =
      "sysctl -qw net.ipv6.conf.all.disable_ipv6=0 net.ipv6.conf.default.disable_ipv6=0 net.ipv6.conf.default.accept_dad=0"
    try Tool.run(["ip", "netns", "exec", namespace, "sh", "-ec", "\(ipv6)\n\(script)"])
  }

  private static func addContainer(_ number: Int, to host: Host, at index: Int, _ pair: Cluster<DaemonPlan>) throws
    -> String
  {
    let id = 10 * (index + 1) + number
    let inner = try pair.lab.addHost("box\(id)", number: id, address: "10.77.0.\(id + 110)").namespace
    try shell(inner, "ip link set eth0 down")
    try shell(
      host.namespace,
      "ip link add v\(number) type veth peer name in0 netns \(inner); ip link set v\(number) master docker0 up"
    )
    try shell(
      inner,
      """
      ip link set in0 up; ip address add 172.17.0.\(number)/24 dev in0; ip address add fd17::\(number)/64 dev in0 nodad
      ip route add default via 172.17.0.1; ip route add default via fd17::1
      """
    )
    return inner
  }

  private func withSite(size: Int = 2, _ change: (inout DaemonPlan) -> Void = { _ in }, _ body: (Site) throws -> Void)
    throws
  {
    var plan = DaemonPlan()
    (plan.virtualAddresses, plan.preempt) = ([Self.addresses[0] + "/24", Self.addresses[1] + "/64"], false)
    plan.priorities = Array([200, 150, 100].prefix(size))
    change(&plan)
    try Cluster<DaemonPlan>.inLab(size: size) { pair in
      var site = Site(pair: pair)
      for (index, namespace) in (pair.hosts.map(\.namespace) + [pair.lab.clientNamespace]).enumerated() {
        try Self.shell(namespace, "ip address add 2001:db8::\(index + 1)/64 dev eth0 nodad")
      }
      for (index, host) in pair.hosts.enumerated() {
        try Self.shell(host.namespace, Self.engine)
        site.services.append(try Self.addContainer(2, to: host, at: index, pair))
        site.clients.append(try Self.addContainer(3, to: host, at: index, pair))
      }
      try pair.startAndSettle(plan)
      try body(site)
    }
  }

  @Test(arguments: [nil, SIGTERM, SIGKILL] as [Int32?])
  func `a move resets the socket of a service in a container`(signal: Int32?) throws {
    try withSite({ $0.allowsRideThrough = false }) { site in
      let pair = site.pair
      let connections = try site.connect(from: [pair.lab.clientNamespace, pair.beta.namespace])
      let bystander = try Connection(
        from: pair.lab.clientNamespace,
        to: pair.alpha.addresses[0],
        servedIn: site.services[0]
      )
      try site.awaitList(of: 4)
      switch signal {
      case nil: try site.handOver()
      case SIGTERM?: try pair.end(pair.alpha, by: SIGTERM)
      default: kill(try pair.agent(of: pair.alpha), SIGKILL)
      }
      try pair.wait(for: "both ends to end") { connections.allSatisfy(\.isEnded) }
      #expect(bystander.carries())
      try pair.wait(for: "the table to be removed") {
        (try? Self.shell(pair.alpha.namespace, "! nft list tables | grep containers")) != nil
      }
    }
  }

  @Test(arguments: [7000, 7001] as [UInt16])
  func `a move resets the clients in containers on all nodes, and counts none twice`(port: UInt16) throws {
    try withSite(size: 3) { site in
      let pair = site.pair
      let connections = try site.connect(from: site.clients, port: port)
      try site.handOver()
      try pair.wait(for: "both ends to end") { connections.allSatisfy(\.isEnded) }
      try pair.wait(for: "the events") { [pair.alpha, pair.beta].allSatisfy { pair.events(of: $0).has("reset") } }
      // Beta cannot reach alpha's two clients. Its own two may have been reset before it has looked for them.
      let counts = try #require(pair.group(on: pair.beta)?.connections)
      #expect(counts.tickled >= 2 && counts.tickled <= 4)
    }
  }

  @Test func `a power failure resets the clients in containers on the other nodes`() throws {
    try withSite(size: 3, { $0.allowsRideThrough = false }) { site in
      let connections = try site.connect(from: Array(site.clients.dropFirst()))
      try site.awaitList(of: 4)
      try site.pair.inject(.powerOff(site.pair.alpha))
      try site.pair.wait(for: "the clients to be reset") { connections.allSatisfy(\.isClientEnded) }
    }
  }

  @Test func `a container keeps its socket until the drain is over`() throws {
    try withSite({ $0.drain = "2s" }) { site in
      let connections = try site.connect(from: [site.pair.lab.clientNamespace])
      try site.handOver()
      try site.pair.expectToLast("the connections drain", for: .milliseconds(500)) {
        connections.allSatisfy { $0.carries() && $0.answers() }
      }
      try site.pair.wait(for: "both ends to end") { connections.allSatisfy(\.isEnded) }
    }
  }

  @Test func `a container keeps its socket through a hiccup`() throws {
    try withSite { site in
      let pair = site.pair
      let connections = try site.connect(from: [pair.lab.clientNamespace] + site.clients)
      try site.awaitList(of: connections.count)
      try pair.inject(.freeze(pair.alpha))
      try pair.wait(for: "beta to stand in") { pair.group(on: pair.beta)?.state == .master }
      try pair.heal()
      try pair.waitUntilSettled(master: pair.alpha)
      #expect(connections.allSatisfy { $0.carries() && $0.answers() })
    }
  }
}
