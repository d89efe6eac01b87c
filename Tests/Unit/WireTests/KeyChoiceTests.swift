// Which key signs for whom.

import Base
import Heartbeats
import Testing

@testable import Wire

@Suite("Choice of the signing key")
struct KeyChoiceTests {
  private let beta = WireID(name: "beta")
  private let gamma = WireID(name: "gamma")

  private func ring(_ ids: [UInt8], salt: UInt8 = 0) throws -> KeyRing {
    try codec(ids.map { ($0, Array(repeating: $0 &+ salt, count: 32)) }).keys
  }

  private func choice(_ ids: [UInt8]) throws -> KeyChoice { KeyChoice(try ring(ids), nodes: [beta, gamma]) }

  private func heartbeat(from peer: WireID, _ keys: [KeyTag]?) -> Heartbeat {
    var heartbeat: Heartbeat = example()
    (heartbeat.sender, heartbeat.path, heartbeat.host) = (peer, 0, keys.map { HostRecord(keys: $0) })
    return heartbeat
  }

  /// A peer that was admitted with these keys; nil for 0.1.0.
  private func live(_ peer: WireID, _ keys: [KeyTag]?) throws -> PeerSession {
    var session = PeerSession(node: 1, id: peer, paths: 1, interval: .milliseconds(100))
    var generator = SystemRandomNumberGenerator()
    var answer: Heartbeat = heartbeat(from: peer, keys)
    let now = Instant(nanoseconds: 1)
    answer.response = session.admissionChallenge(at: now, using: &generator)
    _ = session.receive(answer, ownBootID: 1, at: now, isPrompt: false)
    try #require(session.isAlive)
    return session
  }

  /// The keys of twelve heartbeats to beta.
  private func used(_ choice: KeyChoice, _ sessions: [PeerSession] = []) -> Set<UInt8> {
    Set((1...12).map { (sequence: UInt64) in choice.ring(for: beta, among: sessions, sequence: sequence).signingID })
  }

  @Test func `the first key that a live peer has signs`() throws {
    let own: KeyChoice = try choice([3, 2, 1])
    #expect(used(own, [try live(beta, ring([1, 3]).tags)]) == [3])
    #expect(used(own, [try live(beta, ring([1, 2]).tags)]) == [2])
    #expect(used(own, [try live(beta, ring([4]).tags)]) == [3], "none is shared")
    #expect(used(own, [try live(beta, nil)]) == [3], "0.1.0 has all")
    #expect(used(own, [try live(beta, ring([3], salt: 9).tags + ring([1]).tags)]) == [1], "another secret")
    #expect(used(own, [try live(beta, ring(Array(10...30)).tags)]) == [3], "it may be among those not listed")
  }

  @Test func `a key that all live peers have comes first, and else each gets its own`() throws {
    let lagging: PeerSession = try live(gamma, ring([1]).tags)
    #expect(used(try choice([2, 1]), [try live(beta, ring([2, 1]).tags), lagging]) == [1])
    #expect(used(try choice([2, 1]), [try live(beta, ring([2]).tags), lagging]) == [2])
  }

  @Test func `a peer that is not admitted is answered with a key that it lists, and others are tried`() throws {
    var own: KeyChoice = try choice([2, 1])
    #expect(used(own) == [2])
    let isNews: Bool = own.hear(heartbeat(from: beta, try ring([1]).tags))
    #expect(isNews && own.ring(for: beta, among: []).signingID == 1)
    #expect(used(own) == [1, 2], "that may have been a recording")
    #expect(used(own, [try live(beta, ring([2]).tags)]) == [2], "which does not count for a live peer")
  }

  @Test func `two nodes that refuse each other's first key find the shared one`() throws {
    var own: KeyChoice = try choice([2, 1])
    own.noteRefusal(of: beta)
    #expect(used(own) == [1, 2])
    #expect(used(own, [try live(beta, nil)]) == [2])
    _ = own.hear(heartbeat(from: beta, try ring([2]).tags))
    #expect(used(own) == [2])
  }

  @Test func `the chosen key makes the MAC`() throws {
    let keys: KeyRing = try choice([2, 1]).ring(for: beta, among: [try live(beta, ring([1]).tags)])
    #expect(try HeartbeatCodec(keys: ring([1])).decode(HeartbeatCodec(keys: keys).encode(example())) == example())
  }
}
