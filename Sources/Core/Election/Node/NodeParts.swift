// The values that a node is made of, apart from its sessions and groups.

import Base

/// What follows from a node's settings and is asked for all the time.
package struct Directory: Hashable, Codable, Sendable {
  /// The nodes, and which of them this one is.
  package let members: Members
  /// The positions of the groups.
  package let groups: [WireID: Int]
  /// The cluster's identity on the wire.
  let clusterID: UInt64
  /// The fingerprint of the configuration.
  package let fingerprint: UInt64
  /// How long the kernel keeps an address that nobody refreshes.
  package let addressLifetime: AddressLifetime
  /// How many virtual addresses all groups have.
  let addressCount: Int
  /// Whether any group needs a majority.
  let hasQuorum: Bool
  /// How long a group may have to wait for others to move first.
  let pacing: Duration
  /// Whether this node takes part in no group, and has a vote at most.
  let servesNothing: Bool

  init(_ settings: Settings, fingerprint: UInt64) {
    members = Members(settings)
    let positions = settings.groups.enumerated().map { (WireID(name: $1.name), $0) }
    groups = Dictionary(positions, uniquingKeysWith: { first, _ in first })
    clusterID = settings.clusterID
    self.fingerprint = fingerprint
    addressLifetime = settings.addressLifetime
    addressCount = settings.addressCount
    hasQuorum = settings.hasQuorum
    pacing = settings.pacing
    servesNothing = !settings.serves(settings.here)
  }
}

/// Whether a node is in maintenance, and until when; without an end when that is nil.
package struct Maintenance: Hashable, Codable, Sendable {
  package let isOn: Bool
  package let until: Instant?

  package init(isOn: Bool, until: Instant? = nil) { (self.isOn, self.until) = (isOn, isOn ? until : nil) }
}

/// Whether this node can hear at all.
struct Reach: Hashable, Codable, Sendable {
  /// Since when; nil while none of its own addresses answers.
  private(set) var since: Instant?
  /// The interfaces that have its own addresses, or had them last: a host may take them from one that has lost its carrier.
  private(set) var interfaces: Set<String> = []
  /// Whether somebody has taken its own addresses from it while other nodes were alive, and when that begins to count.
  private(set) var isCutOff = false
  private(set) var lossCountsAt: Instant?

  init(at now: Instant) { since = now }

  /// - Parameters:
  ///   - isThere: Whether one of them answers. An IPv6 address that is there does not until the host has asked whether it is unique.
  ///   - interfaces: Which have one, answering or not.
  ///   - grace: How long the addresses may be away while the host's network is set up anew; nil when no other node is alive.
  mutating func set(_ isThere: Bool, through interfaces: Set<String>, at now: Instant, grace: Duration?) {
    if isThere {
      (isCutOff, lossCountsAt) = (false, nil)
    } else if interfaces.isEmpty, since != nil {
      lossCountsAt = grace.map { now + $0 }
    }
    since = isThere ? since ?? now : nil
    if !interfaces.isEmpty { self.interfaces = interfaces }
  }

  /// Has a loss count when its time has come. Whether it does from now on.
  mutating func settle(at now: Instant) -> Bool {
    guard let end = lossCountsAt, end <= now else { return false }
    (isCutOff, lossCountsAt) = (true, nil)
    return true
  }
}

/// Whether the agent is to end.
enum Departure: Hashable, Codable, Sendable {
  case none
  /// It lets go of what it holds, until this time at the latest.
  case under(deadline: Instant)
  /// It has let go.
  case done
}

/// When a node speaks.
struct HeartbeatSchedule: Hashable, Codable, Sendable {
  /// When the next heartbeat is due; nil before the start.
  var next: Instant?
  /// Nothing is said yet: an earlier incarnation may have left addresses here.
  var isMute = false
  /// Until when heartbeats come faster, so that a starting node is heard in spite of loss.
  var fastUntil: Instant?
  /// How many of the next heartbeats come early, to repeat a change that was just sent.
  var repeats = 0
  /// The time that the last report on groups names.
  private var reportedAt = Instant(nanoseconds: 0)
  /// Whether a group has changed since.
  var isOutdated = false

  /// A report on groups is about to be sent. One after a change names a later time than one before it, even in the same turn: that is
  /// all that tells a peer which is which, when they come by different paths.
  mutating func report(at now: Instant) {
    reportedAt = max(now, isOutdated ? reportedAt + .nanoseconds(1) : reportedAt)
    isOutdated = false
  }

  /// The time that a heartbeat names.
  func stamp(at now: Instant) -> Instant { max(now, reportedAt) }

  mutating func start(listeningFor span: Duration, at now: Instant) {
    isMute = true
    next = now + span
    fastUntil = now + span * 3
  }
}

extension Node {
  /// Counts of authentic heartbeats that changed nothing.
  package struct Rejections: Hashable, Codable, Sendable {
    /// From another cluster, to another node, or from nobody that the configuration knows.
    package var misaddressed = 0
    /// Sequence numbers that were not new.
    package var replayed = 0
    /// From an incarnation that has not answered a challenge.
    package var unadmitted = 0
  }

  /// Begins to count anew.
  package mutating func forgetRejections() { rejected = Rejections() }

  /// What an earlier incarnation of this node left to be known.
  package struct Memory: Hashable, Sendable {
    /// The highest term known of each group.
    package var terms: [WireID: UInt64]
    /// Whether the node was put into maintenance.
    package var maintenance: Maintenance
    /// The longest interval by which a node of the cluster was known to live; nil when that is not known.
    package var interval: Duration?
    /// The names of the nodes on which all had last agreed; nil when that is not known.
    package var voters: Set<String>?

    package init(
      terms: [WireID: UInt64] = [:],
      maintenance: Maintenance = Maintenance(isOn: false),
      interval: Duration? = nil,
      voters: Set<String>? = nil
    ) {
      (self.terms, self.maintenance, self.interval, self.voters) = (terms, maintenance, interval, voters)
    }
  }
}

/// What one input leads to.
struct Turn {
  let now: Instant
  /// The lease as it stood before.
  let former: Lease
  var outbox = Outbox()
  /// The groups that the peers must hear of, by position.
  var changed: [Int] = []
  /// Whether any group may have changed at all.
  var hasRecounted = false

  init(at now: Instant, under lease: Lease) { (self.now, former) = (now, lease) }
}
