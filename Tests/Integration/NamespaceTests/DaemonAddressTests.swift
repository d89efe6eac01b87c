// Tests nodes whose own address appears late, is behind NAT, or is behind a packet filter that forbids heartbeats.

import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("A node's own addresses")
  struct DaemonAddressTests {
    /// The addresses of alpha and beta, and their prefix length.
    static let places = [("10.77.0.51", "10.77.0.2", "24"), ("fd00:77::51", "fd00:77::2", "64")]

    @Test("One that comes late is used without a restart, and until then everybody is told", arguments: places)
    func late(own: String, other: String, prefix: String) throws {
      try Cluster.inLab { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        if own.contains(":") {
          try pair.ip(beta.namespace, "addr", "add", "\(other)/\(prefix)", "dev", "eth0", "nodad")
        }
        var plan = DaemonPlan()
        plan.nodeAddresses = [[own], [other]]
        for host in pair.hosts {
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        let complaint = "\(own), an address of this node, is not configured on any interface"
        try pair.wait(for: "the status to say so") { problem(on: alpha, pair)?.hasPrefix(complaint) ?? false }
        #expect(pair.events(of: alpha).has("path", ["local": own, "remote": nil]))
        #expect(pair.events(of: alpha).filter { $0.kind == "path" }.map(\.message) == [problem(on: alpha, pair)])
        let check = [BatonTests.programs + "/baton", "check", pair.configurationPath(on: alpha)]
        let said = try Tool.run(["ip", "netns", "exec", alpha.namespace] + check)
        #expect(said.contains("no interface of this host has `\(own)`"), "\(said)")

        try pair.ip(alpha.namespace, "addr", "add", "\(own)/\(prefix)", "dev", "eth0")
        try pair.waitUntilSettled(master: alpha)
        #expect(problem(on: alpha, pair) == nil)
      }
    }

    @Test("A host behind a translation binds to what it has; a filter that forbids heartbeats is named")
    func translated() throws {
      try Cluster.inLab { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        var plan = DaemonPlan()
        (plan.nodeAddresses, plan.bind) = ([["10.77.0.51"], beta.addresses], alpha.addresses[0])
        let rule = "ip daddr 10.77.0.51 dnat to \(alpha.addresses[0])"
        try pair.nft(beta, "add table ip translation")
        try pair.nft(beta, "add chain ip translation output { type nat hook output priority -100; }")
        try pair.nft(beta, "add rule ip translation output \(rule)")
        for host in pair.hosts {
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: alpha)

        try pair.nft(alpha, "add table ip filter")
        try pair.nft(alpha, "add chain ip filter output { type filter hook output priority 0; }")
        try pair.nft(alpha, "add rule ip filter output udp dport 7112 drop")
        try pair.wait(for: "the cause") { problem(on: alpha, pair)?.contains("EPERM") ?? false }
        let told = pair.events(of: alpha).filter { $0.kind == "path" }
        #expect(told.map { $0.fields["remote"] } == [beta.addresses[0]])
      }
    }

    private func problem(on host: Host, _ pair: Cluster<DaemonPlan>) -> String? {
      pair.peer(of: host)?.paths.first?.problem
    }
  }
}
