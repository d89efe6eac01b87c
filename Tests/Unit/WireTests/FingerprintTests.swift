// The fingerprint of a configuration changes with everything that must be equal on all nodes, and with nothing else. The
// tests know each field by its name, so that a new one fails until somebody has decided.

import BGP
import Balancing
import Base
import Election
import Health
import Protocols
import Settings
import Testing

let endpoint = Endpoint(address: IPAddress(v4: 0x7f00_0001), port: 80)
private let other = Endpoint(address: IPAddress(v6: 1), port: 81)
private let exchange = Exchange(send: [1, 2], expect: [.contains("ok")])
private let command = HookCommand(arguments: ["/bin/notify", "web"], user: "nobody", timeout: .seconds(5))

private let service: ServiceSpecification = {
  let server = RealServer(IPAddress(v4: 0x0a00_0011), port: 80, forwarding: .nat, weight: 1)
  let traffic = ServiceTraffic.port(80, of: IPAddress(v4: 0x0a00_0005), over: .tcp)
  return ServiceSpecification(
    name: "http",
    traffic: [traffic],
    scheduler: .wlc,
    servers: [ServerSpecification(server)]
  )
}()

func settings(_ kind: ProbeSpecification.Kind = .tcp(TCPProbe(target: .endpoint(endpoint)))) -> ClusterSettings {
  var probe = ProbeSpecification(
    name: "port",
    kind: kind,
    interval: .seconds(1),
    timeout: .milliseconds(500),
    rise: 2,
    fall: 3,
    consequence: .ineligible
  )
  probe.holdDown = HoldDown.Limits(first: .seconds(5), longest: .seconds(300))
  var web = GroupSettings(
    name: "web",
    virtualAddresses: [VirtualAddress(address: IPAddress(v4: 0x0a00_0005), prefixLength: 24, interface: "eth0")],
    priorities: [200, 100],
    preempt: true,
    preemptDelay: .seconds(10),
    probes: [probe]
  )
  web.hooks = [.master: command, .beforePromote: command]
  var db = web
  (db.name, db.priorities, db.probes) = ("db", [nil, 100], [])
  return ClusterSettings(
    cluster: "example",
    interval: .milliseconds(100),
    port: 7112,
    nodes: [
      NodeSettings(name: "alpha", addresses: [IPAddress(v4: 0x0a00_0001), IPAddress(v4: 0x0a00_0101)]),
      NodeSettings(name: "beta", addresses: [IPAddress(v4: 0x0a00_0002), IPAddress(v4: 0x0a00_0102)]),
    ],
    here: 0,
    groups: [web, db]
  )
}

@Suite("Fingerprint of the configuration")
struct FingerprintTests {
  @Test("it is the same in every build")
  func pinned() {
    // Computed with another implementation.
    #expect(settings().fingerprint == 0xcda5_cbce_260d_3f94)
  }

  @Test("each field that must be equal changes it, and what is each node's own does not")
  func fields() throws {
    let (route, rule) = try (VirtualRoute("default via 10.0.0.1 table 100"), VirtualRule("from 10.0.0.5 table 100"))
    check(
      settings(),
      own: [
        "here", "timeout", "isPatient", "isGated", "pingsVIP", "startupDelay", "carrierDelay", "serviceSync", "bgp",
      ],
      [
        "cluster": { $0.cluster = "other" }, "interval": { $0.interval = .milliseconds(101) },
        "port": { $0.port = 7113 }, "nodes": { $0.nodes[0].name = "gamma" }, "here": { $0.here = 1 },
        "isGated": { $0.isGated = false }, "startupDelay": { $0.startupDelay = .seconds(1) },
        "carrierDelay": { $0.carrierDelay = .seconds(1) }, "pingsVIP": { $0.pingsVIP.toggle() },
        "serviceSync": { $0.serviceSync = ServiceSync(on: "eth0", id: 1) }, "isPatient": { $0.isPatient = true },
        "bgp": { $0.bgp = BGPSettings(autonomousSystem: 65001) }, "timeout": { $0.timeout = .seconds(3) },
        "arbiter": { $0.arbiter = ArbiterSettings(prefix: "/a/") }, "groups": { $0.groups.removeLast() },
      ],
      { $0 = $1 }
    )
    check(
      settings().nodes[0],
      own: ["bind", "interfaces", "isWitness"],
      [
        "name": { $0.name = "gamma" }, "addresses": { $0.addresses.reverse() },
        "bind": { $0.bind = [IPAddress(v4: 0x0a00_0009)] }, "interfaces": { $0.interfaces = ["lan": "eth1"] },
        "isWitness": { $0.isWitness = true },
      ],
      { $0.nodes[0] = $1 }
    )
    check(
      settings().groups[0],
      own: ["availabilityTarget", "awaitsConnectionSync", "isSafetyDefault"],
      [
        "availabilityTarget": { $0.availabilityTarget = 99.9 }, "handoverOnly": { $0.handoverOnly = ["beta"] },
        "safety": { $0.safety = .quorum }, "isSafetyDefault": { $0.isSafetyDefault = true },
        "name": { $0.name = "other" }, "virtualAddresses": { $0.virtualAddresses = [] },
        "untracked": { $0.untracked = Set($0.virtualAddresses) },
        "routes": { $0.routes = [route] }, "rules": { $0.rules = [rule] }, "services": { $0.services = [service] },
        "delivery": { $0.delivery = .anycast(nil, overlap: nil) }, "vrrp": { $0.vrrp = .init(number: 51) },
        "withoutPrefixRoute": { $0.withoutPrefixRoute = Set($0.virtualAddresses) },
        "labels": { $0.labels = [$0.virtualAddresses[0]: "eth0:web"] },
        "preferred": { $0.preferred = Set($0.virtualAddresses) },
        "priorities": { $0.priorities.reverse() }, "preempt": { $0.preempt = false },
        "preemptDelay": { $0.preemptDelay = .zero }, "probes": { $0.probes = [] }, "rule": { $0.rule = .probe("port") },
        "whenAllFail": { $0.whenAllFail = .drop }, "awaitsConnectionSync": { $0.awaitsConnectionSync = true },
        "resetsConnections": { $0.resetsConnections = false },
        "rideThrough": { ($0.rideThrough, $0.isRideThroughDefault) = (.seconds(5), false) },
        "isRideThroughDefault": { $0.isRideThroughDefault = false },
        "runHooks": { $0.runHooks = .whenFinal },
        "formerPolicy": { $0.formerPolicy = .init(preempt: false, whenAllFail: .keep) },
        "hooks": { $0.hooks = [.master: command, .beforeRelease: command] },
      ],
      { $0.groups[0] = $1 }
    )
    check(
      AnnouncementSettings(),
      [
        "count": { $0.count = 3 }, "interval": { $0.interval = .seconds(1) }, "refresh": { $0.refresh = .seconds(1) },
        "interfaces": { $0.interfaces = ["eth1"] },
      ],
      { $0.groups[0].delivery = .link(.init(announcement: $1)) }
    )
    check(
      command,
      [
        "arguments": { $0.arguments = ["/bin/notifyweb"] }, "user": { $0.user = "root" },
        "timeout": { $0.timeout = .seconds(6) }, "formerTimeout": { $0.formerTimeout = .seconds(10) },
      ],
      { $0.groups[0].hooks[.master] = $1 }
    )
  }

  @Test("so does each field of a virtual service")
  func services() {
    check(
      service,
      [
        "name": { $0.name = "web" }, "traffic": { $0.traffic = [.mark(1, .v4)] }, "scheduler": { $0.scheduler = .rr },
        "persistence": { $0.persistence = .seconds(1) }, "persistencePrefix": { $0.persistencePrefix = 24 },
        "servers": { $0.servers = [] }, "onFailure": { $0.onFailure = .drain }, "quorum": { $0.quorum = 2 },
        "hysteresis": { $0.hysteresis = 1 }, "sorryServer": { $0.sorryServer = $0.servers[0].server },
        "slowStart": { $0.slowStart = .seconds(1) },
      ],
      { $0.groups[0].services = [$1] }
    )
    check(
      service.servers[0],
      [
        "server": { $0.server.weight = 2 },
        "probe": { $0.probe = settings().groups[0].probes[0] },
      ],
      { settings, server in
        settings.groups[0].services = [service]
        settings.groups[0].services[0].servers = [server]
      }
    )
    check(
      service.servers[0].server,
      [
        "address": { $0 = RealServer(endpoint.address, port: $0.port, forwarding: .nat, weight: 1) },
        "port": { $0 = RealServer($0.address, port: 81, forwarding: .nat, weight: 1) },
        "forwarding": { $0.forwarding = .dr }, "weight": { $0.weight = 2 },
        "mostConnections": { $0.mostConnections = 1 }, "resumeBelow": { $0.resumeBelow = 1 },
      ],
      { settings, server in
        settings.groups[0].services = [service]
        settings.groups[0].services[0].servers[0].server = server
      }
    )
  }

  @Test("so does each field of a probe")
  func probes() {
    check(
      settings().groups[0].probes[0],
      own: ["isWhenFullDefault"],
      [
        "isWhenFullDefault": { ($0.whenFull, $0.isWhenFullDefault) = (.keep, true) },
        "name": { $0.name = "other" }, "kind": { $0.kind = .exec(ExecProbe(arguments: ["/bin/true"], user: "root")) },
        "interval": { $0.interval = .seconds(2) }, "fastInterval": { $0.fastInterval = .seconds(1) },
        "timeout": { $0.timeout = .seconds(1) }, "rise": { $0.rise = 3 }, "fall": { $0.fall = 2 },
        "holdDown": { $0.holdDown?.longest = .seconds(301) }, "consequence": { $0.consequence = .weight(50) },
        "peers": { $0.peers = .both }, "formerRise": { $0.formerRise = 5 },
        "verdictDebounce": { $0.verdictDebounce = .seconds(1) }, "whenFull": { $0.whenFull = .keep },
      ],
      { $0.groups[0].probes[0] = $1 }
    )
    let consequences: [ProbeSpecification.Consequence] = [.ineligible, .weight(1), .weight(2), .judged, .ignore]
    let prints = consequences.map { consequence in
      var settings = settings()
      settings.groups[0].probes[0].consequence = consequence
      return settings.fingerprint
    }
    #expect(Set(prints).count == consequences.count)
  }

  @Test("so does each field of what a probe asks")
  func kinds() throws {
    let name = try #require(DNSName("example.org"))
    let otherName = try #require(DNSName("example.net"))
    let missing = try #require(DNSCode("NXDOMAIN"))
    let service = Target.endpoint(endpoint)
    check(
      TCPProbe(target: service),
      ProbeSpecification.Kind.tcp,
      [
        "target": { $0.target = .socket(path: "/run/web") }, "exchange": { $0.exchange = exchange },
        "isHeld": { $0.isHeld = true },
      ]
    )
    check(
      UDPProbe(endpoint: endpoint, exchange: exchange),
      ProbeSpecification.Kind.udp,
      ["endpoint": { $0.endpoint = other }, "exchange": { $0.exchange.expect = [.lacks("ok")] }]
    )
    check(
      DNSProbe(endpoint: endpoint, name: name),
      ProbeSpecification.Kind.dns,
      [
        "endpoint": { $0.endpoint = other }, "name": { $0.name = otherName }, "type": { $0.type = .aaaa },
        "expectedCode": { $0.expectedCode = missing }, "expectedAddresses": { $0.expectedAddresses = [other.address] },
      ]
    )
    check(
      RedisProbe(target: service),
      ProbeSpecification.Kind.redis,
      [
        "target": { $0.target = .endpoint(other) }, "user": { $0.user = "baton" },
        "passwordFile": { $0.passwordFile = "baton" }, "role": { $0.role = .master },
        "tls": { $0.tls = TLSSettings(serverName: nil) },
      ]
    )
    check(
      ExecProbe(arguments: ["/bin/check"], user: "nobody"),
      ProbeSpecification.Kind.exec,
      ["arguments": { $0.arguments.append("") }, "user": { $0.user = "root" }]
    )
    check(
      GRPCProbe(target: service, authority: "example.org"),
      ProbeSpecification.Kind.grpc,
      [
        "target": { $0.target = .endpoint(other) }, "tls": { $0.tls = TLSSettings(serverName: nil) },
        "authority": { $0.authority = "example.net" }, "service": { $0.service = "shop" },
      ]
    )
  }

  @Test("so does each field of what an HTTP probe asks")
  func http() throws {
    let pattern = try Pattern("ok|well")
    let probe = HTTPProbe(
      endpoint: endpoint,
      tls: TLSSettings(serverName: nil),
      method: "GET",
      path: "/",
      host: "example.org",
      expectedStatus: [200...299]
    )
    check(
      probe,
      ProbeSpecification.Kind.http,
      [
        "endpoint": { $0.endpoint = other }, "socket": { $0.socket = "/run/web" }, "tls": { $0.tls = nil },
        "method": { $0.method = "HEAD" }, "path": { $0.path = "/health" }, "host": { $0.host = "example.net" },
        "expectedStatus": { $0.expectedStatus = [200...200] },
        "expectedHeaders": { $0.expectedHeaders = [HeaderRule(name: "server", condition: .present)] },
        "expectedBody": { $0.expectedBody = [.matches(pattern)] }, "role": { $0.role = .primary },
        "maximumBody": { $0.maximumBody = 1 },
      ]
    )
    check(
      TLSSettings(serverName: nil),
      [
        "serverName": { $0.serverName = "example.org" }, "verifies": { $0.verifies = false },
        "authorities": { $0.authorities = "ca.pem" }, "identity": { $0.identity = .init(certificate: "c", key: "k") },
        "expiryWarning": { $0.expiryWarning = .zero },
      ],
      { settings, tls in
        var probe = probe
        probe.tls = tls
        settings.groups[0].probes[0].kind = .http(probe)
      }
    )
    let rules: [TextRule] = [.contains("ok"), .lacks("ok"), .matches(pattern), .lacksMatch(pattern)]
    let conditions = [.present, .absent, .equals("ok"), .differs("ok")] + rules.map(HeaderRule.Condition.value)
    let prints = conditions.map { condition in
      var probe = probe
      probe.expectedHeaders = [HeaderRule(name: "server", condition: condition)]
      return settings(.http(probe)).fingerprint
    }
    #expect(Set(prints).count == conditions.count)
  }

  @Test("so does each field of what is watched")
  func watches() {
    let kind = { (watch: Watch) in ProbeSpecification.Kind.watch(watch) }
    check(
      ProcessWatch(.name("nginx", minimum: 1)),
      { kind(.process($0)) },
      ["source": { $0.source = .name("nginx", minimum: 2) }, "debounce": { $0.debounce = .seconds(1) }]
    )
    check(
      InterfaceWatch(name: "eth0", debounce: .zero),
      { kind(.interface($0)) },
      ["name": { $0.name = "eth1" }, "debounce": { $0.debounce = .seconds(1) }]
    )
    check(
      GatewayWatch(targets: [endpoint.address], atLeast: 1, method: nil, interface: nil),
      { kind(.gateway($0)) },
      [
        "targets": { $0.targets.append(other.address) }, "atLeast": { $0.atLeast = 2 }, "method": { $0.method = .arp },
        "interface": { $0.interface = "eth0" },
      ]
    )
    check(
      FileWatch(path: "/run/ready", rule: .exists),
      { kind(.file($0)) },
      ["path": { $0.path = "/run/other" }, "rule": { $0.rule = .isAbsent }]
    )
    check(
      DiskWatch(path: "/", free: .percent(5), isWritable: true),
      { kind(.disk($0)) },
      ["path": { $0.path = "/var" }, "free": { $0.free = .bytes(5) }, "isWritable": { $0.isWritable = false }]
    )
    check(
      ListenerWatch(address: nil, port: 53, transport: .udp),
      { kind(.listener($0)) },
      ["address": { $0.address = other.address }, "port": { $0.port = 54 }, "transport": { $0.transport = .tcp }]
    )
  }

  @Test("in which order nodes and groups are listed makes no difference, that of probes and addresses does")
  func order() {
    var reversed = settings()
    reversed.nodes.reverse()
    reversed.groups.reverse()
    for index in reversed.groups.indices { reversed.groups[index].priorities.reverse() }
    #expect(reversed.fingerprint == settings().fingerprint)
    var probes = settings()
    probes.groups[0].probes.append(probes.groups[0].probes[0])
    probes.groups[0].probes[1].name = "second"
    let before = probes.fingerprint
    probes.groups[0].probes.reverse()
    #expect(probes.fingerprint != before)
  }

  @Test("values that read alike when joined are told apart")
  func boundaries() {
    let prints = [["/bin/a", "b c"], ["/bin/a", "b", "c"], ["/bin/a b", "c"]].map { arguments in
      settings(.exec(ExecProbe(arguments: arguments, user: "nobody"))).fingerprint
    }
    #expect(Set(prints).count == 3)
  }
}
