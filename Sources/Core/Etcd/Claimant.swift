// Keeps a node's claims in the store: says what to ask next, and takes the answers, in any order, late or never. There
// is no clock and no network in here.
//
//     claims ──►  Claimant  ──► requests ──► store
//     news   ◄──            ◄── answers  ◄──
//
// - A vote is an entry that goes with the node's lease. A grant counts from when the lease was asked for, so it ends
//   here before it can end there.
// - Nothing is ever written over an entry that has changed since it was read. So a request that was given up, and is
//   carried out later all the same, does no harm: it was for an entry as it was then.
// - After a request with an unknown outcome, everything is read again.
// - Each agent is registered as that of its node, and no agent claims in the name of another one that lives.

import Base
import Protocols

/// One node's dealings with the store.
package struct Claimant: Hashable, Sendable {
  package struct Identity: Hashable, Codable, Sendable {
    package let node: String
    /// The boot id of its agent.
    package let incarnation: UInt64
    /// What all keys begin with, with a slash at the end.
    package let prefix: String
    /// How long a lease lives without renewal.
    package let span: Duration
    /// All nodes of the cluster, by this node's file; a `*` comes first where there is no majority without the arbiter.
    package var nodes: [String]?
    /// The last agent before this one since the host's boot, if that is known: it is gone, and its name is free.
    package var predecessor: UInt64?

    package init(node: String, incarnation: UInt64, prefix: String, span: Duration) {
      (self.node, self.incarnation, self.prefix, self.span) = (node, incarnation, prefix, span)
    }
  }

  /// A request, and the number by which its answer is known.
  package struct Order: Hashable, Sendable {
    package let number: UInt64
    package let request: StoreRequest
  }

  private enum Task: Hashable, Sendable {
    case lease(askedAt: Instant)
    case read
    case register(Registration)
    /// What the store has of these groups when the change is made.
    case change([String: Record])
  }

  /// Changes of several groups that are made together.
  private struct Batch {
    var change = StoreChange(expected: [:])
    var records: [String: Record] = [:]
  }

  private struct Lease: Hashable, Sendable {
    let id: UInt64
    var renewsAt: Instant
  }

  private let identity: Identity
  private var claims: [String: LockRequest] = [:]
  private var lease: Lease?
  /// Pending news of a new lease. Grants under the last one count until votes can be had under this one.
  private var newLease: ArbiterNews?
  /// What the store has, as far as is known; nil after a failure.
  private var records: [String: Record]?
  private var registrations: [String: Registration] = [:]
  private var readAt: Instant?
  /// When it was last asked whether the store could be written, too.
  private var triedAt: Instant?
  private var underWay: [UInt64: Task] = [:]
  private var lastNumber: UInt64 = 0
  /// The pause after a failure, which grows.
  private var pause: Duration = .zero
  private var resumesAt: Instant?
  /// What the node was told last of each claim, and what it is to be told.
  private var told: [String: ArbiterNews] = [:]
  private var news: [ArbiterNews] = []

  package init(_ identity: Identity) { self.identity = identity }

  /// How many groups are changed by one request. etcd takes 128 operations, and each group needs two or three.
  private var batchSize: Int { claims.values.contains { $0.manualList != nil } ? 42 : 64 }
  private static let longestPause: Duration = .milliseconds(200)
  /// How often the store is read: while another node has what is claimed here, and otherwise, to know that it answers.
  private static let contendedInterval: Duration = .milliseconds(50)
  private static let idleInterval: Duration = .seconds(1)

  // MARK: Facts

  /// All that the node wants from now on.
  package mutating func claim(_ new: [LockRequest]) {
    claims = Dictionary(new.map { ($0.group, $0) }, uniquingKeysWith: { _, last in last })
    for (group, news) in told where news.claim != claims[group]?.number { told[group] = nil }
  }

  /// Forgets all that the store has said, and what it was asked: another one has taken its place.
  package mutating func startOver() {
    var fresh = Claimant(identity)
    (fresh.claims, fresh.lastNumber) = (claims, lastNumber)
    self = fresh
  }

  /// Takes what came of a request.
  package mutating func take(_ answer: StoreAnswer, to number: UInt64, at now: Instant) {
    guard let task = underWay.removeValue(forKey: number) else { return }
    switch (task, answer) {
    case (.lease(let askedAt), .lease(let id, let span)):
      let item = ArbiterNews.lease(id, since: askedAt, for: span)
      if span > .zero, lease?.id != id || newLease != nil { newLease = item } else { news.append(item) }
      lease = span > .zero ? Lease(id: id, renewsAt: askedAt + identity.span / 4) : nil
      if lease == nil { told = [:] }
    case (.read, .entries(let entries)):
      records = Record.all(in: entries, under: identity.prefix)
      registrations = Registration.all(in: entries, under: identity.prefix)
    case (.register(var registration), .changed(let revision)):
      registration.revision = revision
      registrations[identity.node] = registration
    case (.register, .outdated(let entries)):
      registrations[identity.node] = Registration.all(in: entries, under: identity.prefix)[identity.node]
    case (.change(let changed), .changed(let revision)):
      for (group, var record) in changed {
        if record.holderRevision == Self.justWritten { record.holderRevision = revision }
        if record.termRevision == Self.justWritten { record.termRevision = revision }
        if record.manualRevision == Self.justWritten { record.manualRevision = revision }
        records?[group] = record
      }
    case (.change(let changed), .outdated(let entries)):
      let present = Record.all(in: entries, under: identity.prefix)
      for group in changed.keys { records?[group] = present[group] ?? Record() }
    default:
      // A failed request may have been applied, or may still be.
      (records, readAt, triedAt) = (nil, nil, nil)
      // A write also fails if the lease has expired while this host was paused, which only a renewal reveals.
      if task != .read { lease?.renewsAt = now }
      // Simultaneous failures count once.
      guard resumesAt == nil else { return }
      pause = min(max(pause * 2, .milliseconds(10)), Self.longestPause)
      resumesAt = now + pause
      return
    }
    // A lease is renewed also by a store that refuses all else.
    if case .lease = task { return }
    pause = .zero
  }

  // MARK: Conclusions

  /// When `advance` is wanted at the latest; nil while only an answer could lead to anything.
  package var nextDeadline: Instant? {
    if let resumesAt { return resumesAt }
    let renewal = isAsking(for: .lease) ? nil : lease?.renewsAt
    let reading = isAsking(for: .read) ? nil : readAt.map { $0 + rhythm }
    return [renewal, reading].compactMap(\.self).min()
  }

  /// Says what is to be asked now, and what the node has to hear.
  package mutating func advance(to now: Instant) -> (orders: [Order], news: [ArbiterNews]) {
    var orders: [Order] = []
    if let resumesAt, now < resumesAt {
    } else {
      resumesAt = nil
      if !isAsking(for: .lease) { keepLease(now, &orders) }
      if !isAsking(for: .read), readAt.map({ now - $0 >= rhythm }) ?? true {
        readAt = now
        let isTrial = triedAt.map { now - $0 >= Self.idleInterval } ?? true
        if isTrial { triedAt = now }
        order(.read(prefix: identity.prefix, ifWritable: isTrial), .read, &orders)
      }
      settle(&orders)
    }
    defer { news = [] }
    return (orders, news)
  }

  private enum Kind { case lease, read, register }

  private func isAsking(for kind: Kind) -> Bool {
    underWay.values.contains { task in
      switch task {
      case .lease: kind == .lease
      case .read: kind == .read
      case .register: kind == .register
      case .change: false
      }
    }
  }

  private var rhythm: Duration {
    let isWaiting = told.values.contains { if case .withheld = $0 { true } else { false } }
    return isWaiting ? Self.contendedInterval : Self.idleInterval
  }

  private mutating func order(_ request: StoreRequest, _ task: Task, _ orders: inout [Order]) {
    lastNumber += 1
    underWay[lastNumber] = task
    orders.append(Order(number: lastNumber, request: request))
  }

  private mutating func keepLease(_ now: Instant, _ orders: inout [Order]) {
    if let lease {
      guard now >= lease.renewsAt else { return }
      order(.renew(lease: lease.id), .lease(askedAt: now), &orders)
    } else {
      order(.begin(identity.span), .lease(askedAt: now), &orders)
    }
  }

  /// Looks at each group whose entry is not being changed, and changes it if it is not as it should be.
  private mutating func settle(_ orders: inout [Order]) {
    guard let lease, let records, isRegistered(lease.id, &orders) else { return }
    if let newLease { news.append(newLease) }
    newLease = nil
    var busy: Set<String> = []
    for case .change(let changed) in underWay.values { busy.formUnion(changed.keys) }
    var batch = Batch()
    let mostAtOnce: Int = batchSize
    for claim in claims.values.sorted(by: { $0.group < $1.group }) where !busy.contains(claim.group) {
      pursue(claim, records[claim.group] ?? Record(), lease.id, &batch)
      if batch.records.count == mostAtOnce { order(&batch, &orders) }
    }
    // An earlier incarnation's votes expire with its lease: its addresses may still be here.
    let spare = records.filter { claims[$0.key] == nil && $0.value.holder?.incarnation == identity.incarnation }
    for (group, record) in spare.sorted(by: { $0.key < $1.key }) where !busy.contains(group) {
      var free = record
      (free.holder, free.lease, free.holderRevision) = (nil, 0, 0)
      let key = key(of: group, Record.master)
      batch.change.expected[key] = record.holderRevision
      batch.change.removed.append(key)
      batch.records[group] = free
      if batch.records.count == mostAtOnce { order(&batch, &orders) }
    }
    if !batch.records.isEmpty { order(&batch, &orders) }
  }

  private mutating func order(_ batch: inout Batch, _ orders: inout [Order]) {
    order(.change(batch.change), .change(batch.records), &orders)
    batch = Batch()
  }

  /// Whether the store has this agent as that of its node. If not, it is asked to, unless another one is.
  private mutating func isRegistered(_ lease: UInt64, _ orders: inout [Order]) -> Bool {
    let known = registrations[identity.node]
    let new = Registration(incarnation: identity.incarnation, nodes: identity.nodes ?? [], lease: lease)
    if let known, known.lease == lease, known.text == new.text { return true }
    guard !isAsking(for: .register) else { return false }
    if let known, ![identity.incarnation, identity.predecessor].contains(known.incarnation) {
      for claim in claims.values.sorted(by: { $0.group < $1.group }) {
        tell(.withheld(group: claim.group, claim: claim.number, by: "another \(identity.node)"), of: claim)
      }
      return false
    }
    let key = Registration.key(of: identity.node, under: identity.prefix)
    var change = StoreChange(expected: [key: known?.revision ?? 0])
    change.written = [.init(key: key, text: new.text, lease: lease)]
    order(.change(change), .register(new), &orders)
    return false
  }

  /// A node of this cluster that counts other nodes: its majority and one of this node with the arbiter might not meet.
  private var dissenter: String? {
    let nodes = identity.nodes ?? []
    return registrations.filter { name, other in
      // Majorities that the arbiter belongs to always meet.
      guard name != identity.node, other.nodes != nodes, other.nodes.first != "*" || nodes.first != "*" else {
        return false
      }
      return nodes.contains(name) || other.nodes.contains(identity.node)
    }.keys.min()
  }

  private mutating func pursue(_ claim: LockRequest, _ record: Record, _ lease: UInt64, _ batch: inout Batch) {
    let newList: String? = claim.isMaster && claim.manualList != record.manualList ? claim.manualList : nil
    if let holder = record.holder {
      let isOwn = holder.incarnation == identity.incarnation && holder.claim == claim.number && record.lease == lease
      if isOwn, holder.term >= claim.term {
        let grant = ArbiterNews.granted(group: claim.group, claim: claim.number, lease: lease, term: holder.term)
        if told[claim.group] != grant, let list = record.manualList {
          news.append(.manualList(group: claim.group, list))
        }
        tell(grant, of: claim)
        if newList == nil { return }
      }
      guard isFree(holder, for: claim) else {
        return tell(.withheld(group: claim.group, claim: claim.number, by: Self.shown(holder.node)), of: claim)
      }
    }
    // A master already has the majority that the others count.
    if !claim.isMaster, let dissenter {
      let holder = "\(Self.shown(dissenter)), whose configuration lists different nodes"
      return tell(.withheld(group: claim.group, claim: claim.number, by: holder), of: claim)
    }
    let term = claim.isMaster ? claim.term : max(claim.term, record.term == .max ? .max : record.term + 1)
    var new = Record(
      holder: Holder(node: identity.node, incarnation: identity.incarnation, claim: claim.number, term: term),
      lease: lease,
      holderRevision: Self.justWritten,
      term: record.term,
      termRevision: record.termRevision,
      manualList: newList ?? record.manualList,
      manualRevision: newList == nil ? record.manualRevision : Self.justWritten
    )
    let (master, highest) = (key(of: claim.group, Record.master), key(of: claim.group, Record.term))
    (batch.change.expected[master], batch.change.expected[highest]) = (record.holderRevision, record.termRevision)
    batch.change.written.append(.init(key: master, text: new.holder?.text ?? "", lease: lease))
    if term > record.term {
      batch.change.written.append(.init(key: highest, text: "\(term)", lease: nil))
      (new.term, new.termRevision) = (term, Self.justWritten)
    }
    let manual: String = key(of: claim.group, Record.manual)
    if claim.manualList != nil { batch.change.expected[manual] = record.manualRevision }
    if let newList { batch.change.written.append(.init(key: manual, text: newList, lease: nil)) }
    batch.records[claim.group] = new
  }

  /// A name from the store, where anybody may have written anything, fit for status and log. That of a node stays as it
  /// is.
  private static func shown(_ node: String) -> String { ReceivedText.shown(node, atMost: 64) }

  /// Stands for the revision of a change that is under way.
  private static let justWritten: Int64 = -1

  /// Whether this node may take a vote: its holder is an agent of this node, or has reported its release.
  private func isFree(_ holder: Holder, for claim: LockRequest) -> Bool {
    holder.node == identity.node
      || claim.releases.contains { $0.incarnation == holder.incarnation && holder.term < $0.term }
  }

  private func key(of group: String, _ part: String) -> String { "\(identity.prefix)\(group)/\(part)" }

  private mutating func tell(_ item: ArbiterNews, of claim: LockRequest) {
    guard told[claim.group] != item else { return }
    told[claim.group] = item
    news.append(item)
  }
}

extension ArbiterNews {
  /// The number of the claim that it is about.
  fileprivate var claim: UInt64? {
    switch self {
    case .store, .latency, .lease, .manualList: nil
    case .granted(_, let claim, _, _), .withheld(_, let claim, _): claim
    }
  }
}
