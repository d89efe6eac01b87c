// The agent's link and the speaker's loop on real sockets. The speaker is a thread here, and the router a listener on `lo`.

import BGP
import Base
import Glibc
import Probes
import Speaker
import Synchronization
import System
import Testing

@testable import Agent

/// Accepts sessions and reads what they send.
private final class FakeRouter {
  let peer: BGPPeer
  private let listener: Int32
  private var session: Int32 = -1

  enum Kind: UInt8 { case open = 1, update, notification, keepalive }

  /// - Parameter isNarrow: Whether the router's window closes after a kilobyte that it has not read.
  init(isNarrow: Bool = false) throws {
    let number: Int32 = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    let address = IPAddress(v4: 0x7f00_0001)
    try SocketName(address).use(number, bind)
    if isNarrow {
      setSocketOption(number, level: SOL_SOCKET, SO_RCVBUF, to: 536)
    }
    listen(number, 4)
    var (name, length): (sockaddr, socklen_t) = (sockaddr(), socklen_t(MemoryLayout<sockaddr>.size))
    getsockname(number, &name, &length)
    // Accepted sockets inherit it.
    var patience = timeval(tv_sec: 20, tv_usec: 0)
    setsockopt(number, SOL_SOCKET, SO_RCVTIMEO, &patience, socklen_t(MemoryLayout<timeval>.size))
    var peer = BGPPeer(address: address, autonomousSystem: 65000)
    peer.port = UInt16(bigEndian: unsafeBitCast(name, to: sockaddr_in.self).sin_port)
    peer.holdTime = .seconds(90)
    (listener, self.peer) = (number, peer)
  }

  deinit { for descriptor in [listener, session] { close(descriptor) } }

  func establish() throws {
    close(session)
    session = accept(listener, nil, nil)
    try #require(next()?.kind == .open)
    let marker = [UInt8](repeating: 0xff, count: 16)
    let open: [UInt8] = [0, 37, 1, 4, 0xfd, 0xe8, 0, 90, 192, 0, 2, 1, 8, 2, 6, 1, 4, 0, 1, 0, 1]
    let bytes: [UInt8] = marker + open + marker + [0, 19, 4]
    try #require(write(session, bytes, bytes.count) == bytes.count)
  }

  /// The next message that is no KEEPALIVE or End-of-RIB; nil at the end of the session.
  func next() -> (kind: Kind, body: [UInt8])? {
    while let header = read(19), let kind = Kind(rawValue: header[18]),
      let body = read(Int(header[16]) << 8 + Int(header[17]) - 19)
    {
      if kind != .keepalive, body != [0, 0, 0, 0] { return (kind, body) }
    }
    return nil
  }

  private func read(_ count: Int) -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: count)
    return count == 0 || recv(session, &bytes, count, Int32(MSG_WAITALL)) == count ? bytes : nil
  }

  func expectRoute(sourceLocation: SourceLocation = #_sourceLocation) {
    #expect(next()?.body.suffix(5) == [32, 203, 0, 113, 10], sourceLocation: sourceLocation)
  }

  func expectCease(_ text: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
    let message = try #require(next(), sourceLocation: sourceLocation)
    #expect(message.kind == .notification && message.body.first == 6, sourceLocation: sourceLocation)
    #expect(String(decoding: message.body, as: UTF8.self).hasSuffix(text), sourceLocation: sourceLocation)
    #expect(next() == nil, sourceLocation: sourceLocation)
  }
}

/// What a speaker has said of its sessions.
private final class Reports: Sendable {
  let all = Mutex([[BGPSessionStatus]]())

  /// Waits for the first such report, for 20 s at most.
  func first(where matches: ([BGPSessionStatus]) -> Bool) -> [BGPSessionStatus]? {
    for _ in 0..<2000 {
      if let found = all.withLock({ $0 }).first(where: matches) { return found }
      usleep(10_000)
    }
    return nil
  }
}

@Suite("The BGP speaker")
struct SpeakerTests {
  private let link = SpeakerLink()
  private let timer: LeaseTimer
  private let router: FakeRouter
  private let vip = IPAddress(v4: 0xcb00_710a)

  init() throws {
    (timer, router) = (try LeaseTimer(), try FakeRouter())
    timer.set(until: BootClock.now + .seconds(600))
    configure([router])
    link.change { [vip] in $0.routes[vip] = BGPRoute(network: IPNetwork(of: vip, prefixLength: 32), preference: 7) }
  }

  private func configure(_ routers: [FakeRouter]) {
    let settings = BGPSettings(autonomousSystem: 65001, peers: routers.map(\.peer))
    link.change { $0.plan = SpeakerPlan(settings, node: "alpha", passwords: [:]) }
  }

  /// - Parameter hangsFirst: Whether the first speaker neither reads nor writes.
  private func begin(hangsFirst: Bool = false, report: @escaping @Sendable (SpeakerLink.News) -> Void = { _ in }) throws
  {
    let hangs = Mutex<Bool>(hangsFirst)
    let start: SpeakerLink.Start = { [timer] () throws(Errno) in
      var ends: [Int32] = [-1, -1]
      socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends)
      let other: Int32 = ends[1]
      if hangs.withLock({ exchange(&$0, with: false) }) { return StartedProber(stream: ends[0]) { close(other) } }
      SideThread.insist { SpeakerProcess(agent: MessageStream(owning: other), lease: timer).run() }
      return StartedProber(stream: ends[0]) {}
    }
    try #require(link.begin(start, report: report))
    try router.establish()
    router.expectRoute()
  }

  /// What the agent does when it is back from a stall.
  private func resume() {
    timer.set(until: BootClock.now + .seconds(600))
    link.change { $0.resumptions += 1 }
  }

  @Test func `a new lease does not bring back the routes that the agent has yet to withdraw`() throws {
    try begin()
    timer.set(until: BootClock.now)
    #expect(router.next()?.body == [0, 5, 32, 203, 0, 113, 10, 0, 0])
    timer.set(until: BootClock.now + .seconds(600))
    // The speaker looks at the timer several times.
    usleep(200_000)
    let other = IPAddress(v4: 0xcb00_710b)
    link.change {
      ($0.routes, $0.routesVersion) = ([other: BGPRoute(network: IPNetwork(of: other, prefixLength: 32))], 1)
    }
    resume()
    #expect(router.next()?.body.suffix(5) == [32, 203, 0, 113, 11])
    link.finish()
  }

  @Test func `a session that cannot take the withdrawal ends with the lease, before the others`() throws {
    let reports = Reports()
    try begin { if case .sessions(let all) = $0 { reports.all.withLock { $0.append(all) } } }
    let unresponsive = try FakeRouter(isNarrow: true)
    configure([router, unresponsive])
    try unresponsive.establish()
    link.change { wishes in
      // Each route has its own preference, and so its own UPDATE.
      for number: UInt32 in 1..<400 {
        let address = IPAddress(v4: 0x0a00_0000 + number)
        wishes.routes[address] = BGPRoute(network: IPNetwork(of: address, prefixLength: 32), preference: number)
      }
      wishes.routesVersion += 1
    }
    for _ in 1..<400 { try #require(router.next()?.kind == .update) }
    let full = reports.first { $0.map(\.announced) == [400, 400] }
    try #require(full != nil)
    timer.set(until: BootClock.now)
    let states = reports.first { $0.last?.lastError != nil }?.map(\.state)
    #expect(states == [.established, .idle])
    link.finish()
  }

  @Test func `routes end with the lease and return on the same session, which only a long stall ends`() throws {
    let withdrawal: [UInt8] = [0, 5, 32, 203, 0, 113, 10, 0, 0]
    try begin()
    timer.set(until: BootClock.now + .milliseconds(10))
    #expect(router.next()?.body == withdrawal)
    resume()
    router.expectRoute()
    timer.set(until: BootClock.now + .milliseconds(10))
    #expect(router.next()?.body == withdrawal)
    try router.expectCease("has expired")
    resume()
    try router.establish()
    router.expectRoute()
    link.finish()
    try router.expectCease("Baton is stopping")
  }

  @Test func `peers come and go without a word to the others`() throws {
    try begin()
    let second = try FakeRouter()
    configure([second, router])
    try second.establish()
    second.expectRoute()
    configure([router])
    try second.expectCease("the peer was removed")
    link.change { ($0.routes, $0.routesVersion) = ([:], 1) }
    #expect(router.next()?.body == [0, 5, 32, 203, 0, 113, 10, 0, 0])
    link.finish()
  }

  @Test func `a speaker that hangs is replaced, and the next one is told everything`() throws {
    try begin(hangsFirst: true)
    link.finish()
    try router.expectCease("Baton is stopping")
  }

  @Test func `routes reach the speaker as they were written`() throws {
    let communities: [BGPCommunity] = [try BGPCommunity("65000:1"), try BGPCommunity("1:2:3")]
    let order: SpeakerOrder = .routes([
      BGPRoute(network: try IPNetwork("203.0.113.10"), preference: 7, isPrepended: true),
      BGPRoute(network: try IPNetwork("2001:db8::10"), communities: communities),
    ])
    #expect(SpeakerOrder(order.bytes) == order && SpeakerOrder(order.bytes.dropLast()) == nil)
  }

  @Test func `a report with impossible numbers or control characters is refused`() {
    let good = BGPSessionStatus(peer: "192.0.2.1")
    var (count, span, text): (BGPSessionStatus, BGPSessionStatus, BGPSessionStatus) = (good, good, good)
    (count.announced, span.holdTime, text.lastError) = (-1, .seconds(Int64.max), BGPFailure(.closed, "a\nb"))
    let read: [SpeakerReport?] = [good, count, span, text].map { SpeakerReport(SpeakerReport.sessions([$0]).bytes) }
    #expect(read == [.sessions([good]), nil, nil, nil])
  }
}
