// The probe that `baton init` writes for each service that it may find, and the result of trying it.

import ConfigText
import Base
import ConfigFile
import Testing

@testable import baton

extension ServiceTrial.Reply {
  static func saying(_ text: String?, relayed: Bool = false) -> Self {
    text.map { Self(bytes: Array($0.utf8), mayBeRelayed: relayed) } ?? Self(failure: "no answer")
  }
}

@Suite struct ProbeChoiceTests {
  private typealias Server = (ServiceTrial) -> ServiceTrial.Reply
  private static let head: String = #"http: "http://127.0.0.1:81/", method: HEAD"#
  private static let invalid: String = #"tcp: "127.0.0.1:81", send: 'baton-health-probe\r\n\r\n', expect: 'HTTP/1.'"#
  private let vip = "192.0.2.10"
  private let own = "192.0.2.11"

  private func service(_ program: String?, _ port: UInt16 = 81, at addresses: String..., udp: Bool = false)
    -> LocalService
  {
    let bound = addresses.isEmpty ? ["0.0.0.0"] : addresses
    return LocalService(program: program, port: port, isUDP: udp, addresses: bound.compactMap { IPAddress($0) })
  }

  /// Runs the interview, and checks that the file has nothing to warn of.
  private func choose(
    _ services: [LocalService],
    probe: String? = nil,
    server: @escaping Server = { _ in .saying(nil) }
  ) throws -> (probe: FirstConfiguration.Probe, text: String, verdict: FirstProbeTrial.Verdict?) {
    let host = HostView(name: "alpha", network: LocalNetwork([:]), services: services, trial: server)
    let given = GivenAnswers(
      nodes: ["alpha=\(own)", "beta=192.0.2.12"],
      addresses: ["\(vip)/24 on eth0"],
      probes: probe.map { [$0] } ?? []
    )
    let first = try Interview(given: given, host: host, ask: nil).configuration()
    let configuration = try NodeConfiguration.parse(text: first.text, fileName: "/x/baton.yaml", hostName: "alpha")
    #expect(configuration.warnings.map(\.description) == [])
    return (try #require(first.probes.first), first.text, FirstProbeTrial(host: host).verdicts(on: first)[0])
  }

  /// A server that has this first page, and rejects any other request itself.
  private func web(_ page: String?, relayed: Bool = false) -> Server {
    { $0.request.starts(with: "HEAD".utf8) ? .saying(page, relayed: relayed) : .saying("HTTP/1.1 400 Bad Request\r\n") }
  }

  private static let pages: [(String, String?, String, Bool)] = [
    ("nginx", "HTTP/1.1 200 OK\r\n\r\n", head + " }", false),
    ("apache2", "HTTP/1.1 403 Forbidden\r\n\r\n", head + ", expect-status: 200-499", false),
    ("nginx", "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n", head + ", fast-interval: 100ms", true),
    ("nginx", "HTTP/1.1 400 Bad Request\r\n\r\n", invalid, true),
    ("nginx", "HTTP/1.1 502 Bad Gateway\r\n\r\n", invalid, true),
    ("nginx", nil, invalid, true),
    ("haproxy", "HTTP/1.1 200 OK\r\n\r\n", invalid, true),
    ("gunicorn", "HTTP/1.1 200 OK\r\n\r\n", #"tcp: "127.0.0.1:81", fast-interval: 100ms"#, true),
    ("PM2 v5.3: God", nil, #"tcp: "127.0.0.1:81", fast-interval: 100ms"#, false),
  ]

  @Test(arguments: pages)
  func `it suits the first page, and passes`(program: String, page: String?, keys: String, watchesProcess: Bool) throws
  {
    let chosen = try choose([service(program)], server: web(page))
    #expect(chosen.text.contains("\(chosen.probe.name): { \(keys)"))
    #expect(chosen.probe.process == (watchesProcess ? program : nil))
    #expect(chosen.verdict == .passes)
  }

  @Test func `the request is long enough for Traefik, and a shorter one gets a warning`() throws {
    let chosen = try choose([service("traefik")]) { .saying($0.request.count < 14 ? nil : "HTTP/1.1 400 No\r\n") }
    #expect(chosen.text.contains(Self.invalid))
    #expect(chosen.probe.preparation.contains { $0.contains("exempt 127.0.0.1") })
    let former = chosen.text.replacing("baton-health-probe", with: "baton")
    let warnings = try NodeConfiguration.parse(text: former, fileName: "/x/baton.yaml", hostName: "alpha").warnings
    #expect(warnings.map { $0.description.contains("sends 9 bytes") } == [true])
  }

  @Test func `a page from a backend is not asked for`() throws {
    let page = "HTTP/1.1 200 OK\r\n\r\n"
    #expect(try choose([service("nginx")], server: web(page, relayed: true)).text.contains(Self.invalid))
    var pooling = service("nginx")
    pooling.hasBackends = true
    #expect(try choose([pooling], server: web(page)).text.contains(Self.invalid))
  }

  @Test func `an answer from a backend counts only for a container's published port`() throws {
    let alert: Server = { _ in .saying("\u{15}\u{3}\u{3}", relayed: true) }
    #expect(try choose([service("haproxy")], server: alert).probe.summary == "haproxy, listener 81, and its process")
    #expect(try choose([service("docker-proxy")], server: alert).text.contains(#"expect: '\x15\x03'"#))
  }

  @Test func `other traffic of the host does not hide an answer of the server's own`() throws {
    var count = 0
    let chosen = try choose([service("dovecot")]) { _ in
      count += 1
      return .saying("\u{15}\u{3}\u{3}", relayed: count < 4)
    }
    #expect(chosen.text.contains(#"send: '\x16\x03\x01\0\x04\x01\0\0\0'"#) && chosen.verdict == .passes)
  }

  private static let flags: [(UInt8, UInt8, String)] = [(0x85, 0, "dns"), (0x81, 0, "udp"), (0x81, 5, "udp")]

  @Test(arguments: flags)
  func `a name server is asked for localhost only if it is the authority`(flags: UInt8, code: UInt8, key: String) throws
  {
    let record: [UInt8] = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1]
    let chosen = try choose([service("dnsmasq", 53), service("dnsmasq", 53, udp: true)]) { trial in
      var answer = trial.request + record
      (answer[2], answer[3], answer[7]) = (flags, code, 1)
      return ServiceTrial.Reply(bytes: answer)
    }
    #expect(chosen.probe.summary == "dnsmasq, \(key) 127.0.0.1:53, and its process" && chosen.verdict == .passes)
  }

  @Test(arguments: [nil, "81", "192.0.2.10:81", "192.0.2.11:81", "http://192.0.2.10:81/up"])
  func `a service without loopback is watched by its socket, and never asked`(probe: String?) throws {
    for (address, target) in [(vip, "192.0.2.10:81"), (own, "81")] {
      let chosen = try choose([service("haproxy", at: address)], probe: probe) { _ in
        Issue.record("a request was sent")
        return .saying(nil)
      }
      #expect(chosen.probe.summary == "haproxy, listener \(target), and its process" && chosen.verdict == .passes)
      #expect(chosen.probe.preparation.contains { $0.contains("not a hang") })
      #expect(chosen.probe.preparation.contains { $0.contains("does not listen on the VIP") } == (address == own))
    }
  }

  @Test func `a proxy on the VIP is asked at another port`() throws {
    let chosen = try choose([service("haproxy", at: vip), service("haproxy", 8404, at: "::1")], server: web(nil))
    #expect(chosen.probe.summary == "haproxy, tcp [::1]:8404, listener 192.0.2.10:81, and its process")
    #expect(chosen.verdict == .passes)
  }

  @Test func `services that clients of the VIP do not use are not proposed`() throws {
    let others = [
      service("sshd", 22), service("etcd", 2379, at: own), service("exim4", 25, at: "127.0.0.1"), service(nil, 9090),
      service("chronyd", 123, udp: true), service("systemd-resolve", 53, at: "127.0.0.53"),
    ]
    let resolver = service("unbound", 53, at: vip, udp: true)
    for probe in [nil, "53"] {
      let summary = try choose(others + [resolver], probe: probe).probe.summary
      #expect(summary == "unbound, listener 192.0.2.10:53/udp, and its process")
    }
    #expect(try choose([service(nil, at: vip)], probe: "81").probe.summary == "service, listener 192.0.2.10:81")
  }

  @Test(arguments: ["81", "http://127.0.0.1:81/up"])
  func `a service on loopback that misses the VIP is named, with a remedy that lets it start`(probe: String) throws {
    func warns(_ services: LocalService...) throws -> Bool {
      let text = try choose(services, probe: probe, server: web(nil)).probe.preparation.joined(separator: " ")
      return text.contains("does not listen on the VIP \(vip)") && text.contains("ip_nonlocal_bind")
    }
    #expect(try warns(service("haproxy", at: "127.0.0.1", own)))
    #expect(try warns(service("nginx", at: "::")))
    #expect(try warns(service("dnsmasq", at: "127.0.0.1"), service("dnsmasq", 67, udp: true)))
    #expect(try !warns(service("nginx")))
    #expect(try !warns(service("haproxy", at: "127.0.0.1"), service("haproxy", 443, at: vip)))
    #expect(try !warns(service("named", at: "127.0.0.1", own)))
  }

  @Test func `a port on the VIP is preferred to a lower one`() throws {
    let chosen = try choose([service("haproxy", 1936), service("haproxy", 6443, at: vip)], server: web(nil))
    #expect(chosen.probe.summary == "haproxy, tcp 127.0.0.1:1936, listener 192.0.2.10:6443, and its process")
  }

  @Test func `a service on the host's address is not passed over for one on the wildcard address`() {
    let error = #expect(throws: AnswerError.self) {
      try choose([service("haproxy", at: own), service("exporter", 9100)])
    }
    #expect(error?.message.hasSuffix("exporter on port 9100, haproxy on port 81") == true)
  }

  @Test func `an unknown service on the host's address does not compete with one on the wildcard address`() throws {
    let chosen = try choose([service("etcd", 2380, at: own), service("gitea")])
    #expect(chosen.probe.summary.hasPrefix("gitea"))
  }

  @Test func `a service that does not run yet gets a probe for any address, which fails now`() throws {
    let chosen = try choose([], probe: "80")
    #expect(chosen.probe.summary == "service, listener 80" && chosen.verdict == .fails("nothing listens on 80/tcp"))
    #expect(try choose([], probe: "127.0.0.1:80").verdict == .fails("127.0.0.1:80: no answer"))
    #expect(try choose([], probe: "80") { _ in .saying("") }.probe.summary == "service, tcp 127.0.0.1:80")
  }

  @Test func `a probe that passes beside a stopped server is not called good`() throws {
    var stopped = service("nginx")
    stopped.isStopped = true
    #expect(try choose([stopped]).verdict == .overlooksStop(of: "nginx"))
  }

  @Test func `a URL is tried, on loopback in place of the VIP`() throws {
    let chosen = try choose([service("nginx")], probe: "http://\(vip):81/up") { _ in .saying("HTTP/1.1 503 No\r\n") }
    #expect(chosen.text.contains(#"http: "http://127.0.0.1:81/up", host: "192.0.2.10:81""#))
    #expect(chosen.verdict == .fails("127.0.0.1:81: unexpected status 503"))
  }

  @Test func `a URL with TLS is not said to pass, since only the handshake is tried`() throws {
    let accepted = try choose([], probe: "https://127.0.0.1/") { _ in .saying("\u{16}\u{3}") }
    #expect(
      accepted.text.contains("verify: false") && accepted.verdict == .reaches(untried: "the URL has a good status")
    )
    let refused = try choose([], probe: "https://127.0.0.1/") { _ in .saying("\u{15}\u{3}") }
    #expect(refused.verdict?.description.contains("add `server-name`") == true)
  }

  @Test func `a Redis without loopback is not taken for one with TLS`() throws {
    let chosen = try choose([service("redis-server", at: vip)])
    #expect(!chosen.text.contains("tls") && chosen.verdict == .fails("127.0.0.1:81: no answer"))
    #expect(chosen.probe.preparation.contains { $0.contains("`bind`") })
  }
}
