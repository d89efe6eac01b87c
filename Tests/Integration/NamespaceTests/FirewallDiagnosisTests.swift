// `baton diagnose` on a host whose firewall keeps clients away.

import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite struct FirewallDiagnosisTests {
    private func warnings(_ pair: Cluster<DaemonPlan>, after commands: String...) throws -> String {
      for command in commands { try Tool.run(["ip", "netns", "exec", pair.alpha.namespace, "sh", "-c", command]) }
      let output = try pair.diagnose(on: pair.alpha).output
      return output.split(separator: "\n").filter { $0.contains("firewall") }.joined(separator: "\n")
    }

    @Test func `a closed port is named, unless it may be a status page beside an open one`() throws {
      try Cluster.inLab { pair in
        var plan = DaemonPlan()
        plan.probes = "{ web: { tcp: '127.0.0.1:8404' }, other: { tcp: '192.0.2.1:81' } }"
        try pair.write(plan, on: pair.alpha)
        let script = "import socket,time; s=[socket.create_server(('',p)) for p in (80,8404)]; time.sleep(60)"
        let program = try pair.startProgram(["python3", "-c", script], on: pair.alpha)
        defer { program.end() }
        _ = try warnings(pair, after: "iptables -w -A INPUT -p tcp -j DROP")
        try pair.wait(for: "a warning about the service's port") {
          (try? warnings(pair))?.contains("drops clients of \(Lab.virtualAddress) on TCP port 80:") ?? false
        }
        let remedy = "iptables -I INPUT 1 -d \(Lab.virtualAddress) -p tcp --dport 80 -j ACCEPT"
        #expect(try warnings(pair).contains(remedy))
        #expect(try warnings(pair, after: remedy) == "")
      }
    }

    @Test func `the port of a watched process is opened for the VIP, after the denials`() throws {
      try Cluster.inLab { pair in
        let file = "\(pair.alpha.directory)/server.pid"
        var plan = DaemonPlan()
        plan.probes = "{ web: { process: { pidfile: '\(file)' } } }"
        try pair.write(plan, on: pair.alpha)
        let script =
          "import os,socket,time; s=socket.create_server(('',81)); "
          + "os.write(os.open('\(file)',os.O_WRONLY|os.O_CREAT),b'%d' % os.getpid()); time.sleep(60)"
        let program = try pair.startProgram(["python3", "-c", script], on: pair.alpha)
        defer { program.end() }
        let chain = "add table inet t; add chain inet t c { type filter hook input priority 0; policy drop; }"
        _ = try warnings(pair, after: "nft '\(chain); add rule inet t c udp dport 7112 accept'")
        let rule = "ip daddr \(Lab.virtualAddress) tcp dport 81 accept"
        try pair.wait(for: "a warning") { (try? warnings(pair))?.contains("nft add rule inet t c \(rule)") ?? false }
        let remedy = "nft insert rule inet t c index 2 \(rule)"
        let denials = "nft 'add rule inet t c ip saddr 192.0.2.9 drop; add rule inet t c reject'"
        #expect(try warnings(pair, after: denials).contains(remedy))
        #expect(try warnings(pair, after: remedy) == "")
      }
    }

    @Test func `a name server needs both transports, and a socket for the VIP`() throws {
      try Cluster.inLab { pair in
        var plan = DaemonPlan()
        plan.probes = "{ dns: { dns: '127.0.0.1:53', query: localhost } }"
        try pair.write(plan, on: pair.alpha)
        func serve(at address: String, until words: String) throws {
          let script =
            "import socket,time; a=('\(address)',53); t=socket.create_server(a); "
            + "u=socket.socket(type=socket.SOCK_DGRAM); u.bind(a); time.sleep(60)"
          let program = try pair.startProgram(["python3", "-c", script], on: pair.alpha)
          defer { program.end() }
          try pair.wait(for: words) { (try? pair.diagnose(on: pair.alpha))?.output.contains(words) ?? false }
        }
        _ = try warnings(pair, after: "iptables -w -A INPUT -p tcp --dport 53 -j DROP")
        try serve(at: "127.0.0.1", until: "but not at \(Lab.virtualAddress)")
        try serve(at: "0.0.0.0", until: "on TCP port 53:")
      }
    }

    @Test func `a FORWARD policy of DROP is named for nat, and not for direct routing`() throws {
      try Cluster.inLab { pair in
        func write(_ method: String) throws {
          var plan = DaemonPlan()
          plan.services = "{ http: { port: 80, forwarding: \(method), servers: [10.77.0.31] } }"
          try pair.write(plan, on: pair.alpha)
        }
        try write("dr")
        let docker = "iptables -P FORWARD DROP; iptables -N DOCKER-USER; iptables -A FORWARD -j DOCKER-USER"
        #expect(try warnings(pair, after: docker, "iptables -A FORWARD -i docker0 -j ACCEPT") == "")
        try write("nat")
        let remedy = "iptables -I DOCKER-USER -p tcp -s 10.77.0.31 --sport 80 -j ACCEPT"
        #expect(try warnings(pair).contains(remedy))
        #expect(try warnings(pair, after: remedy) == "")
      }
    }
  }
}
