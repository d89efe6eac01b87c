// A standby whose probe reaches a container, while it would forward no client there.

import Control
import Drill
import FoundationEssentials
import Testbed
import Testing

extension BatonTests {
  @Suite struct ContainerForwardingTests {
    private let wall =
      "nft 'add table inet own; add chain inet own f { type filter hook forward priority 0; policy drop; }'"

    private func run(_ script: String, on host: Host) throws {
      try Tool.run(["ip", "netns", "exec", host.namespace, "sh", "-ec", script])
    }

    /// Publishes ports of two containers. The check reads only routes and rules, so they need not exist.
    private func publish(on host: Host) throws {
      let script = """
        ip link add docker0 up type bridge
        ip address add 172.17.0.1/16 dev docker0
        sysctl -qw net.ipv4.ip_forward=1
        iptables -w -t nat -A PREROUTING ! -i docker0 -p tcp --dport 8080 -j DNAT --to 172.17.0.2:80
        iptables -w -t nat -A PREROUTING ! -i docker0 -p tcp --dport 9000 -j DNAT --to 172.17.0.3
        """
      try run(script, on: host)
    }

    private var plan: DaemonPlan {
      var plan = DaemonPlan()
      plan.probes = "{ web: { tcp: '127.0.0.1:8080', on-failure: ignore } }"
      return plan
    }

    @Test func `the probed container's port is named with its cause, until the advice is followed`() throws {
      try Cluster.inLab { pair in
        func warnings(after script: String) throws -> String {
          try run(script, on: pair.alpha)
          let lines = try pair.diagnose(on: pair.alpha).output.split(separator: "\n")
          return lines.filter { $0.contains("forward") || $0.contains("ct original") }.joined(separator: "\n")
        }
        try publish(on: pair.alpha)
        try pair.write(plan, on: pair.alpha)
        #expect(try warnings(after: "iptables -w -A FORWARD -d 172.17.0.3 -j DROP") == "")
        #expect(try warnings(after: "sysctl -qw net.ipv4.ip_forward=0").contains("`net.ipv4.ip_forward` is 0"))
        let found = try warnings(after: "sysctl -qw net.ipv4.ip_forward=1; \(wall)")
        let remedy =
          "nft add rule inet own f meta l4proto tcp ct original ip daddr \(Lab.virtualAddress) "
          + "ct original proto-dst 8080 accept"
        #expect(found.contains("TCP port 8080") && !found.contains("9000") && found.contains(remedy), "\(found)")
        #expect(try warnings(after: remedy) == "")
      }
    }

    @Test func `a published port needs no socket for the VIP`() throws {
      try Cluster.inLab { pair in
        func isRefused() -> Bool { (try? pair.diagnose(on: pair.alpha))?.output.contains("but not at") ?? true }
        try pair.write(plan, on: pair.alpha)
        let script = "import socket,time; s=socket.create_server(('127.0.0.1',8080)); time.sleep(60)"
        let program = try pair.startProgram(["python3", "-c", script], on: pair.alpha)
        defer { program.end() }
        try pair.wait(for: "a warning") { isRefused() }
        try publish(on: pair.alpha)
        #expect(!isRefused())
      }
    }

    @Test func `the master learns of it, and is not cleared for a reboot`() throws {
      try Cluster.inLab { pair in
        for host in pair.hosts {
          try publish(on: host)
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: pair.alpha)
        func vips() -> [String?] { pair.group(on: pair.alpha)?.nodes.map(\.unforwardedVIP) ?? [] }
        #expect(vips() == [nil, nil])
        try run(wall, on: pair.beta)
        try pair.wait(for: "beta's finding") { vips() == [nil, Lab.virtualAddress] }
        #expect(try pair.baton(pair.alpha, "maintenance", "on", "--wait").status == 1)
        try run("nft delete table inet own", on: pair.beta)
        try pair.wait(for: "its withdrawal") { vips() == [nil, nil] }
        #expect(try pair.baton(pair.alpha, "maintenance", "on", "--wait").status == 0)
      }
    }

    @Test func `the report doubts the time in which the master does not forward, and not a standby's`() throws {
      try Cluster.inLab { pair in
        for host in pair.hosts {
          try publish(on: host)
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: pair.alpha)
        func periods(on host: Host) -> [UncertainPeriod] {
          let text: String = (try? pair.baton(host, "report", "--json").output) ?? ""
          let reports = try? JSONDecoder().decode([AvailabilityReport].self, from: Data(text.utf8))
          return (reports?.first?.uncertain ?? []).filter { $0.cause.contains("does not forward") }
        }
        for host in pair.hosts { try run(wall, on: host) }
        try pair.wait(for: "an open period") { pair.hosts.allSatisfy { periods(on: $0).map(\.until) == [nil] } }
        try run("nft delete table inet own", on: pair.alpha)
        try pair.wait(for: "its end") { pair.hosts.allSatisfy { periods(on: $0).last?.until != nil } }
        #expect(periods(on: pair.beta).map { $0.cause.hasPrefix("master alpha") } == [true])
      }
    }
  }
}
