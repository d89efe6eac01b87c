// Virtual services as people write them, and what is said about mistakes in them.

import ConfigText
import Balancing
import Base
import ConfigFile
import Health
import Settings
import Testing

/// The good file with services in its group.
private func file(_ lines: String) -> String {
  goodFile(replacing: "    preempt: false\n", by: "    preempt: false\n    services:\n" + lines + "\n")
}

private func services(_ lines: String) throws -> [ServiceSpecification] {
  let configuration = try parse(file(lines))
  #expect(configuration.warnings.isEmpty)
  return configuration.settings.groups.first?.services ?? []
}

@Test func `a web farm needs few lines`() throws {
  let service = try #require(
    try services(
      """
            http:
              port: 80
              servers: [10.0.0.11, 10.0.0.12, 10.0.0.13]
              probe: { http: /health }
      """
    ).first
  )
  #expect(service.name == "http" && service.traffic.map(\.readable) == ["192.0.2.10:80/tcp"])
  #expect(service.scheduler == .wlc && service.quorum == 1 && service.onFailure == .remove)
  #expect(service.servers.map(\.server.name) == ["10.0.0.11:80", "10.0.0.12:80", "10.0.0.13:80"])
  #expect(service.servers.allSatisfy { $0.server.forwarding == .nat && $0.server.weight == 1 })
  #expect(
    service.servers.map(\.probe?.kind.target) == [
      "GET http://10.0.0.11:80/health", "GET http://10.0.0.12:80/health", "GET http://10.0.0.13:80/health",
    ]
  )
}

@Test func `everything can be said`() throws {
  let all = try services(
    """
          web:
            port: 443
            address: 192.0.2.10
            scheduler: wrr
            forwarding: dr
            persistence: 5m
            persistence-prefix: 24
            servers:
              - 10.0.0.11 weight 3
              - { address: 10.0.0.12, weight: 2, most-connections: 1000, resume-below: 800, probe: off }
            probe: { http: "https://server:8443/", host: example.org, fall: 1 }
            on-failure: drain
            quorum: 3
            hysteresis: 2
            sorry-server: { address: 10.0.0.9, port: 8080, forwarding: nat }
            slow-start: 1m
          dns:
            port: 53/udp
            servers: ["[2001:db8::1:1]:5353", "2001:db8::1:2"]
            probe: { dns: server, query: example.org }
          all:
            mark: 7
            servers: [10.0.0.11]
            probe: { gateway: server }
    """
  )
  let (web, dns, marked) = (all[0], all[1], all[2])
  #expect(web.scheduler == .wrr && web.persistence == .seconds(300) && web.persistencePrefix == 24)
  #expect(web.servers.map(\.server.weight) == [3, 2] && web.servers.allSatisfy { $0.server.forwarding == .dr })
  #expect(web.servers[1].server.mostConnections == 1000 && web.servers[1].server.resumeBelow == 800)
  #expect(web.servers[0].probe?.kind.endpoint?.description == "10.0.0.11:8443" && web.servers[0].probe?.fall == 1)
  #expect(web.servers[1].probe == nil && web.onFailure == .drain && (web.quorum, web.hysteresis) == (3, 2))
  #expect(web.sorryServer?.name == "10.0.0.9:8080" && web.slowStart == .seconds(60))
  #expect(dns.traffic.map(\.readable) == ["[2001:db8::10]:53/udp"])
  #expect(dns.servers.map(\.server.name) == ["[2001:db8::1:1]:5353", "[2001:db8::1:2]:53"])
  #expect(dns.servers.map { $0.probe?.kind.endpoint?.port } == [5353, 53])
  #expect(marked.traffic == [.mark(7, .v4)] && marked.servers.map(\.server.name) == ["10.0.0.11"])
  #expect(marked.servers.map(\.probe?.kind.target) == ["10.0.0.11"])
}

@Test(arguments: [
  ("tcp", "10.0.0.11:80"), ("{ tcp: \"server:81\" }", "10.0.0.11:81"), ("http", "GET http://10.0.0.11:80/"),
  ("{ tcp: 10.0.0.99:80 }", "10.0.0.99:80"),
  ("{ exec: [ /bin/check, -H, server, -p, port ] }", "/bin/check -H 10.0.0.11 -p 80"),
])
private func `a probe asks each server`(probe: String, target: String) throws {
  let service = try services("      web: { port: 80, servers: [10.0.0.11], probe: \(probe) }").first
  #expect(service?.servers.first?.probe?.kind.target == target)
}

@Test func `a server of a TCP service is asked for a connection unless the file says otherwise`() throws {
  let all = try services(
    """
          web: { port: 80, servers: [10.0.0.11] }
          off: { port: 81, servers: [10.0.0.11], probe: off }
          dns: { port: 53/udp, servers: [10.0.0.11] }
    """
  )
  #expect(all.map { $0.servers.first?.probe?.kind.target } == ["10.0.0.11:80", nil, nil])
}

@Test func `this host itself can be the sorry server`() throws {
  let service = try services("      web: { port: 80, servers: [10.0.0.11], sorry-server: 127.0.0.1 }").first
  #expect(service?.sorryServer == RealServer(IPAddress(v4: 0x7f00_0001), port: 80, forwarding: .dr, weight: 1))
}

@Test(arguments: [
  (
    "{ port: 80 }",
    "17:12: error: `servers` is missing in service `web`; add, for example, `servers: [10.0.0.11, 10.0.0.12]`"
  ),
  (
    "{ servers: [10.0.0.11] }",
    "17:12: error: `port` or `mark` is missing in service `web`; add, for example, `port: 80`"
  ),
  (
    "{ port: 80/icmp, servers: [10.0.0.11] }",
    "17:20: error: `port`: expected `/tcp`, `/udp` or `/sctp` after the port, found `/icmp`; write, for example, `53/udp`"
  ),
  (
    "{ port: 80, servers: [web1] }",
    "17:34: error: server 1: expected an IP address, found the name `web1`; write its address: a virtual service must not "
      + "depend on DNS"
  ),
  (
    "{ port: 80, servers: [192.0.2.10] }",
    "17:34: error: service `web`: `192.0.2.10` is the virtual address itself; write the server's own address"
  ),
  (
    "{ port: 80, servers: [10.0.0.11, 10.0.0.11] }",
    "17:45: error: service `web`: `10.0.0.11:80` is listed twice; remove one"
  ),
  (
    "{ port: 80, forwarding: dr, servers: [10.0.0.11:8080] }",
    "17:50: error: server 1: `dr` forwards packets unchanged, so the server cannot have a port of its own, "
      + "such as 8080; "
      + "remove the port, or write `forwarding: nat`"
  ),
  (
    #"{ port: 80, servers: [10.0.0.11, "2001:db8::1"] }"#,
    "17:45: error: service `web`: `2001:db8::1` is not an IPv4 address, unlike that of the first server; "
      + "make a service for each "
      + "family: IPVS connection sync does not work across address families"
  ),
  (
    "{ port: 80, address: 192.0.2.9, servers: [10.0.0.11] }",
    "17:33: error: service `web`: `192.0.2.9` is not a VIP of the group; it has `192.0.2.10` and `2001:db8::10`"
  ),
  (
    "{ port: 80, servers: [{ address: 10.0.0.11, most-connections: 10, resume-below: 20 }] }",
    "17:92: error: `resume-below` is 20, more than `max-connections`, 10; write `10` or less"
  ),
  (
    "{ port: 80, servers: [{ address: 10.0.0.11, resume-below: 20 }] }",
    "17:70: error: `resume-below` has no effect without `max-connections`; add, for example, `max-connections: 40`"
  ),
  (
    "{ port: 80, servers: [10.0.0.11], quorum: 2 }",
    "17:54: error: service `web`: the servers have a weight of 1 together, and 2 would be needed to serve; "
      + "lower `min-weight` or `hysteresis`, or raise the weights"
  ),
  (
    "{ port: 80, servers: [10.0.0.11], scheduler: wlr }",
    "17:57: error: `scheduler`: expected `rr`, `wrr`, `lc`, `wlc`, `sh` or `mh`, found `wlr`; did you mean `wrr`?"
  ),
  (
    "{ port: 80, servers: [10.0.0.11], scheduler: rr, slow-start: 1m }",
    "17:73: error: `slow-start` in service `web`: it ramps up a server's weight, and `rr` has no weights; "
      + "write `scheduler: "
      + "wlc` or `wrr`, or remove it"
  ),
  (
    "{ port: 80, servers: [10.0.0.11 weight 2, 10.0.0.12], scheduler: rr }",
    "17:34: warning: service `web`: `rr` ignores the weights of the servers; write `scheduler: wrr`"
  ),
  (
    "{ port: 80, servers: [10.0.0.11, 10.0.0.12], probe: { http: \"http://127.0.0.1/\" } }",
    "17:64: error: `probe`: `127.0.0.1` is this host, whichever server the probe is for; write `server` in its place"
  ),
  (
    "{ port: 80, servers: [10.0.0.11, 10.0.0.12], probe: { htpp: server } }",
    "17:66: error: unknown key `htpp` in `probe`; did you mean `http`?"
  ),
  (
    "{ port: 80, servers: [10.0.0.11], probe: { tcp: server, weight: -5 } }",
    "17:68: error: `weight` in `probe`: the probe of a server decides about that server alone; remove it, or write a probe "
      + "of the group"
  ),
  (
    "{ mark: 7, servers: [10.0.0.11], probe: { tcp: server } }",
    "17:59: error: `tcp`: `server` lacks its port; write, for example, `server:5432`"
  ),
  (
    "{ mark: 7, port: 80, servers: [10.0.0.11] }",
    "17:23: error: `port` in service `web`: a service with a `mark` matches packets by that mark alone; "
      + "remove one of the two"
  ),
  (
    "{ port: 80, servers: [10.0.0.11], sorry-server: { address: 10.0.0.9, weight: 2 } }",
    "17:81: error: `weight` in `sorry-server`: the sorry server gets all connections or none, and is not probed; "
      + "remove it"
  ),
  (
    "{ port: 80, servers: [{ address: 127.0.0.1, forwarding: nat }] }",
    "17:34: error: server 1: `nat` cannot forward external traffic to a loopback address; leave `forwarding` out: this "
      + "host then answers itself, at the port of the service"
  ),
  (
    "{ port: 80, servers: [10.0.0.11], persistence-prefix: 24 }",
    "17:66: error: `persistence-prefix` has no effect without `persistence`; add, for example, `persistence: 5m`"
  ),
])
private func `each mistake in a service has its place and a way out`(entry: String, expected: String) {
  #expect(complaints(about: file("      web: " + entry)) == ["baton.yaml:" + expected])
}

@Test func `a port of an address belongs to one service`() {
  let text = file("      web: { port: 80, servers: [10.0.0.11] }\n      www: { port: 80, servers: [10.0.0.12] }")
  #expect(
    complaints(about: text) == [
      "baton.yaml:18:7: error: service `www` and `web` are both for 192.0.2.10:80/tcp; give all servers to one of them"
    ]
  )
}

@Test func `what follows from a service is said in words`() throws {
  let configuration = try parse(
    file(
      """
            web: { port: 80, servers: [10.0.0.11, 10.0.0.12 weight 2], sorry-server: 10.0.0.9 }
            dns: { port: 53/udp, forwarding: dr, scheduler: rr, servers: [10.0.0.11] }
      """
    )
  )
  let lines = ConfigurationReport(configuration).lines
  let start = try #require(lines.firstIndex { $0.hasPrefix("  service") })
  #expect(
    lines[start...] == [
      "  service   web: 192.0.2.10:80/tcp by wlc",
      "            to 10.0.0.11:80, 10.0.0.12:80 with weight 2",
      "            probe TCP 10.0.0.11:80 and so on, every 1 s",
      "            a failed server is removed within 3.1 s on errors, within 4.1 s on timeouts",
      "            if all servers fail, the sorry server 10.0.0.9:80 gets all new connections",
      "            nat needs this host as the servers' gateway, with net.ipv4.ip_forward=1",
      "  service   dns: 192.0.2.10:53/udp by rr",
      "            to 10.0.0.11:53",
      "            no probe: a failed server stays in rotation",
      "            dr needs 192.0.2.10 on lo of each server, with net.ipv4.conf.all.arp_ignore=1 and arp_announce=2",
    ]
  )
}

@Test(arguments: [("", nil), ("connection-sync: eth1\n", "eth1")])
private func `hosts tell each other of connections where the file says so`(
  line: String,
  interface: String?
) throws {
  let settings = try parse(line + file("      web: { port: 80, servers: [10.0.0.11] }")).settings
  #expect(settings.serviceSync?.interface == interface)
  #expect(settings.resources.count == (interface == nil ? 1 : 2))
}

@Test(arguments: [
  ("connection-sync: eth1", "", true), ("connection-sync: eth1", "preempt: true", true),
  ("connection-sync: eth1", "preempt-delay: 0s", false), ("connection-sync: eth1", "preempt-delay: 15m", false),
  ("", "", false),
])
private func `a failback waits for connection sync unless the file has a delay`(
  top: String,
  setting: String,
  waits: Bool
) throws {
  let text = """
    cluster: farm
    key-file: key
    \(top)
    nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
    groups:
      web:
        virtual-addresses: [192.0.2.10/24 on eth0]
        priority: { alpha: 200, beta: 100 }
        services: { web: { port: 53, servers: [10.0.0.11] } }
        \(setting)
    """
  #expect(try parse(text).settings.groups[0].awaitsConnectionSync == waits)
}

@Test func `a host asks the servers of the groups that it may hold`() throws {
  let settings = try parse(file("      web: { port: 80, servers: [10.0.0.11, 10.0.0.12] }")).settings
  let questions = settings.questions.filter { $0.server != nil }
  #expect(
    questions.map { "\($0.group) \($0.specification.name) \($0.server?.description ?? "")" } == [
      "web web 10.0.0.11:80", "web web 10.0.0.12:80",
    ]
  )
}

@Test(arguments: [255, 256])
private func `source hashing has buckets for 256 servers, the sorry server included`(count: Int) throws {
  let servers = (0..<count).map { "10.0.\($0 / 200).\($0 % 200 + 1)" }.joined(separator: ", ")
  let service = "      web: { port: 80, scheduler: sh, sorry-server: 10.0.9.9, servers: [\(servers)] }"
  let warnings = try parse(file(service)).warnings
  #expect(warnings.contains { $0.message.contains("256 buckets") } == (count == 256))
}
