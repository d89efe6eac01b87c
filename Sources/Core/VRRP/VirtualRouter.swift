// One virtual router on one host: RFC 9568, section 6.4, as facts and timers. It knows who is master by VRRP, and since
// when that one has been silent. It does not act: the caller takes the addresses or lets them go, and says so.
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
    /// It takes no part (in the RFC: Initialize).
    case idle
    case backup(Backup)
    case master(Master)
  }

  /// What belongs to a backup.
  package struct Backup: Hashable, Codable, Sendable {
    /// The master that was followed last; nil when none has been heard.
    package var master: IPAddress?
    /// Since when no master to follow has been heard.
    package var silentSince: Instant
    /// That one's interval; this host's own before any was heard.
    package var interval: Duration
    /// Whether the master has said that it stops.
    package var hasStopped = false
    /// A master that this host outranks, and when it was last heard.
    package var lesser: Lesser?

    package struct Lesser: Hashable, Codable, Sendable {
      package let address: IPAddress
      let heardAt: Instant
    }
  }

  /// What belongs to a master.
  package struct Master: Hashable, Codable, Sendable {
    /// When it has to advertise.
    package var dueAt: Instant
    /// When it did so last.
    var advertisedAt: Instant?
  }

  package var settings: RouterSettings
  package private(set) var state = State.idle
  /// Whether any router has been heard since this one last began to listen.
  package private(set) var hasHeard: Bool = false

  package init(_ settings: RouterSettings) { self.settings = settings }

  // MARK: What the host does

  /// Begins to listen, or begins anew: silence until now is no evidence.
  package mutating func listen(at now: Instant) {
    hasHeard = false
    var former: Backup?
    if case .backup(let backup) = state { former = backup }
    state = .backup(
      Backup(master: former?.master, silentSince: now, interval: former?.interval ?? settings.interval)
    )
  }

  /// Becomes master: the first advertisement is due.
  package mutating func becomeMaster(at now: Instant) { state = .master(Master(dueAt: now)) }

  /// Takes no part any more.
  ///
  /// - Returns: Whether the others are to be told, since they still take this host for the master. They do so for three
  ///   intervals at least. Later, another router may be master, and its backups would think that it stops.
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
    /// Its sender stops, or gives way.
    case noted
    /// Its sender is master as this host is, and has to give way.
    case rival
    /// Its sender is master as this host was: this one has to give way.
    case outranked
  }

  /// Takes an advertisement that `RouterSettings.mismatch` has let pass.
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
        // Of two masters one may give way.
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
        // It is told at once (RFC 9568, section 6.4.3).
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

  /// When a backup takes over unless it hears a master before; nil for any other.
  ///
  /// - Parameter priority: This host's. The higher one is quicker.
  package func masterDownAt(priority: Int) -> Instant? {
    guard case .backup(let backup) = state else { return nil }
    let skew: Duration = settings.skew(priority: priority, masterInterval: backup.interval)
    return backup.silentSince + (backup.hasStopped ? skew : backup.interval * 3 + skew)
  }

  /// Why a backup whose time has come takes over; nil for any other.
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
