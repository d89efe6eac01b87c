// A term grows by one with each change of masters. A term far above all others comes from a defect or a damaged file,
// and must not spread: every node would keep it for good.

import Base
import Settings
import Testing

@testable import Election
@testable import Heartbeats

@Suite("Terms out of reach")
struct TermReachTests {
  @Test("a term may jump by 2^32 over what is known, and no further")
  func reach() {
    var terms = Terms(kept: 7)
    #expect(terms.isInReach(0) && terms.isInReach(7 + 1 << 32))
    #expect(!terms.isInReach(8 + 1 << 32) && !terms.isInReach(.max))
    terms.hear(100, ofMaster: false)
    #expect(terms.isInReach(100 + 1 << 32))
    #expect(Terms(kept: .max).isInReach(.max))
  }

  @Test("it is refused and noted once for each incarnation, and the rest of the record counts")
  func refusal() {
    var peer = Peer()
    peer.speak(term: 3)
    #expect(peer.refused == [])
    peer.speak(term: .max)
    peer.speak(term: .max - 1)
    #expect(peer.refused == [.max])
    #expect(peer.node.groups[0].terms.current == 3)
    #expect(peer.node.groups[0].peers[1].record?.state == .master)
    #expect(peer.node.groups[0].peers[1].record?.term == 3)
    // What is in reach of it counts again.
    peer.speak(term: 4)
    #expect(peer.node.groups[0].terms.current == 4)
    peer.restart()
    peer.speak(term: .max)
    peer.speak(term: .max)
    #expect(peer.refused == [.max, .max])
    #expect(peer.node.groups[0].terms.current == 4)
  }
}

/// The peer `b` of a node `a`, which says that it is master.
private struct Peer {
  private(set) var node: Node
  /// The refused terms that `a` has noted.
  private(set) var refused: [UInt64] = []
  private var bootID: UInt64 = 1
  private var sequence: UInt64 = 0
  private var challenge: UInt64 = 0
  private var now = Instant(nanoseconds: 1_000_000_000)
  private var generator = SystemRandomNumberGenerator()

  init() {
    let address = VirtualAddress(address: IPAddress(v4: 0x0a00_0064), prefixLength: 24, interface: "eth0")
    let web = GroupSettings(
      name: "web",
      virtualAddresses: [address],
      priorities: [100, 200],
      preempt: false,
      preemptDelay: .zero,
      probes: []
    )
    let settings = ClusterSettings(
      cluster: "example",
      interval: .milliseconds(100),
      port: ClusterSettings.defaultPort,
      nodes: ["a", "b"].enumerated().map { index, name in
        NodeSettings(name: name, addresses: [IPAddress(v4: 0x0a00_0001 + UInt32(index))])
      },
      here: 0,
      groups: [web]
    )
    node = Node(settings: settings, bootID: 5, at: now)
    handle(.start)
    restart()
  }

  /// A new incarnation, which answers the node's challenge.
  mutating func restart() {
    bootID += 1
    say([])
    say([])
  }

  mutating func speak(term: UInt64) {
    let record = GroupRecord(
      id: WireID(name: "web"),
      state: .master,
      term: term,
      priority: 200,
      effectivePriority: 200,
      isEligible: true
    )
    say([record])
  }

  private mutating func say(_ groups: [GroupRecord]) {
    now = now + .milliseconds(10)
    sequence += 1
    let heartbeat = Heartbeat(
      cluster: node.settings.clusterID,
      sender: WireID(name: "b"),
      receiver: WireID(name: "a"),
      bootID: bootID,
      receiverBootID: node.bootID,
      path: 0,
      sequence: sequence,
      sentAt: now.nanoseconds,
      echo: 0,
      echoAge: 0,
      challenge: 0,
      response: challenge,
      loss: 0,
      interval: 100_000,
      flags: .hearsReceiver,
      version: .current,
      fingerprint: node.settingsIndex.fingerprint,
      groups: groups
    )
    handle(.heartbeat(heartbeat))
  }

  private mutating func handle(_ input: Input) {
    for effect in node.handle(input, at: now, using: &generator) {
      switch effect {
      case .send(let heartbeat, _) where heartbeat.challenge != 0: challenge = heartbeat.challenge
      // The node says nothing before it has cleaned up.
      case .removeAddresses(let group, let operation, _):
        handle(.addressesChanged(group: group, operation: operation, failure: nil))
      case .journal(.group(_, .termRefused(_, let term))): refused.append(term)
      default: break
      }
    }
  }
}
