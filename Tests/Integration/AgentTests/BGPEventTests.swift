// Which changes of a BGP session reach the journal.

import BGP
import Base
import Journal
import Testing

@Suite("BGP events")
struct BGPEventTests {
  private let peer: String = "192.0.2.1"

  @Test func `a router that keeps refusing is told once for each cause`() {
    var refused = BGPSessionStatus(peer: peer)
    refused.lastError = BGPFailure(.refused, "refused")
    var next: BGPSessionStatus = refused
    next.state = .connect
    #expect(BGPEvent.changes(from: nil, to: BGPSessionStatus(peer: peer, state: .connect)).isEmpty)
    #expect(BGPEvent.changes(from: nil, to: refused) == [.down(peer: peer, refused.lastError)])
    #expect(BGPEvent.changes(from: refused, to: next).isEmpty)
    next.lastError = BGPFailure(.wrongAS, "wrong AS")
    #expect(BGPEvent.changes(from: refused, to: next) == [.down(peer: peer, next.lastError)])
  }

  @Test func `a session that came back between two reports is told whole`() {
    var up = BGPSessionStatus(peer: peer, state: .established)
    (up.families, up.announced, up.establishments) = ([.v4], 2, 1)
    let arrival: [BGPEvent] = [.established(peer: peer, families: [.v4]), .announced(peer: peer, prefixes: 2)]
    #expect(BGPEvent.changes(from: nil, to: up) == arrival)
    var again: BGPSessionStatus = up
    (again.establishments, again.lastError) = (2, BGPFailure(.closed, "closed"))
    #expect(BGPEvent.changes(from: up, to: again) == [.down(peer: peer, again.lastError)] + arrival)
    again = up
    again.announced = 0
    #expect(BGPEvent.changes(from: up, to: again) == [.announced(peer: peer, prefixes: 0)])
  }
}
