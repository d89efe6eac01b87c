import Base
import Testing

@testable import Rehearsal

struct DrillTargetTests {
  private func ss(_ sockets: [(String, String)]) -> String {
    sockets.map { #"LISTEN 0      511    \#($0)   0.0.0.0:*    users:(("\#($1)",pid=7,fd=6),("\#($1)",pid=8,fd=6))"# }
      .joined(separator: "\n")
  }

  private func ports(of report: DrillReport) -> [UInt16]? { report.steps.first?.measurements.compactMap(\.port) }

  @Test(arguments: ["exec: [/bin/true]", "tcp: '127.0.0.1:3306'", "tcp: '127.0.0.1:8404'"])
  func takesThePortsThatListenForTheVIP(probe: String) throws {
    let site = try FakeSite(probe: probe)
    site.listening = ss([
      ("0.0.0.0:80", "nginx"), ("*:443", "nginx"), ("192.0.2.10%eth0:8080", "a shop"), ("127.0.0.1:8404", "haproxy"),
      ("192.0.2.11:81", "nginx"), ("[::]:82", "nginx"), ("[::ffff:192.0.2.10]:8443", "java"), ("*:9100", "exporter"),
    ])
    site.closed = [8404, 9100]
    let report = try site.run()
    #expect(ports(of: report) == [8080, 8443, 80, 443] && report.onlyPinged.isEmpty)
    #expect(report.plan.contains("  tcp 192.0.2.10:8080, every 10 ms (served by `a shop` on alpha)"))
    #expect(report.plan.contains { $0.contains(":9100: it does not answer") })
  }

  @Test func failsOnABlockedStandbyWithOnlyAnExecProbe() throws {
    let site = try FakeSite(probe: "exec: [/bin/true]")
    site.listening = ss([("0.0.0.0:80", "nginx")])
    site.onStandby = { $0.kind == .ping ? .answered : .silent }
    let failure = try #require(try site.run().failure)
    #expect(failure.cause == .firewall && failure.message.contains("--port"))
  }

  @Test func prefersTheProbesPortAndThenTheOperators() throws {
    let site = try FakeSite(probe: "tcp: '127.0.0.1:80'")
    site.listening = ss([("*:80", "nginx"), ("*:443", "nginx"), ("*:3306", "mysqld")])
    #expect(ports(of: try site.run()) == [80])
    site.options.ports = [3306]
    #expect(ports(of: try site.run()) == [3306])
  }

  @Test func takesTheVirtualServices() throws {
    let service = "services: { shop: { port: 8080, address: 192.0.2.10, servers: [10.0.0.11] } }"
    #expect(ports(of: try FakeSite(web: service, probe: "exec: [/bin/true]").run()) == [8080])
  }

  @Test(arguments: [
    (22, "systemd"), (2222, "sshd"), (3306, "haproxy"), (3307, "mariadbd"), (179, "bird"), (9200, "xinetd"),
    (9090, "systemd"), (49152, "qemu-system-x86"), (7113, "baton-web"),
  ])
  func neverConnectsWhereThatDoesHarm(port: Int, program: String) throws {
    for probe in ["exec: [/bin/true]", "tcp: '127.0.0.1:\(port)'"] {
      let site = try FakeSite(probe: probe)
      site.listening = ss([("0.0.0.0:\(port)", program), ("0.0.0.0:80", "nginx")])
      let report = try site.run()
      #expect(site.sampled == [80] && site.greeted == [80])
      #expect(report.plan.drop { $0 != "Not measured:" }.count { $0.contains(":\(port): ") } == 1)
    }
  }

  @Test(arguments: [
    ("SSH-2.0-OpenSSH_9.2", false), ("J\0\0\0\n8.0.36", false), ("RFB 003.008", false), ("220 mail ESMTP", true),
    ("hi", true),
  ])
  func recognisesAServerBehindAProxy(greeting: String, isMeasured: Bool) throws {
    let site = try FakeSite(probe: "exec: [/bin/true]")
    (site.listening, site.greetings) = (ss([("*:7000", "haproxy")]), [7000: Array(greeting.utf8)])
    _ = try site.run()
    #expect(site.sampled == (isMeasured ? [7000] : []))
  }

  @Test func namesThePortsBeyondItsLimit() throws {
    let site = try FakeSite(probe: "exec: [/bin/true]")
    (site.listening, site.closed) = (ss((8000..<8040).map { ("*:\($0)", "shop") }), [8000])
    let report = try site.run()
    #expect(ports(of: report) == Array(8001...8031))
    #expect(report.plan.contains { $0.contains(":8032") && $0.contains("5 more") })
  }

  @Test(arguments: [
    ("tcp: '127.0.0.1:3306'", "TCP port 3306"), ("udp: '127.0.0.1:80', send: ping, expect: pong", "UDP port 80"),
  ])
  func theVerdictNamesAProbedPortThatIsLeftOut(probe: String, port: String) throws {
    let site = try FakeSite(probe: probe)
    site.listening = ss([("*:80", "nginx"), ("*:3306", "mysqld")])
    let lines = try site.run().lines
    #expect(lines.contains { $0.hasPrefix("Passed, but not everything was measured.") })
    #expect(lines.contains("Not measured: \(port), which a probe of web names."))
  }

  @Test(arguments: [true, false]) func decidesForEachVIP(secondHasPort: Bool) throws {
    let site = try FakeSite(probe: "tcp: '127.0.0.1:8404'", vips: "192.0.2.10/24 on eth0, 192.0.2.30/24 on eth0")
    site.listening = ss([("192.0.2.10:8404", "haproxy"), (secondHasPort ? "*:80" : "192.0.2.10:80", "haproxy")])
    site.isClosed = { $0.description == "tcp 192.0.2.30:8404" }
    let report = try site.run()
    #expect(ports(of: report) == (secondHasPort ? [8404, 80] : [8404]))
    #expect(report.plan.contains { $0.contains("tcp 192.0.2.10:80: no probe names it") })
    #expect(report.lines.contains { $0.contains("only pings were measured for 192.0.2.30.") } == !secondHasPort)
  }

  @Test func twoGroupsArePlannedInTheTimeOfOne() throws {
    let (one, two) = (try FakeSite(), try FakeSite(db: ""))
    for site in [one, two] {
      site.options.isDryRun = true
      _ = try site.run()
    }
    #expect(one.now > .zero && two.now == one.now)
  }

  @Test func groupsShareTheLimitInAFault() throws {
    let site = try FakeSite(db: "", probe: "exec: [/bin/true]")
    (site.listening, site.options.faults) = (ss((8000..<8031).map { ("*:\($0)", "shop") }), [.stop])
    let report = try site.run()
    let measured = try #require(report.steps.first { $0.action == "stop" }).measurements
    #expect(measured.count { $0.group == "web" } == 16 && measured.count { $0.group == "db" } == 16)
    #expect(report.lines.contains { $0.contains("29 more (of web, db) in faults on alpha") })
  }

  @Test(arguments: [
    ("*:3000", "*:80", "", true), ("192.0.2.10:3000", "*:80", "", false), ("*:3000", "*:22", "", false),
    ("*:3000", "*:80", "hooks: { master: [/bin/true] }", false),
  ])
  func leavesOutAListenerOfTheMasterAlone(own: String, shared: String, keys: String, isLeftOut: Bool) throws {
    let site = try FakeSite(web: keys, probe: "exec: [/bin/true]")
    site.options.group = "web"
    (site.listening, site.listeningOnStandbys) = (ss([(own, "grafana"), (shared, "other")]), ss([(shared, "other")]))
    site.onStandby = { $0.port == 3000 ? .refused : .answered }
    let report = try site.run()
    #expect((report.result == .passed) == isLeftOut)
    #expect(report.lines.contains { $0.contains(":3000: no standby listens") } == isLeftOut)
  }

  @Test func saysThatItCannotListThePorts() throws {
    let site = try FakeSite(probe: "exec: [/bin/true]")
    site.listening = nil
    let report = try site.run()
    #expect(report.onlyPinged == ["web"] && report.plan.contains { $0.contains("install iproute2") })
  }
}
