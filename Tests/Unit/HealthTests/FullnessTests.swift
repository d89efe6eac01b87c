// Which listings show that a service is full.

import Base
import Health
import Testing

@Suite struct FullnessTests {
  private typealias Clients = [UInt64: ServiceSockets.Connection]
  private static let vip = IPAddress(v4: 0xc000_020a)
  private static let elsewhere = IPAddress(v4: 0xc000_020b)

  private func client(read: Int64 = 0, wrote: Int64 = 0, at address: IPAddress = Self.vip) -> ServiceSockets.Connection
  {
    ServiceSockets.Connection(to: address, read: read, written: (wrote, wrote))
  }

  /// Judges an attempt that ends with the last listing. The one before it is at half of the attempt's timeout.
  private func finding(
    _ listings: [Clients],
    _ outcome: ProbeOutcome = .timeout(.answer),
    sign: Fullness.Sign = .unanswered(port: 7),
    hasQueue: Bool = true,
    trustsReads: Bool = true
  ) -> Fullness.Finding {
    var fullness = Fullness(vips: [Self.vip], timeout: .seconds(1))
    fullness.trustsReads = trustsReads
    for (number, clients) in listings.enumerated() {
      var sockets = ServiceSockets()
      sockets.accepted = clients
      sockets.hasQueue = hasQueue
      sockets.waitingPorts = [7]
      fullness.note(sockets, at: .milliseconds(500 * number), after: number == listings.count - 2 ? sign : nil)
    }
    return fullness.finding(for: outcome, at: .milliseconds(500 * (listings.count - 1)))
  }

  @Test(arguments: [ProbeOutcome.timeout(.answer), .reset])
  func `downloads, uploads and short requests are evidence`(outcome: ProbeOutcome) {
    #expect(finding([[1: client(wrote: 5)], [1: client(wrote: 6)]], outcome) == .full)
    #expect(finding([[1: client(read: 5)], [1: client(read: 6)]], outcome) == .full)
    #expect(finding([[1: client(read: 5)], [2: client(read: 5)]], outcome) == .full)
  }

  @Test func `a service that ignores requests must be seen to write`() {
    #expect(finding([[1: client(read: 5)], [2: client(read: 5)]], trustsReads: false) == .unproven)
    #expect(finding([[1: client(wrote: 5)], [1: client(wrote: 6)]], trustsReads: false) == .full)
  }

  @Test func `accepting alone and the kernel's own work are no evidence`() {
    #expect(finding([[1: client()], [2: client()]]) == .unproven)
    for written: (Int64, Int64) in [(5, 5), (9, 5), (5, 9)] {
      #expect(finding([[1: client(wrote: 5)], [1: .init(to: Self.vip, read: 0, written: written)]]) == .unproven)
    }
  }

  @Test func `only clients on a VIP are evidence`() {
    let other = client(wrote: 1, at: Self.elsewhere)
    #expect(finding([[:], [2: other]]) == .noClients)
    #expect(finding([[1: client()], [1: client(), 2: other]]) == .unproven)
  }

  @Test func `a timeout counts unless the attempt waited for the service to accept it`() {
    let busy: [Clients] = [[1: client()], [1: client(wrote: 1)]]
    #expect(finding(busy, sign: .unanswered(port: 8)) == .unproven)
    #expect(finding(busy, .timeout(.connecting), sign: .connecting) == .full)
    #expect(finding(busy, .timeout(.connecting), sign: .connecting, hasQueue: false) == .unproven)
  }

  @Test func `work from before an attempt does not excuse its timeout`() {
    let after: Clients = [1: client(wrote: 1)]
    #expect(finding([[1: client()], after, after]) == .full)
    #expect(finding([[1: client()], after, after, after]) == .unproven)
  }

  @Test func `attempts without evidence fail a full service only in a row, but errors add up`() {
    for (outcome, state): (ProbeOutcome, RiseFall.State) in [(.reset, .passing), (.wrongStatus(500), .failing)] {
      var verdict = RiseFall(rise: 2, fall: 3, presumed: .passing)
      for _ in 0..<3 {
        _ = verdict.record(ProbeResult(outcome: outcome), at: .zero)
        _ = verdict.excuseFull(ProbeResult(outcome: .reset), at: .zero)
      }
      #expect(verdict.state == state)
    }
  }

  @Test func `an answer of the service is evidence without any socket, but not beside a vacancy`() {
    var fullness = Fullness(vips: [Self.vip], timeout: .seconds(1))
    var sockets = ServiceSockets()
    fullness.note(sockets, at: .seconds(1))
    #expect(fullness.finding(for: .timeout(.answer), at: .seconds(1), answersHeld: true) == .full)
    #expect(fullness.finding(for: .tooManyConnections("no"), at: .seconds(1)) == .full)
    sockets.accepted = [1: client()]
    // A connection that only one listing shows may have been rejected.
    for (listings, expected): (Int, Fullness.Finding) in [(1, .full), (2, .unproven)] {
      for _ in 0..<listings { fullness.note(sockets, at: .seconds(2)) }
      fullness.note(ServiceSockets(), at: .seconds(2))
      #expect(fullness.finding(for: .timeout(.answer), at: .seconds(2), answersHeld: true) == expected)
    }
  }

  @Test func `a connection that is accepted only to be rejected or ignored admits nobody`() {
    func admits(_ listings: [Clients], _ outcome: ProbeOutcome, isQueued: Bool = true) -> Bool {
      var fullness = Fullness(vips: [Self.vip], timeout: .seconds(1))
      var sockets = ServiceSockets()
      sockets.waitingPorts = isQueued ? [7] : []
      for (second, clients) in listings.enumerated() {
        sockets.accepted = clients
        fullness.note(sockets, at: .seconds(second), after: .unanswered(port: 7))
      }
      let end = Duration.seconds(listings.count - 1)
      return fullness.admission(despite: outcome, at: end, wasClosedUnread: outcome == .reset) != nil
    }
    let staying: [Clients] = [[:], [1: client()], [1: client()]]
    #expect(admits(staying, .reset) && admits(staying, .timeout(.answer)) && admits(staying, .tooManyConnections("no")))
    #expect(!admits(staying, .timeout(.answer), isQueued: false))
    #expect(!admits([[1: client()], [1: client(wrote: 1)], [1: client(wrote: 2)]], .reset))
    #expect(!admits([[:], [1: client()], [2: client()]], .reset))
    let brief: [Clients] = [[:], [1: client(wrote: 1)], [2: client(wrote: 1)]]
    #expect(admits(brief, .reset) && !admits(brief, .tooManyConnections("no")))
  }

  @Test(arguments: [(1, 2), (40, 80), (5000, 600), (nil, 600)] as [(Int?, Int)])
  func `each client is worth two seconds after the last admission`(clients: Int?, seconds: Int) {
    var allowance = FullnessAllowance(since: .zero)
    allowance.note(clients: clients, at: .zero)
    #expect(allowance.covers(.seconds(seconds - 1)) && !allowance.covers(.seconds(seconds)))
    #expect(!allowance.needsCount(at: .seconds(1000)))
    allowance.noteAdmission(at: .seconds(1))
    #expect(allowance.covers(.seconds(seconds)) && !allowance.covers(.seconds(seconds + 1)))
    #expect(!allowance.needsCount(at: .seconds(1)) && allowance.needsCount(at: .seconds(10)))
  }

  @Test func `a close waits one timeout for evidence`() {
    let idle: Clients = [1: client(wrote: 1)]
    #expect(finding([idle], .closed) == .undecided)
    #expect(finding([idle, idle], .closed) == .undecided)
    #expect(finding([idle, idle, idle], .closed) == .unproven)
    #expect(finding([[:]], .closed) == .noClients)
  }

  @Test(arguments: [ProbeOutcome.timeout(.answer), .reset])
  func `a client that leaves ends the excuse until another is accepted`(outcome: ProbeOutcome) {
    var listings: [Clients] = [[1: client(), 2: client()], [1: client(wrote: 1)], [1: client(wrote: 2)]]
    #expect(finding(listings, outcome) == .unproven)
    listings.append([1: client(wrote: 3), 3: client(at: Self.elsewhere)])
    #expect(finding(listings, outcome) == .full)
  }
}
