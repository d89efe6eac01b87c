// The VRRP state machine of one virtual router on one host (RFC 9568, section 6.4). It tracks the master and its
// timers. It does no I/O: the caller adds or removes the addresses, and reports that here.
//
//     idle ── listen ──► backup ── isDue, becomeMaster ──► master ── a better one is heard ──► backup
//       ▲                                                    │
//       └──────────────────────── stop ──────────────────────┘
//
// No host is the owner of the addresses here (priority 255): they belong to the current master.

import Base

/// The state machine of one virtual router.
package struct VirtualRouter: Hashable, Codable, Sendable {
  package enum State: Hashable, Codable, Sendable {
    /// The router does not take part in VRRP. The RFC calls this state Initialize.
    case idle
    case backup(Backup)
    case master(Master)
  }

  /// The data of the backup state.
  package struct Backup: Hashable, Codable, Sendable {
    /// The master that was followed last; nil when none has been heard.
    package var master: IPAddress?
    /// The start of the master-down timer: the last accepted advertisement, or the start of listening.
    package var silentSince: Instant
    /// The master's advertisement interval; this host's own until a master is heard.
    package var interval: Duration
    /// Whether the master has resigned by advertising priority 0.
    package var hasStopped = false
    /// A master that this host outranks, and when it was last heard.
    package var lesser: Lesser?
    /// How often stalls of this host have restarted the master-down timer.
    var restarts: Int = 0

    package struct Lesser: Hashable, Codable, Sendable {
      package let address: IPAddress
      let heardAt: Instant
    }
  }

  /// The data of the master state.
  package struct Master: Hashable, Codable, Sendable {
    /// When the next advertisement is due.
    package var dueAt: Instant
    /// When the last advertisement was sent.
    var advertisedAt: Instant?
  }

  package var settings: RouterSettings
  package private(set) var state = State.idle
  /// Whether any router has been heard since this one last began to listen.
  package private(set) var hasHeard: Bool = false

  package init(_ settings: RouterSettings) { self.settings = settings }

  // MARK: What the host does

  /// Enters the backup state and restarts the master-down timer.
  package mutating func listen(at now: Instant) {
    hasHeard = false
    var former: Backup?
    if case .backup(let backup) = state { former = backup }
    state = .backup(
      Backup(master: former?.master, silentSince: now, interval: former?.interval ?? settings.interval)
    )
  }

  /// Restarts a backup's master-down timer after a stall of this host, which may have missed advertisements.
  package mutating func noteStall(at now: Instant, mostRestarts: Int) {
    guard case .backup(let former) = state, former.restarts < mostRestarts else { return }
    state = .backup(
      Backup(master: former.master, silentSince: now, interval: former.interval, restarts: former.restarts + 1)
    )
  }

  /// Becomes master: the first advertisement is due.
  package mutating func becomeMaster(at now: Instant) { state = .master(Master(dueAt: now)) }

  /// Leaves VRRP and returns to the idle state.
  ///
  /// - Returns: Whether to advertise priority 0. That is safe only within three intervals of the last advertisement.
  ///   Later, another router may be master, and its backups would think that it has resigned.
  package mutating func stop(at now: Instant) -> Bool {
    defer { state = .idle }
    guard case .master(let master) = state, let last = master.advertisedAt else { return false }
    return now - last < settings.interval * 3
  }

  /// Whether a master has to advertise now; if so, the next time is set.
  package mutating func takeDue(at now: Instant) -> Bool {
    guard case .master(let master) = state, now >= master.dueAt else { return false }
    state = .master(Master(dueAt: now + settings.interval, advertisedAt: now))
    return true
  }

  // MARK: What is heard

  /// What an advertisement means to this host.
  package enum Meaning: Hashable, Sendable {
    /// Its sender is the master.
    case followed
    /// The sender resigns, or is a master with a lower priority that this host will preempt.
    case noted
    /// Both the sender and this host are master, and the sender must yield.
    case rival
    /// Both the sender and this host are master, and this host must yield.
    case outranked
  }

  /// Processes an advertisement that has passed `RouterSettings.mismatch`.
  ///
  /// - Parameters:
  ///   - source: The sender's address.
  ///   - own: This host's source address. Of two equal priorities the greater address wins.
  ///   - priority: This host's, 1 to 254.
  ///   - preempts: Whether this host takes over from a lesser master.
  package mutating func hear(
    _ advertisement: Advertisement,
    from source: IPAddress,
    to own: IPAddress,
    priority: Int,
    preempts: Bool,
    at now: Instant
  ) -> Meaning? {
    hasHeard = true
    let (other, this) = (Int(advertisement.priority), priority)
    let followed = Backup(master: source, silentSince: now, interval: advertisement.interval)
    switch state {
    case .idle: return nil
    case .backup(var backup):
      if other == Int(Advertisement.stopping) {
        // When one of two masters resigns, the other one remains, so only the known master's resignation counts.
        guard backup.master == nil || backup.master == source || backup.lesser?.address == source else { return .noted }
        backup = Backup(master: source, silentSince: now, interval: backup.interval, hasStopped: true)
        state = .backup(backup)
        return .noted
      }
      guard preempts, other < this else {
        state = .backup(followed)
        return .followed
      }
      backup.lesser = Backup.Lesser(address: source, heardAt: now)
      state = .backup(backup)
      return .noted
    case .master(var master):
      guard (other, source) > (this, own) else {
        // The sender is answered with an immediate advertisement (RFC 9568, section 6.4.3).
        master.dueAt = now
        state = .master(master)
        return other == Int(Advertisement.stopping) ? .noted : .rival
      }
      state = .backup(followed)
      return .outranked
    }
  }

  // MARK: When to take over

  /// Why a backup takes over.
  package enum Cause: Hashable, Sendable {
    /// No router advertised, or the master that did has been silent for so long.
    case silence(of: IPAddress?, for: Duration)
    /// The master has said that it stops.
    case stop(of: IPAddress)
    /// The master has a lower priority.
    case precedence(over: IPAddress)
  }

  /// When the master-down timer expires; nil unless this router is a backup.
  ///
  /// - Parameter priority: This host's priority. A higher one shortens the wait.
  package func masterDownAt(priority: Int) -> Instant? {
    guard case .backup(let backup) = state else { return nil }
    let skew: Duration = settings.skew(priority: priority, masterInterval: backup.interval)
    return backup.silentSince + (backup.hasStopped ? skew : backup.interval * 3 + skew)
  }

  /// Why this backup takes over once its timer has expired; nil unless this router is a backup.
  package func cause(at now: Instant) -> Cause? {
    guard case .backup(let backup) = state else { return nil }
    if let lesser = backup.lesser, now - lesser.heardAt < backup.interval * 3 {
      return .precedence(over: lesser.address)
    }
    if backup.hasStopped, let master = backup.master { return .stop(of: master) }
    return .silence(of: backup.master, for: now - backup.silentSince)
  }

  /// The master by VRRP; nil when that is this host, or no router has advertised for long enough.
  package func master(at now: Instant) -> IPAddress? {
    guard case .backup(let backup) = state else { return nil }
    if let lesser = backup.lesser, now - lesser.heardAt < backup.interval * 4 { return lesser.address }
    return backup.hasStopped || now - backup.silentSince >= backup.interval * 4 ? nil : backup.master
  }
}
