// Hosts that cannot serve all addresses of a group: the rest is served all the same, by the host that can serve most.

import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Groups served in part")
  struct DaemonCoverageTests {
    /// How many of the group's addresses each host cannot serve, as a host sees it.
    private func lacking(_ pair: Cluster<DaemonPlan>) -> [Int?] {
      pair.group(on: pair.alpha)?.nodes.map(\.lacking) ?? []
    }

    private func answers(_ address: String, _ pair: Cluster<DaemonPlan>) -> Bool {
      let ping = ["ip", "netns", "exec", pair.lab.clientNamespace, "ping", "-c", "1", "-W", "1", address]
      return (try? Tool.run(ping)) != nil
    }

    private func turnIPv6(on isOn: Bool, _ host: Host) throws {
      let change = "echo \(isOn ? 0 : 1) > /proc/sys/net/ipv6/conf/eth0/disable_ipv6"
      try Tool.run(["ip", "netns", "exec", host.namespace, "sh", "-c", change])
    }

    @Test("A bridge without a carrier on both hosts costs its own address only, and the first to get one has the group")
    func bridge() throws {
      try Cluster.inLab { pair in
        for host in pair.hosts {
          try pair.ip(host.namespace, "link", "add", "br9", "type", "bridge")
          try pair.ip(host.namespace, "link", "add", "v9", "type", "veth", "peer", "name", "w9")
          try pair.ip(host.namespace, "link", "set", "v9", "master", "br9")
          for interface in ["br9", "v9"] { try pair.ip(host.namespace, "link", "set", interface, "up") }
        }
        var plan = DaemonPlan()
        plan.virtualAddresses += ["10.9.0.10/24 on br9"]
        for host in pair.hosts {
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.wait(for: "alpha to serve what it can") {
          pair.group(on: pair.alpha)?.virtualAddresses.map(\.present) == [true, false] && lacking(pair) == [1, 1]
        }
        #expect(answers(Lab.virtualAddress, pair))
        let group = try #require(pair.group(on: pair.alpha))
        #expect(group.warnings.contains("not all addresses can be served here: interface br9 has no carrier"))
        #expect(group.nodes.first?.eligible == true && group.nodes.first?.lacking == 1)

        try pair.ip(pair.beta.namespace, "link", "set", "w9", "up")
        try pair.wait(for: "beta to serve everything") {
          pair.group(on: pair.beta)?.virtualAddresses.map(\.present) == [true, true]
        }
        #expect(pair.group(on: pair.alpha)?.state == .backup)
      }
    }

    @Test("IPv6 that is switched off on a host does not take the IPv4 address down", arguments: [true, false])
    func family(isGated: Bool) throws {
      var plan = DaemonPlan()
      plan.isGated = isGated
      plan.virtualAddresses += ["fd00:77::100/64"]
      try Cluster.settled(plan) { pair in
        let mark = try pair.mark()
        try turnIPv6(on: false, pair.beta)
        try pair.wait(for: "beta to say that it lacks one") { lacking(pair) == [0, 1] }
        let (status, said) = try pair.baton(pair.alpha, "handover", "web")
        #expect(status != 0 && said.contains("beta cannot serve all addresses of web"), "\(said)")

        try turnIPv6(on: false, pair.alpha)
        try pair.wait(for: "both to lack one") { lacking(pair) == [1, 1] }
        #expect(answers(Lab.virtualAddress, pair))
        pair.expectSameMaster(since: mark)

        // The node that can serve more VIPs gets the group, despite its lower priority.
        try turnIPv6(on: true, pair.beta)
        try pair.wait(for: "beta to serve both") {
          pair.group(on: pair.beta)?.virtualAddresses.map(\.present) == [true, true]
        }
        try turnIPv6(on: true, pair.alpha)
        try pair.waitUntilSettled(master: pair.alpha)
      }
    }

    /// An address on the interface `v9`, and the command after which a host cannot serve it.
    static let hindrances = [
      ("10.9.0.10/24", "ip link set w9 down"),
      ("fd00:9::10/64", "ip link set v9 mtu 1200"),
      ("10.9.0.10/24", "ip address add 10.9.0.10/24 dev v9"),
      ("fd00:9::10/64", "ip address add fd00:9::10/64 dev v9 nodad"),
    ]

    @Test("An address that a reload brings is not tried where it cannot be served", arguments: hindrances)
    func reload(address: String, hindrance: String) throws {
      try Cluster.settled { pair in
        var plan = DaemonPlan()
        plan.virtualAddresses += ["\(address) on v9"]
        for host in pair.hosts {
          let commands = "ip link add v9 up type veth peer name w9 && ip link set w9 up && \(hindrance)"
          try Tool.run(["ip", "netns", "exec", host.namespace, "sh", "-c", commands])
          try pair.write(plan, on: host)
        }
        try pair.exchange(3)
        let addresses = { try pair.ip(pair.alpha.namespace, "-brief", "address", "show", "v9", "scope", "global") }
        let (mark, before) = (try pair.mark(), try addresses())
        // The backup first: a master that lacks more than it does would hand over.
        for host in pair.hosts.reversed() { try pair.reload(host) }
        try pair.wait(for: "both to lack one") { lacking(pair) == [1, 1] }
        try pair.exchange(3)
        pair.expectSameMaster(since: mark)
        #expect(try addresses() == before)
      }
    }

    @Test("One file serves hosts that call an interface by different names")
    func names() throws {
      try Cluster.inLab { pair in
        let beta = pair.beta.namespace
        try pair.ip(beta, "link", "set", "eth0", "down")
        try pair.ip(beta, "link", "set", "eth0", "name", "ens3")
        try pair.ip(beta, "link", "set", "ens3", "up")
        var plan = DaemonPlan()
        plan.otherName = "ens3"
        try pair.startAndSettle(plan)
        let (status, output) = try pair.baton(pair.alpha, "handover", "web")
        #expect(status == 0, "\(output)")
        try pair.waitUntilSettled(master: pair.beta)
        #expect(answers(Lab.virtualAddress, pair))
        #expect(try pair.journal(of: pair.alpha).allSatisfy { $0.kind != "configuration" })
      }
    }
  }
}
