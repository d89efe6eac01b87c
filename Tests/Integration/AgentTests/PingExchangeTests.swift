// Whose answers to a ping count.

import Base
import Election
import LinuxNetwork
import Settings
import Testing

@testable import Agent

@Suite("The packets of a ping")
struct PingExchangeTests {
  private static let peer = IPAddress(v4: 0x0a09_0002)
  private let vip: IPAddress = DriverStage.address.address
  private let now = Instant(nanoseconds: 1)
  private let other = HardwareAddress(virtualRouter: 2, .v4)
  private let virtual = HardwareAddress(virtualRouter: 3, .v4)

  private func asked(acceptingStrangers: Bool = false, routers: [IPAddress] = []) -> PingExchange {
    var exchange = PingExchange(peers: [Self.peer: "beta"])
    let port = PingExchange.Port(index: 2, hardwareAddress: .zero, addresses: [IPAddress(v4: 0x0a00_0001)])
    let question = PingExchange.Question(
      group: DriverStage.group,
      address: DriverStage.address,
      virtualMAC: virtual,
      port: port,
      askedAt: now,
      echoSince: now,
      roundTrip: .zero,
      acceptsStrangers: acceptingStrangers,
      routers: routers
    )
    let steps: [PingExchange.Step] = exchange.ask(question)
    #expect(steps.count == 1 + routers.count)
    return exchange
  }

  private func answers(in steps: [PingExchange.Step]) -> [VIPAnswer] {
    steps.compactMap { if case .report(_, let answer) = $0 { answer } else { nil } }
  }

  /// The token of the first echo request.
  private func token(in steps: [PingExchange.Step]) throws -> UInt64 {
    let frames: [[UInt8]] = steps.compactMap { if case .send(let frame, _) = $0 { frame } else { nil } }
    return try #require(frames.first { $0[13] == 0 }).suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
  }

  @Test(arguments: [true, false])
  func `a MAC address counts once it has answered for a node's address`(byEcho: Bool) throws {
    var exchange: PingExchange = asked()
    let inquiry: [PingExchange.Step] = exchange.take(.resolved(.init(vip, at: other)), on: 2, at: now)
    #expect(answers(in: inquiry).isEmpty)
    let node = PingFrame.Station(Self.peer, at: other)
    let proof: PingFrame.Reply = byEcho ? .echoed(node, token: try token(in: inquiry)) : .resolved(node)
    let echo: [PingExchange.Step] = exchange.take(proof, on: 2, at: now)
    #expect(answers(in: echo) == [VIPAnswer(.resolved, on: "eth0", askedAt: now, by: "beta")])
    let last = exchange.take(.echoed(.init(vip, at: other), token: try token(in: echo)), on: 2, at: now)
    #expect(answers(in: last) == [VIPAnswer(.echoed, on: "eth0", askedAt: now, by: "beta")])
  }

  @Test func `a foreign host does not count, though a node is on the link`() {
    var exchange: PingExchange = asked()
    var steps: [PingExchange.Step] = exchange.take(.resolved(.init(vip, at: other)), on: 2, at: now)
    steps += exchange.take(.resolved(.init(Self.peer, at: HardwareAddress(virtualRouter: 9, .v4))), on: 2, at: now)
    #expect(answers(in: steps).isEmpty)
  }

  @Test(arguments: [true, false])
  func `a stranger's echo counts on request, unless it turns out to be the router`(isRouter: Bool) throws {
    let router = IPAddress(v4: 0x0a00_00fe)
    var exchange = asked(acceptingStrangers: true, routers: [router])
    let steps = exchange.take(.resolved(.init(vip, at: other)), on: 2, at: now)
    #expect(answers(in: steps).isEmpty)
    let mac = isRouter ? other : HardwareAddress(virtualRouter: 9, .v4)
    _ = exchange.take(.resolved(.init(router, at: mac)), on: 2, at: now)
    let last = exchange.take(.echoed(.init(vip, at: other), token: try token(in: steps.reversed())), on: 2, at: now)
    let answer = VIPAnswer(.echoed, on: "eth0", askedAt: now, by: nil, stranger: other)
    #expect(answers(in: last) == (isRouter ? [] : [answer]))
  }

  @Test func `the virtual MAC address counts, with the right token and once`() throws {
    var exchange: PingExchange = asked()
    let station = PingFrame.Station(vip, at: virtual)
    let right: UInt64 = try token(in: exchange.take(.resolved(station), on: 2, at: now))
    let counts: [Int] = [right &+ 1, right, right].map {
      exchange.take(.echoed(station, token: $0), on: 2, at: now).count
    }
    #expect(counts == [0, 1, 0])
  }

  @Test func `an interface without an address of the VIP's family is reported once, and again after it had one`() {
    var settings: ClusterSettings = DriverStage.settings()
    settings.pingsVIP = true
    var sources = PingSources()
    func review(_ own: IPAddress, down: Set<String> = []) -> [String] {
      let port = PingExchange.Port(index: 2, hardwareAddress: .zero, addresses: [own])
      return sources.review(settings, ports: ["eth0": port], down: down)
    }
    let (v4, v6): (IPAddress, IPAddress) = (IPAddress(v4: 0x0a00_0001), IPAddress(v6: 1))
    #expect(review(v6, down: ["eth0"]).isEmpty)
    #expect(review(v6).map { $0.contains("no IPv4 address of its own on eth0") } == [true])
    #expect(review(v6, down: ["eth0"]).isEmpty && review(v6).isEmpty && review(v4).isEmpty)
    #expect(review(v6).count == 1)
    #expect(review(v4).isEmpty)
    settings.pingsVIP = false
    #expect(review(v6).isEmpty)
  }
}
