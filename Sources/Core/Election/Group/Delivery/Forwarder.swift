// The successor's half of a drain: forwarding packets to the old masters. It is set up once, before the node reports
// ready, since only from then on does the kernel track which connections are this host's. Afterwards the chain of
// draining nodes can only shrink.

import Base
import Heartbeats

struct Forwarder: Hashable, Codable, Sendable {
  /// The draining nodes to which the kernel was last told to forward, newest first.
  private(set) var chain: [Forwarding.Hop] = []
  /// Whether all of those nodes have the default drain.
  private(set) var isDefault: Bool = false
  private var addresses: [VirtualAddress] = []
  private var preparation: Preparation?
  /// The number of the operation that set up the current chain. Failures of earlier operations are ignored.
  private var firstOperation: UInt64 = 0

  /// The last reported drain of each node in the chain, by node name.
  private var reported: [String: Report] = [:]

  private struct Report: Hashable, Codable {
    let term: UInt64
    var absentSince: Instant?
  }

  /// The state of setting up forwarding for one handover offer.
  private struct Preparation: Hashable, Codable {
    let offerer: String
    /// The deadline for the kernel's answer; nil once that answer is no longer waited for.
    var until: Instant?
    var fault: DrainCause?
  }

  /// How long a successor waits for its kernel before it does without forwarding.
  static let timeout: Duration = .seconds(1)

  var isIdle: Bool { chain.isEmpty && preparation == nil }

  func forwards(to node: String) -> Bool { chain.contains { $0.node == node } }

  // MARK: Preparing

  private func hasBegun(for offerer: String) -> Bool { preparation?.offerer == offerer }

  /// The nodes that drain the group or want to, newest first.
  static func hops(to addresses: [VirtualAddress], offerer: Int, _ peers: PeerTable, _ context: Context)
    -> [Forwarding.Hop]
  {
    ([offerer] + peers.drainers(context).filter { $0 != offerer }).compactMap { node in
      var macs: [String: HardwareAddress] = [:]
      for link in peers[node].record?.drain?.links ?? [] {
        guard let interface = addresses.first(where: { $0.address == link.address })?.interface else { continue }
        macs[interface] = macs[interface] ?? link.mac
      }
      return macs.isEmpty ? nil : Forwarding.Hop(node: context.names[node], macs: macs)
    }
  }

  /// Asks the kernel to set up forwarding, once for each offer. Returns the deadline for the kernel's answer, or nil if
  /// there is nothing to wait for.
  mutating func prepare(for offerer: Int, _ rules: DrainRules, _ pass: inout Pass) -> Instant? {
    let name: String = pass.context.names[offerer]
    guard !hasBegun(for: name) else { return preparation?.until }
    guard rules.allowsTwoHosts, !rules.isOverlap, rules.peers[offerer].record?.handover == .offer else { return nil }
    let hops: [Forwarding.Hop] = Self.hops(to: rules.servable, offerer: offerer, rules.peers, pass.context)
    let offered: DrainRecord? = rules.peers[offerer].record?.drain
    let older: [DrainRecord] = rules.peers.drainers(pass.context).compactMap { rules.peers[$0].record?.drain }
    // An older default drain ends instead of delaying a move that does not drain itself.
    guard !hops.isEmpty, offered != nil || !older.allSatisfy(\.isDefault) else { return nil }
    isDefault = offered?.isDefault == true && older.allSatisfy(\.isDefault)
    (chain, addresses, firstOperation) = (hops, rules.servable, pass.nextOperation())
    preparation = Preparation(offerer: name, until: pass.now + Self.timeout)
    let forwarding = Forwarding(addresses: addresses, chain: chain, isFresh: true, isDefault: isDefault)
    pass.emit(.forward(group: rules.id, operation: firstOperation, forwarding))
    return preparation?.until
  }

  /// Records why forwarding could not be set up, so that the offering master can report that before it hands over.
  mutating func noteFault(_ cause: String) { preparation?.fault = DrainCause(cause) }

  func fault(for offerer: String) -> DrainCause? { hasBegun(for: offerer) ? preparation?.fault : nil }

  /// Records that the kernel has answered an operation. Returns whether the operation concerns the current chain.
  mutating func hear(operation: UInt64) -> Bool {
    if operation == firstOperation { preparation?.until = nil }
    return operation >= firstOperation && !chain.isEmpty
  }

  // MARK: Following the drains

  /// Returns the draining nodes to which this host must still forward, newest first.
  ///
  /// - Parameters:
  ///   - term: The term of this node's own drain, if only older drains are to be included.
  ///   - head: The master of a group that this node drains. If it is a hop, it has taken the group back and has older
  ///     connections.
  func neededChain(before term: UInt64?, head: Int?, _ peers: PeerTable, _ context: Context) -> [Forwarding.Hop] {
    chain.compactMap { hop -> (hop: Forwarding.Hop, term: UInt64)? in
      guard let node = context.names.firstIndex(of: hop.node) else { return nil }
      let record: GroupRecord? = peers.report(of: node, context)
      if node == head, record != nil { return (hop, .max) }
      guard let theirs = record?.drain?.term ?? reported[hop.node]?.term, term.map({ theirs < $0 }) ?? true else {
        return nil
      }
      return (hop, theirs)
    }
    .sorted { $0.term > $1.term }.map(\.hop)
  }

  /// Keeps a silent draining node in the chain for the `ride-through` time, so that it can return from a hiccup. If it
  /// was cut off, it returns as a provisional master.
  mutating func reviewAbsences(_ rules: DrainRules, _ pass: inout Pass) {
    let former: [String: Report] = exchange(&reported, with: [:])
    for node in pass.context.names.indices where forwards(to: pass.context.names[node]) {
      let (name, record): (String, GroupRecord?) = (
        pass.context.names[node], rules.peers.report(of: node, pass.context)
      )
      if let record, record.state != .master {
        reported[name] = record.drain.map { Report(term: $0.term) }
      } else if let last = former[name], pass.context.peers[node].death != .shutdownNotice,
        record == nil || record?.displaced?.node == pass.context.ids[pass.here], !Self.isLeftOut(node, rules)
      {
        let since: Instant = last.absentSince ?? pass.now
        guard pass.wait(for: .forwarding, until: since + rules.settings.rideThrough) == .pending else { continue }
        reported[name] = Report(term: last.term, absentSince: since)
      }
    }
  }

  /// Whether the group is being handed over without a silent node. That node may still forward to the successor, which
  /// leaves it out of its chain, so forwarding to it could close a loop.
  private static func isLeftOut(_ node: Int, _ rules: DrainRules) -> Bool {
    if let handover = rules.handover, handover.phase == .offer { return handover.peer != node }
    return rules.peers.indices.contains { other in
      guard other != node, let record = rules.peers.report(of: other, rules.context) else { return false }
      return record.handover.isOfferOrRelease && record.handoverPeer != rules.context.ids[node]
    }
  }

  /// Shortens the chain as drains end, and stops when this node has no more part in them.
  mutating func review(beside drain: Drain?, _ rules: DrainRules, _ pass: inout Pass) {
    guard !isIdle else { return }
    let (peers, handover, isDraining) = (rules.peers, rules.handover, drain?.stage == .running)
    let offerer: Int? = peers.offerer(pass.context)
    // A draining node that reported ready and then refused the offer still heads the master's chain, until that master
    // takes the group back.
    let isOffered: Bool =
      (rules.state == .backup || rules.state == .master) && offerer != nil && (handover?.phase != .refuse || isDraining)
    if !isOffered { preparation = nil }
    // A master keeps forwarding even while it releases the group. Otherwise a draining node would give up just before
    // it can take the group back. An offer keeps only the chain that was set up for it: the peers drop a node whose drain
    // has ended, and its older chain could then close a loop.
    guard rules.allowsTwoHosts, preparation != nil || rules.state == .master || rules.mayResume || isDraining else {
      return stop(rules.id, &pass)
    }
    var (term, head): (UInt64?, Int?) = (nil, nil)
    if let drain, !isOffered || Self.isOvertaken(offerer, peers, pass.context) {
      let isHandingOver: Bool = handover?.phase.isOfferOrRelease == true
      (term, head) = (drain.term, isHandingOver ? handover?.peer : peers.newest(of: peers.masters(pass.context)))
    }
    let needed: [Forwarding.Hop] = neededChain(before: term, head: head, peers, pass.context)
    if needed != chain { change(to: needed, pass.nextOperation(), of: rules.id, &pass) }
  }

  /// Whether a later master than the offerer forwards to this node. Forwarding to the offerer could then close a loop.
  private static func isOvertaken(_ offerer: Int?, _ peers: PeerTable, _ context: Context) -> Bool {
    guard let offerer, let offer = peers[offerer].record else { return false }
    return peers.masters(context).contains { node in
      node != offerer && peers[node].record.map { $0.forwards && $0.term >= offer.term } == true
    }
  }

  private mutating func change(to new: [Forwarding.Hop], _ operation: UInt64, of group: WireID, _ pass: inout Pass) {
    guard !new.isEmpty else { return stop(group, &pass) }
    chain = new
    let forwarding = Forwarding(addresses: addresses, chain: new, isFresh: false, isDefault: isDefault)
    pass.emit(.forward(group: group, operation: operation, forwarding))
    pass.tellPeers()
  }

  /// Stops forwarding. It is not set up again for the same handover offer.
  mutating func stop(_ group: WireID, _ pass: inout Pass) {
    preparation?.until = nil
    guard !chain.isEmpty else { return }
    (chain, addresses, reported) = ([], [], [:])
    pass.emit(.stopForwarding(group: group))
    pass.tellPeers()
  }
}
