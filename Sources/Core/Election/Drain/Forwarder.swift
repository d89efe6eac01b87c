// The successor's half of a drain. Forwarding is prepared once, before the node says that it is ready, since only from
// then on does the kernel know which connections are this host's. Afterwards the chain can only shrink.

import Base

struct Forwarder: Hashable, Codable, Sendable {
  /// What the kernel was last asked for.
  private(set) var chain: [Forwarding.Hop] = []
  private var addresses: [VirtualAddress] = []
  private var preparation: Preparation?
  /// The operation that made the chain. Failures of earlier ones do not count.
  private var firstOperation: UInt64 = 0

  /// What was done for one offer.
  private struct Preparation: Hashable, Codable {
    let offerer: String
    /// Until when the kernel's answer is waited for; nil once it is not any more.
    var until: Instant?
    var fault: DrainCause?
  }

  /// How long a successor waits for its kernel before it does without forwarding.
  static let timeout: Duration = .seconds(1)

  var isIdle: Bool { chain.isEmpty && preparation == nil }

  func forwards(to node: String) -> Bool { chain.contains { $0.node == node } }

  // MARK: Preparing

  func hasBegun(for offerer: String) -> Bool { preparation?.offerer == offerer }

  /// Until when the kernel's answer is waited for; nil if it is not.
  var awaitedUntil: Instant? { preparation?.until }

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

  mutating func prepare(
    _ new: Forwarding,
    for offerer: String,
    _ operation: UInt64,
    of group: WireID,
    at now: Instant,
    _ outbox: inout Outbox
  ) {
    (chain, addresses, firstOperation) = (new.chain, new.addresses, operation)
    preparation = Preparation(offerer: offerer, until: now + Self.timeout)
    outbox.effects.append(.forward(group: group, operation: operation, new))
  }

  /// Keeps why the preparation has failed, for the offerer to report before it moves.
  mutating func noteFault(_ cause: String) { preparation?.fault = DrainCause(cause) }

  func fault(for offerer: String) -> DrainCause? { hasBegun(for: offerer) ? preparation?.fault : nil }

  mutating func endOffer() { preparation = nil }

  /// Takes the kernel's answer. Whether it concerns the present chain.
  mutating func hear(operation: UInt64) -> Bool {
    if operation == firstOperation { preparation?.until = nil }
    return operation >= firstOperation && !chain.isEmpty
  }

  // MARK: Following the drains

  /// The hops that are still needed, in their order.
  ///
  /// - Parameters:
  ///   - term: That of this node's drain, if it must leave newer drains to others.
  ///   - head: The master of a group that this node drains. If it is a hop, it has taken the group back and has older
  ///     connections.
  func neededChain(before term: UInt64?, head: Int?, _ peers: PeerTable, _ context: Context) -> [Forwarding.Hop] {
    chain.compactMap { hop -> (hop: Forwarding.Hop, term: UInt64)? in
      guard let node = context.names.firstIndex(of: hop.node), let record = peers.report(of: node, context) else {
        return nil
      }
      if node == head { return (hop, .max) }
      guard let drain = record.drain, term.map({ drain.term < $0 }) ?? true else { return nil }
      return (hop, drain.term)
    }
    .sorted { $0.term > $1.term }.map(\.hop)
  }

  mutating func change(to new: [Forwarding.Hop], _ operation: UInt64, of group: WireID, _ outbox: inout Outbox) {
    guard !new.isEmpty else { return stop(group, &outbox) }
    chain = new
    let forwarding = Forwarding(addresses: addresses, chain: new, isFresh: false)
    outbox.effects.append(.forward(group: group, operation: operation, forwarding))
    outbox.isDirty = true
  }

  /// Stops, and does not begin again for the same offer.
  mutating func stop(_ group: WireID, _ outbox: inout Outbox) {
    preparation?.until = nil
    guard !chain.isEmpty else { return }
    (chain, addresses) = ([], [])
    outbox.effects.append(.stopForwarding(group: group))
    outbox.isDirty = true
  }
}
