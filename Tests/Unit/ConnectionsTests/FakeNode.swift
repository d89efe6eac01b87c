// Two trackers with made-up kernels, joined by a wire that a test may cut.

import Base
import Connections
import Settings

let vip = IPAddress(v4: 0xc000_020a)
let virtual: [VirtualAddress] = [VirtualAddress(address: vip, prefixLength: 24, interface: "eth0")]

/// Connections of so many different clients.
func flows(_ numbers: Range<UInt32>, port: UInt16 = 443) -> Set<Flow> {
  Set(numbers.map { Flow(remote: IPAddress(v4: 0x0a00_0000 + $0), remotePort: 40_000, port: port) })
}

func plan(_ change: (inout GroupSettings) -> Void = { _ in }) -> ResetPlan {
  var group = GroupSettings(
    name: "web",
    virtualAddresses: virtual,
    priorities: [200, 100],
    preempt: true,
    preemptDelay: .zero,
    probes: []
  )
  change(&group)
  return ResetPlan(
    ClusterSettings(cluster: "lab", interval: .milliseconds(100), port: 7112, nodes: [], here: 0, groups: [group])
  )
}

final class FakeNode: ConnectionHost {
  var identity: ListPeer
  var tracker = ConnectionTracker()
  var now = Instant(nanoseconds: 0)
  var kernel: [LocalConnection] = []
  var socketCount = 0
  var listingCost = Duration.zero
  var hasAddress: Bool = false
  var holder: Holder = .nobody
  var isAnsweredElsewhere: Bool = false
  var outbox: [ListMessage] = []
  private(set) var aborted: [LocalConnection] = []
  private(set) var tickles: [(flow: Flow, tickle: Tickle, time: Instant)] = []

  init(_ name: String) {
    identity = ListPeer(id: WireID(name: name), bootID: 1)
    tracker.configure(plan())
  }

  var tickled: Set<Flow> { Set(tickles.map(\.flow)) }

  func open(_ flows: Set<Flow>, as kind: LocalConnection.Kind = .service) {
    kernel += flows.map { LocalConnection(vip, $0, kind: kind, identity: 1) }
  }

  func acquire(as holder: Holder = .here) {
    (hasAddress, self.holder) = (true, holder)
    tracker.follow([.adding(virtual), .announcing(virtual)], at: now)
  }

  func release() {
    (hasAddress, holder) = (false, .nobody)
    tracker.follow([.removing(virtual)], at: now)
  }

  func seeOtherMaster() {
    holder = .elsewhere
    tracker.follow([.masterSeen(group: "web")], at: now)
  }

  func connections(of addresses: Set<IPAddress>, _ scope: ListingScope) -> [LocalConnection]? {
    now = now + listingCost
    return kernel.filter { addresses.contains($0.address) && ([.sockets, .all].contains(scope) || $0.kind != .client) }
  }

  func has(_ address: IPAddress) -> Bool { hasAddress }
  func holders(of groups: Set<String>) -> [String: Holder] { ["web": holder] }
  func answeredElsewhere(_ addresses: [IPAddress]) -> Set<IPAddress> { isAnsweredElsewhere ? Set(addresses) : [] }

  func abort(_ connections: ArraySlice<LocalConnection>) -> [LocalConnection] {
    aborted += connections
    kernel.removeAll(where: Set(connections).contains)
    return Array(connections)
  }

  func tickle(_ flows: ArraySlice<Flow>, of address: IPAddress, with tickle: Tickle) -> Int {
    tickles += flows.map { ($0, tickle, now) }
    return flows.count
  }

  func send(_ message: ListMessage, to peer: ListPeer, path: Int?) { outbox.append(message) }
}

/// Alpha serves three clients, and beta has their list.
final class FakePair {
  let alpha = FakeNode("alpha")
  let beta = FakeNode("beta")
  /// Whether the next datagram arrives.
  var passes: () -> Bool = { true }
  /// What alpha has sent.
  private(set) var recording: [ListMessage] = []
  private var deadlines: [WireID: Instant] = [:]

  init() {
    meet()
    alpha.acquire()
    alpha.open(flows(0..<3))
    run(.milliseconds(1100))
  }

  func meet() {
    for (node, peer) in [(alpha, beta), (beta, alpha)] {
      node.tracker.meet([peer.identity], recipients: [peer.identity.id])
    }
  }

  /// Lets time pass. After the first step a tracker runs only for a datagram or at the time that it has asked for.
  func run(_ span: Duration) {
    let end: Instant = alpha.now + span
    deadlines = [alpha.identity.id: alpha.now, beta.identity.id: alpha.now]
    while let next = deadlines.values.min(), next <= end {
      (alpha.now, beta.now) = (max(next, alpha.now), max(next, alpha.now))
      for (node, peer) in [(alpha, beta), (beta, alpha)]
      where deadlines[node.identity.id].map({ $0 <= node.now }) == true {
        deadlines[node.identity.id] = node.tracker.advance(node)
        _ = node.tracker.takeResets(at: node.now)
        if node === alpha { recording += node.outbox }
        for message in exchange(&node.outbox, with: []) where passes() {
          peer.tracker.receive(message, from: node.identity, at: peer.now)
          deadlines[peer.identity.id] = peer.now
        }
      }
    }
    (alpha.now, beta.now) = (end, end)
  }
}
