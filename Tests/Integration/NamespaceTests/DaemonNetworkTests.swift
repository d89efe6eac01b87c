// Networks other than the drill's: IPv6 throughout, and a second path that keeps the session when the first is cut.

import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Networks")
  struct DaemonNetworkTests {
    private static let virtual = "fd00:77::100"

    @Test("Peers and address may be IPv6", .enabled(if: access("/proc/net/if_inet6", F_OK) == 0, "needs IPv6"))
    func ipv6() throws {
      try Cluster.inLab { pair in
        let (alpha, beta, client) = (pair.alpha, pair.beta, pair.lab.clientNamespace)
        let addresses = ["fd00:77::1", "fd00:77::2"]
        for (namespace, address) in zip([alpha.namespace, beta.namespace, client], addresses + ["fd00:77::9"]) {
          try pair.ip(namespace, "addr", "add", address + "/64", "dev", "eth0", "nodad")
        }
        var plan = DaemonPlan()
        plan.nodeAddresses = addresses.map { [$0] }
        plan.virtualAddresses = [Self.virtual + "/64"]
        for host in pair.hosts {
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: alpha)
        #expect(pair.peer(of: alpha)?.paths.map(\.remote) == ["fd00:77::2"])
        try expectAddress(on: alpha, notOn: beta, pair)

        // The client's neighbour entry names alpha and is not probed, so only the advertisement can correct it.
        let neighbor = [Self.virtual, "lladdr", "02:ba:00:00:00:01", "dev", "eth0", "nud", "stale"]
        try Tool.run(["ip", "-n", client, "-6", "neigh", "replace"] + neighbor)
        let (status, output) = try pair.baton(alpha, "handover", "web", "--to", "beta")
        #expect(status == 0, "\(output)")
        try pair.waitUntilSettled(master: beta)
        try expectAddress(on: beta, notOn: alpha, pair)
        try pair.wait(for: "the client to know beta's hardware address") {
          let known = try? pair.ip(client, "-6", "neigh", "show", Self.virtual)
          return known?.contains("lladdr 02:ba:00:00:00:02") ?? false
        }
      }
    }

    @Test("Neighbours learn a new MAC address at once, and where an address on lo is", arguments: ["eth0", "lo"])
    func neighbours(interface: String) throws {
      var plan = DaemonPlan()
      (plan.interface, plan.preempt) = (interface, false)
      if interface == "lo" { plan.virtualAddresses = [Lab.virtualAddress + "/32"] }
      try Cluster.settled(plan) { pair in
        let client = pair.lab.clientNamespace
        func waitUntilKnown(at address: String) throws {
          try pair.wait(for: "the client to know \(address)") {
            let known = try? pair.ip(client, "neigh", "show", Lab.virtualAddress)
            return known?.contains("lladdr \(address)") ?? false
          }
        }
        // The client sends no ARP request while its entry is valid.
        func believe(_ address: String) throws {
          try pair.ip(
            client,
            "neigh",
            "replace",
            Lab.virtualAddress,
            "lladdr",
            address,
            "dev",
            "eth0",
            "nud",
            "reachable"
          )
        }
        let mark = try pair.mark()
        try believe("02:ba:00:00:00:01")
        try pair.ip(pair.alpha.namespace, "link", "set", "eth0", "address", "02:ba:00:00:00:77")
        try waitUntilKnown(at: "02:ba:00:00:00:77")
        pair.expectSameMaster(since: mark)
        try pair.waitUntilSettled(master: pair.alpha)
        let (status, output) = try pair.baton(pair.alpha, "handover", "web", "--to", "beta")
        #expect(status == 0, "\(output)")
        try waitUntilKnown(at: "02:ba:00:00:00:02")
      }
    }

    @Test("A foreign host that has the address is named; a peer never is")
    func foreignOwner() throws {
      try Cluster.settled { pair in
        let client = pair.lab.clientNamespace
        let mark = try pair.mark()
        try pair.ip(client, "addr", "add", Lab.virtualAddress + "/24", "dev", "eth0")
        // An ARP request broadcasts its sender's address.
        let question = ["ping", "-c", "1", "-W", "1", "-I", Lab.virtualAddress, "10.77.0.77"]
        _ = try? Tool.run(["ip", "netns", "exec", client] + question)
        try pair.wait(for: "the journal to say so") {
          pair.events(of: pair.alpha).contains { $0.kind == "conflict" && $0.fields["address"] == Lab.virtualAddress }
        }
        #expect(pair.group(on: pair.alpha)?.warnings.count == 1)
        pair.expectSameMaster(since: mark)
        #expect(try !pair.journal(of: pair.beta).contains { $0.kind == "conflict" })
      }
    }

    @Test("A copy of a host, with its own address, is named")
    func copiedHost() throws {
      try Cluster.settled { pair in
        let (client, address) = (pair.lab.clientNamespace, pair.alpha.addresses[0])
        try pair.ip(client, "addr", "add", address + "/24", "dev", "eth0")
        let question = ["ping", "-c", "1", "-W", "1", "-I", address, "10.77.0.77"]
        _ = try? Tool.run(["ip", "netns", "exec", client] + question)
        try pair.wait(for: "the log to say so") {
          pair.log(of: pair.alpha).contains("\(address), an address of this node, is also in use by another host")
        }
        #expect(!pair.log(of: pair.beta).contains("is also in use by another host"))
      }
    }

    /// An address that answers at once, brings no route for its prefix, and is no source of the host's own connections.
    private func expectAddress(on holder: Host, notOn other: Host, _ pair: Cluster<DaemonPlan>) throws {
      let line = try #require(pair.line(about: Self.virtual, on: holder))
      for word in ["\(Self.virtual)/128", "nodad", "noprefixroute", "deprecated"] {
        #expect(line.contains(word), "\(line)")
      }
      #expect(!line.contains("tentative") && !line.contains("dadfailed"), "\(line)")
      #expect(!pair.has(Self.virtual, other))
    }

    @Test("With one path cut the other keeps the session", arguments: [0, 1])
    func twoPaths(cut: Int) throws {
      try Cluster.settled(paths: 2) { pair in
        let mark = try pair.mark()
        try pair.inject(.pathCut(cut))
        try pair.wait(for: "path \(cut + 1) to be down on both hosts") {
          pair.hosts.allSatisfy { paths($0, pair)[cut] == .down }
        }
        try pair.expectToLast("the hosts hear each other") {
          pair.hosts.allSatisfy { paths($0, pair)[1 - cut] != .down && pair.peer(of: $0)?.state != .dead }
        }
        try pair.wait(for: "the other path to be up, and it alone") {
          pair.hosts.allSatisfy { paths($0, pair)[1 - cut] == .up && paths($0, pair)[cut] == .down }
        }
        pair.expectSameMaster(since: mark)
        try pair.heal()
        try pair.wait(for: "both paths to be up again") {
          pair.hosts.allSatisfy { paths($0, pair) == [.up, .up] }
        }
        pair.expectSameMaster(since: mark)
      }
    }

    private func paths(_ host: Host, _ pair: Cluster<DaemonPlan>) -> [PathReport.State] {
      let states = pair.peer(of: host)?.paths.map(\.state) ?? []
      return states.count == 2 ? states : [.unknown, .unknown]
    }
  }
}
