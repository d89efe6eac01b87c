// The host's own network is changed under a running daemon: by a DHCP client, and by a program that makes the interface a port.

import Control
import Drill
import Election
import Testbed
import Testing

@Suite("A host that changes", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct HostChangeTests {
  private static let addresses = [Lab.virtualAddress, "10.77.0.101", Lab.virtualAddress6]

  private static func batch(_ commands: [String], on host: Host) throws {
    try Tool.run(["ip", "-n", host.namespace, "-batch", "-"], input: commands.joined(separator: "\n") + "\n")
  }

  private func withPair(_ plan: DaemonPlan, isVRRP: Bool = false, _ body: (Cluster<DaemonPlan>) throws -> Void) throws {
    try Cluster.inLab { pair in
      try pair.lab.enableIPv6()
      for host in pair.hosts {
        let vrrp = "\n    protocol: vrrp\n    virtual-router: 51\n    vrrp: { interval: 300ms }\n"
        let text = plan.text(for: host, in: pair.lab) + (isVRRP ? vrrp : "")
        try Files.write(text, to: pair.configurationPath(on: host))
        try pair.start(on: host)
        try pair.wait(for: "alpha to be master") { pair.has(Lab.virtualAddress, pair.alpha) }
      }
      try pair.wait(for: "beta to be ready") {
        serves(pair.alpha, pair) && pair.group(on: pair.alpha)?.standbys.count == 1
      }
      try body(pair)
    }
  }

  private func serves(_ master: Host, _ pair: Cluster<DaemonPlan>) -> Bool {
    pair.hosts.allSatisfy { host in
      guard let group = pair.group(on: host) else { return false }
      return group.state == (host == master ? .master : .backup)
        && group.virtualAddresses.allSatisfy { $0.present == (host == master) }
    }
  }

  // MARK: The host's own address comes back

  private func source(towards destination: String, _ pair: Cluster<DaemonPlan>) -> String? {
    let words = (try? pair.ip(pair.alpha.namespace, "route", "get", destination))?.split(separator: " ") ?? []
    return words.drop { $0 != "src" }.dropFirst().first.map(String.init)
  }

  @Test("An own address that is added again is the source again, and the VIPs keep their connections and routes")
  func ownAddressReturns() throws {
    var plan = DaemonPlan()
    plan.virtualAddresses = [Self.addresses[0] + "/32", Self.addresses[1] + "/32", Self.addresses[2] + "/64"]
    try withPair(plan) { pair in
      let (alpha, own) = (pair.alpha, pair.alpha.addresses[0])
      let connections = try Self.addresses.map {
        try Connection(from: pair.lab.clientNamespace, to: $0, servedIn: alpha.namespace)
      }
      let mark = try pair.mark()
      // The link-scoped address comes first in the list, and is no source beyond the link.
      try Self.batch(
        [
          "address add 169.254.7.1/16 dev eth0 scope link", "route add 10.77.0.0/25 dev eth0",
          "route add default via 10.77.0.9", "route add 10.99.0.0/24 via 10.77.0.9 src \(Self.addresses[1])",
          "address delete \(own)/24 dev eth0", "address delete 2001:db8::1/64 dev eth0",
          "address add \(own)/32 dev eth0", "address add 2001:db8::1/64 dev eth0 nodad",
        ],
        on: alpha
      )
      try pair.wait(for: "the own address to be the source") { source(towards: "192.0.2.1", pair) == own }
      #expect(source(towards: "2001:db8::9", pair) == "2001:db8::1")
      #expect(source(towards: "10.99.0.1", pair) == Self.addresses[1])
      let list = try pair.ip(alpha.namespace, "-4", "-brief", "address", "show", "dev", "eth0", "scope", "global")
      #expect(
        list.split(whereSeparator: \.isWhitespace).dropFirst(2).map(String.init)
          == [own, Self.addresses[0], Self.addresses[1]].map { $0 + "/32" }
      )
      #expect(pair.line(about: Self.addresses[0], on: alpha)?.contains("forever") == false)
      for connection in connections { #expect(connection.carries() && connection.answers()) }
      try pair.waitUntilSettled(master: alpha)
      pair.expectSameMaster(since: mark)
      for kind in [EventKind.addresses, .lease] { #expect(!pair.loggedEvents(of: alpha).has(kind)) }
    }
  }

  // MARK: The interface becomes a port

  private func enslave(_ host: Host) throws {
    let own = host.addresses[0] + "/24"
    try Self.batch(
      [
        "link add br-ex address 02:bb:00:00:00:0\(host.number) type bridge", "link set br-ex up",
        "address add \(own) dev br-ex", "link set eth0 master br-ex", "address delete \(own) dev eth0",
      ],
      on: host
    )
  }

  private func free(_ host: Host) throws {
    try Self.batch(["address add \(host.addresses[0])/24 dev eth0", "link delete br-ex"], on: host)
  }

  private func expectAnswer(_ pair: Cluster<DaemonPlan>, sourceLocation: SourceLocation = #_sourceLocation) {
    let ping = ["ip", "netns", "exec", pair.lab.clientNamespace, "ping", "-c", "1", "-w", "3", Lab.virtualAddress]
    #expect((try? Tool.run(ping)) != nil, sourceLocation: sourceLocation)
  }

  @Test("A master on a bridge's port keeps serving until another node is without that fault", arguments: [false, true])
  func bridgePort(isVRRP: Bool) throws {
    var plan = DaemonPlan()
    plan.preempt = false
    try withPair(plan, isVRRP: isVRRP) { pair in
      let (alpha, beta) = (pair.alpha, pair.beta)
      let lacking = { pair.group(on: alpha)?.nodes.map(\.lacking) }
      let mark = try pair.mark()
      try enslave(beta)
      try pair.wait(for: "beta to report the fault") { lacking() == [0, 1] }
      try enslave(alpha)
      try pair.wait(for: "both to have the fault") { lacking() == [1, 1] }
      try pair.expectToLast("alpha serves") { serves(alpha, pair) }
      #expect(try pair.journal(of: alpha, since: mark.events[0]).allSatisfy { $0.kind != "transition" })
      try pair.ip(pair.lab.clientNamespace, "neighbour", "flush", "dev", "eth0")
      expectAnswer(pair)
      let cause = AddressFault.port(of: "br-ex").description
      #expect(pair.loggedEvents(of: alpha).has("addresses", ["cause": cause]))
      let group = try #require(pair.group(on: alpha))
      #expect((group.warnings + [group.reason]).contains { $0.contains(cause) })

      try free(beta)
      try pair.wait(for: "beta to take over") { serves(beta, pair) }
      expectAnswer(pair)
      try free(alpha)
      try pair.wait(for: "alpha's fault to end") { lacking() == [0, 0] }
      #expect(serves(beta, pair))

      try enslave(beta)
      try pair.wait(for: "beta to hand over") { serves(alpha, pair) }
      expectAnswer(pair)
    }
  }

  @Test("A node on a bridge's port takes over when it is the last one")
  func lastNode() throws {
    try withPair(DaemonPlan()) { pair in
      let beta = pair.beta
      try enslave(beta)
      try pair.wait(for: "beta to report the fault") { pair.group(on: pair.alpha)?.nodes.map(\.lacking) == [0, 1] }
      try pair.inject(.powerOff(pair.alpha))
      try pair.wait(for: "beta to take over") { pair.has(Lab.virtualAddress, beta) }
      expectAnswer(pair)
    }
  }
}
