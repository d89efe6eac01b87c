// Tests faults that appear only with many groups: buffers that fill, and work that grows quadratically.

import Base
import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Many groups")
  struct ManyGroupsTests {
    @Test("Nodes that are switched off do not keep the others from hearing each other")
    func absentNodes() throws {
      let count = 200 / BatonTests.pace
      try inLab(groups: count, absent: 5) { pair in
        try pair.expectToLast("alpha alone has them", for: .seconds(7)) { held(in: pair) == [count, 0] }
        for host in pair.hosts { #expect(!pair.log(of: host).contains("EAGAIN")) }
      }
    }

    @Test("Hundreds of addresses that somebody removes come back, and the log has a few lines of that")
    func flushedAddresses() throws {
      try inLab(groups: 300) { pair in
        try pair.ip(pair.alpha.namespace, "address", "flush", "dev", "eth0", "to", "10.88.0.0/16")
        try pair.wait(for: "alpha to put them back") {
          pair.loggedEvents(of: pair.alpha).has("addresses", ["cause": nil]) && held(in: pair) == [300, 0]
        }
        #expect(pair.loggedEvents(of: pair.alpha).count { ["addresses", "routes", "lease"].contains($0.kind) } < 100)
      }
    }

    @Test("The virtual routers of a link share a socket, and each hears its own master")
    func virtualRouters() throws {
      try inLab(groups: 200, each: { "protocol: vrrp, virtual-router: \($0)," }) { pair in
        try pair.expectToLast("alpha alone has them", for: .seconds(5)) { held(in: pair) == [200, 0] }
        let sockets = try #require(Files.text(of: "/proc/\(try pair.agent(of: pair.beta))/net/raw"))
        // Where others have a port, raw sockets have their protocol.
        #expect(sockets.split(separator: "\n").count { $0.contains(":0070 ") } == 1)
        try pair.inject(.powerOff(pair.alpha))
        try pair.wait(for: "beta to take over") { held(in: pair)[1] == 200 }
        try pair.expectToLast("beta keeps them") { held(in: pair)[1] == 200 }
      }
    }

    @Test("Virtual routers get their socket when the shortage is over that kept it from them")
    func lateSocket() throws {
      try inLab(groups: 3, each: { "protocol: vrrp, virtual-router: \($0)," }) { pair in
        let limit = ["ip", "netns", "exec", pair.beta.namespace, "sysctl", "--write"]
        try pair.end(pair.beta, by: SIGTERM)
        try Tool.run(limit + ["net.ipv4.igmp_max_memberships=0"])
        try pair.start(on: pair.beta)
        let warnings = {
          pair.log(of: pair.beta).split(separator: "\n").count { $0.contains("no advertisements are received") }
        }
        try pair.wait(for: "beta to say so") { warnings() > 0 }
        try pair.expectToLast("it says so once", for: .seconds(3)) { warnings() == 1 }
        try Tool.run(limit + ["net.ipv4.igmp_max_memberships=20"])
        try pair.wait(for: "beta to hear alpha") {
          pair.log(of: pair.beta).contains("is open now") && held(in: pair) == [3, 0]
        }
      }
    }

    @Test("The hooks of more groups than the agent starts with descriptors all run, side by side")
    func hooks() throws {
      let hook = "hooks: { master: [/bin/sleep, '5'], timeout: 60s },"
      // With a thousand, one turn of a debug agent can take the 250 ms after which it enters hold-down.
      try inLab(groups: 300, interval: "2s", descriptors: 256, each: { _ in hook }) { pair in
        let runs = { pair.status(of: pair.alpha)?.groups.compactMap { $0.hooks?.first?.last } ?? [] }
        try pair.wait(for: "all hooks to end", atMost: .seconds(40)) {
          MonotonicClock.sleep(for: .seconds(2))
          return runs().count == 300
        }
        #expect(Set(runs().filter { !$0.succeeded }.map(\.result)) == [])
      }
    }

    /// Gives a pair to a test once alpha has all groups.
    ///
    /// - Parameters:
    ///   - absent: How many more nodes the file names, whose addresses nobody has.
    ///   - descriptors: The soft limit of open files; by default systemd's.
    ///   - keys: Further YAML keys of a group, by its number.
    private func inLab(
      groups: Int,
      absent: Int = 0,
      interval: String = "500ms",
      descriptors: Int = 1024,
      each keys: (Int) -> String = { _ in "" },
      _ body: (Cluster<DaemonPlan>) throws -> Void
    ) throws {
      try Cluster.inLab { pair in
        let nodes =
          pair.hosts.map { ($0.name, $0.addresses[0]) } + (0..<absent).map { ("off\($0)", "10.77.0.\(50 + $0)") }
        let priorities = nodes.enumerated().map { "\($1.0): \(200 - 20 * $0)" }.joined(separator: ", ")
        let lines = (1...groups).map {
          "  g\($0): { \(keys($0)) virtual-addresses: [10.88.\($0 / 256).\($0 % 256)/32 on eth0], priority: { \(priorities) } }"
        }
        for host in pair.hosts {
          let text = """
            cluster: lab
            node: \(host.name)
            key-file: key
            safety: available
            heartbeat: { interval: \(interval) }
            nodes: { \(nodes.map { "\($0): { address: \($1) }" }.joined(separator: ", ")) }
            groups:
            \(lines.joined(separator: "\n"))

            """
          try Files.write(text, to: pair.configurationPath(on: host))
          try pair.start(on: host, environment: ["prlimit", "--nofile=\(descriptors):"])
        }
        try pair.wait(for: "alpha to have all", atMost: .seconds(60)) { held(in: pair) == [groups, 0] }
        try body(pair)
      }
    }

    /// How many virtual addresses each host has.
    private func held(in pair: Cluster<DaemonPlan>) -> [Int] {
      pair.hosts.map { host in
        let listing = try? pair.ip(host.namespace, "-oneline", "address", "show", "to", "10.88.0.0/16")
        return (listing ?? "").split(separator: "\n").count
      }
    }
  }
}
