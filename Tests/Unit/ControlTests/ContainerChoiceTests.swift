// What `baton init` writes for the published ports of containers.

import ConfigText
import Base
import ConfigFile
import Testing

@testable import baton

@Suite struct ContainerChoiceTests {
  private typealias Server = (ServiceTrial) -> ServiceTrial.Reply
  private static let vip = IPAddress(v4: 0xc000_020a)

  /// A DNAT rule that leads from the VIP to 172.17.0.`last`.
  private func rule(_ port: UInt16, to last: UInt32 = 2, udp: Bool = false) -> LocalService {
    let container = Endpoint(address: IPAddress(v4: 0xac11_0000 + last), port: port)
    return LocalService(
      program: nil,
      port: port,
      isUDP: udp,
      addresses: [Self.vip],
      container: container,
      hasSocket: false
    )
  }

  /// Answers HTTP over TCP and DNS over UDP, and seems to relay both, as a publisher does.
  private func serve(_ trial: ServiceTrial) -> ServiceTrial.Reply {
    guard trial.isUDP else { return .saying("HTTP/1.1 400 Bad Request\r\n", relayed: true) }
    var answer = trial.request
    (answer[2], answer[3]) = (0x81, 5)
    return ServiceTrial.Reply(bytes: answer, mayBeRelayed: true)
  }

  private func choose(
    _ sockets: [LocalService],
    rules: [LocalService] = [],
    probes: [String] = [],
    server: @escaping Server
  ) throws -> [FirstConfiguration.Probe] {
    let host = HostView(
      name: "alpha",
      network: LocalNetwork([:]),
      services: sockets,
      trial: server,
      translated: { _ in rules },
      leadsHere: { address, shared in shared == ["eth0"] && address.number < 0xac11_0100 }
    )
    let nodes = ["alpha=192.0.2.11", "beta=192.0.2.12"]
    let given = GivenAnswers(nodes: nodes, addresses: ["192.0.2.10/24 on eth0"], probes: probes)
    let first = try Interview(given: given, host: host, ask: nil).configuration()
    let parsed = try NodeConfiguration.parse(text: first.text, fileName: "/x/baton.yaml", hostName: "alpha")
    #expect(parsed.warnings.map(\.description) == [])
    #expect(!first.text.contains("process") && !first.text.contains("when-full"))
    return first.probes
  }

  @Test(arguments: ["docker-proxy", "conmon", "rootlessport", "unknown"])
  func `each port is a service, and is asked for its protocol`(publisher: String) throws {
    let sockets = [
      LocalService(program: publisher, port: 81), LocalService(program: publisher, port: 5300),
      LocalService(program: publisher, port: 5301, isUDP: true),
    ]
    let rules = publisher == "rootlessport" ? [] : [rule(81), rule(5300, to: 3), rule(5301, to: 3, udp: true)]
    let error = #expect(throws: AnswerError.self) { try choose(sockets, rules: rules, server: serve) }
    #expect(error?.hint.contains("--probe 81 --probe 5300 --probe 5301") == true)
    let probes = try choose(sockets, rules: rules, probes: ["81", "5301"], server: serve)
    #expect(probes.map(\.summary) == ["container-81, tcp 127.0.0.1:81", "container-5301, udp 127.0.0.1:5301"])
    #expect(probes[0].options.contains("expect: 'HTTP/1.'") && probes[0].isOfWebServer)
    #expect(probes[0].preparation.contains { $0.contains("connection limit fails") })
  }

  @Test func `the open ports of a single container are all probed`() throws {
    let sockets = [80, 443, 8080].map { LocalService(program: "docker-proxy", port: $0) }
    let probes = try choose(sockets, rules: [rule(80), rule(443), rule(8080)]) {
      "\($0.target)".hasSuffix(":443") ? .saying(nil) : serve($0)
    }
    #expect(probes.map(\.target) == ["127.0.0.1:80", "127.0.0.1:8080"])
  }

  @Test func `a server that ignores an invalid request is asked for a page`() throws {
    let probes = try choose([LocalService(program: "conmon", port: 81)]) {
      .saying($0.request.starts(with: "HEAD".utf8) ? "HTTP/1.0 501 No\r\n" : "<html>")
    }
    #expect(probes.map(\.target) == ["http://127.0.0.1:81/"] && probes[0].options.contains("expect-status: 200-599"))
  }

  @Test(arguments: [false, true])
  func `for another protocol it says what the probe misses`(isUDP: Bool) throws {
    let socket = LocalService(program: "docker-proxy", port: 7, isUDP: isUDP)
    let probes = try choose([socket]) { ServiceTrial.Reply(bytes: $0.request) }
    #expect(probes.map(\.key) == [isUDP ? "listener" : "tcp"])
    #expect(probes[0].preparation.contains { $0.contains("misses a hang") })
  }

  @Test func `a container's address is used only if it is named, or the only way`() throws {
    let onVIP = LocalService(program: "docker-proxy", port: 80, addresses: [Self.vip])
    #expect(try choose([onVIP], rules: [rule(80)], server: serve).map(\.target) == ["192.0.2.10:80"])
    for text in ["172.17.0.2:80", "http://172.17.0.2/"] {
      let probes = try choose([onVIP], rules: [rule(80)], probes: [text], server: serve)
      #expect(probes.map(\.target) == [text] && probes[0].preparation.last?.contains("fixed address") == true)
      #expect(!probes[0].preparation.contains { $0.contains("does not test") })
    }
    #expect(try choose([], rules: [rule(80)], server: serve).map(\.target) == ["127.0.0.1:80"])
    let direct = try choose([], rules: [rule(80)]) { "\($0.target)".hasPrefix("127.") ? .saying(nil) : serve($0) }
    #expect(direct.map(\.target) == ["172.17.0.2:80"])
  }

  @Test func `a rule counts for a VIP that the publisher's socket does not cover`() throws {
    let local = LocalService(program: "conmon", port: 80, addresses: [LocalService.localhost])
    let probes = try choose([local], rules: [rule(80)], server: serve)
    #expect(
      probes.map(\.target) == ["127.0.0.1:80"] && !probes[0].preparation.contains { $0.contains("not published") }
    )
    let missed = try choose([local], probes: ["80"], server: serve)
    #expect(missed[0].preparation.last == "Port 80 is not published on the VIP 192.0.2.10.")
  }

  @Test func `a rule that leads to another host is no service`() throws {
    #expect(try choose([], rules: [rule(80, to: 0x102)], server: serve).isEmpty)
    let remote = try choose([], probes: ["172.17.1.2:80"], server: serve)
    #expect(remote[0].preparation.contains { $0.contains("does not test") })
  }
}
