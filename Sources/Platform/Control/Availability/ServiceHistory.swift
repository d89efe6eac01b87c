// When a group was served, according to one node's journal.
//
// A journal records what its node did and heard. The node learns of a master's death late, so the preceding period is
// corrected then. Time in which the agent was down is unknown, and counts as neither service nor outage.

import Base

/// What a journal says of a group at a moment.
package enum Sighting: Hashable, Sendable {
  /// The agent began.
  case began
  /// The agent was gone.
  case ended(OutageCause)
  /// This node answers for the group.
  case taken
  /// This node has let go of the group.
  case released(OutageCause)
  /// This node had taken the group while it was cut off, and the named one has served all along.
  case cutOff(from: String)
  /// Another node answers for the group.
  case held(by: String, term: UInt64? = nil)
  /// A host outside the cluster answers for some VIP of the group, which says little about the service.
  case heldByStranger(String)
  /// Another node has answered for an anycast group, whatever has just become of this or a third one.
  case shared
  /// The group has been unserved for this long.
  case vacant(for: Duration)
  /// Another node is gone, and was last heard `silence` ago.
  case lost(String, silence: Duration, OutageCause)
}

/// A group's state over time, as far as one node knows. All times are wall-clock times.
package struct ServiceHistory: Sendable {
  package enum Standing: Hashable, Sendable {
    case served
    case unserved(OutageCause)
    /// The node was down: it did not answer, and knows nothing of the others.
    case absent(OutageCause)
    case unknown
  }

  /// The state from a given moment on.
  package struct Span: Hashable, Sendable {
    package let since: Instant
    package let standing: Standing
  }

  private enum Holder: Hashable {
    case here
    case node(String)
    case nobody
    case unknown
  }

  /// The spans in chronological order. Nothing is known before the first.
  package private(set) var spans: [Span] = []
  private var holder = Holder.unknown
  /// When the agent started; nil once it knows the group's state.
  private var beganAt: Instant?
  /// The last other node that was seen to be master, and since when it has not been heard.
  private var lastMaster: (node: String, term: UInt64, lostAt: Instant?)?
  /// When the loss of a master was last noted, and since when that one had not been heard.
  private var lastLoss: (notedAt: Instant, since: Instant)?
  /// When the outage began that this node's takeover seemed to end.
  private var vacantSince: Instant?
  /// Whether that takeover is void, so that the release that follows is no outage.
  private var wasCutOff = false

  package init() {}

  /// Applies the journal's next sighting.
  package mutating func take(_ sighting: Sighting, at time: Instant) {
    switch sighting {
    case .began:
      holder = .unknown
      beganAt = time
    case .ended(let cause):
      if case .absent? = spans.last?.standing { return }
      set(.absent(cause), since: time)
      holder = .unknown
      beganAt = nil
    case .taken:
      // The node had listened for a master and found none.
      settle(served: false)
      vacantSince = if case .unserved? = spans.last?.standing { spans.last?.since } else { nil }
      wasCutOff = false
      set(.served, since: time)
      holder = .here
      lastMaster = nil
    case .cutOff(let node):
      if let start = vacantSince.take() { set(.served, since: start) }
      holder = .node(node)
      wasCutOff = true
    case .released(let cause):
      guard !wasCutOff else { return }
      set(.unserved(cause), since: time)
      holder = .nobody
    case .held(let node, let term):
      settle(served: true)
      // Still in the same term, so it has served all the time: this node was the one that was cut off.
      if let last = lastMaster, last.node == node, last.term == term, let lostAt = last.lostAt {
        set(.served, since: lostAt)
      }
      lastMaster = term.map { (node, $0, nil) }
      if holder == .unknown || holder == .nobody || (spans.last?.standing ?? .unknown) == .unknown {
        set(.served, since: time)
      }
      holder = .node(node)
    case .heldByStranger(let host):
      set(.unknown, since: beganAt.take() ?? time)
      holder = .node(host)
    case .shared:
      settle(served: true)
      if let lastLoss, lastLoss.notedAt == time { set(.served, since: lastLoss.since) }
    case .vacant(let span):
      settle(served: false)
      guard holder != .nobody else { return }
      set(.unserved(OutageCause(.unknown, "no node held it")), since: time - span)
      holder = .nobody
    case .lost(let node, let silence, let cause):
      guard holder == .node(node) else { return }
      set(.unserved(cause), since: time - silence)
      lastMaster?.lostAt = time - silence
      lastLoss = (time, time - silence)
      holder = .nobody
    }
  }

  /// Takes the news that an outage ended at `time`. If the node has since believed in further ones, it was out of touch,
  /// and knows nothing of those periods. A real outage among them has a notice of its own.
  mutating func learn(servedAt time: Instant) {
    // An outage that goes on is left alone, and so is one that is short enough to pass while a notice is on its way.
    for index in spans.indices.dropLast().reversed().prefix(while: { spans[$0].since >= time }) {
      let since: Instant = spans[index].since
      if case .unserved = spans[index].standing, spans[index + 1].since - since > NotedOutages.tolerance {
        spans[index] = Span(since: since, standing: .unknown)
      }
    }
  }

  /// Fills in the state since the agent's start, once it is known.
  private mutating func settle(served: Bool) {
    guard let start = beganAt else { return }
    beganAt = nil
    guard !served else { return set(.served, since: start) }
    if case .absent(let cause)? = spans.last?.standing { set(.unserved(cause), since: start) }
  }

  private mutating func set(_ standing: Standing, since: Instant) {
    while let last = spans.last, last.since >= since { spans.removeLast() }
    if spans.last?.standing != standing { spans.append(Span(since: since, standing: standing)) }
  }
}
