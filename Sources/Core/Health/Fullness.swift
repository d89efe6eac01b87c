// Tells a full service from one that hangs.
//
// Both turn a probe away, but only the full one goes on reading from and writing to its clients, and accepts another
// when one leaves. That shows in the difference between two listings of its sockets. An answer on the probe's
// persistent connection shows that it lives too, even if its clients are idle or its sockets are out of sight.

import Base

/// The evidence that a service is full, gathered since it last took an attempt. Times are monotonic, with any origin.
package struct Fullness: Sendable {
  /// What a probe's client has noticed about an attempt that the service may not have accepted.
  package enum Sign: Hashable, Codable, Sendable {
    /// Half of the timeout has passed without a connection.
    case connecting
    /// Half of the timeout has passed, and the connection from this port has never received a byte.
    case unanswered(port: UInt16)
    /// The service has closed the connection without reading the request.
    case closedUnread
    /// The new connection has failed, but the persistent one got a good answer in time.
    case answersHeld
    /// The new connection has failed, and the persistent one still waits for its answer.
    case ignoresHeld
    /// The connection of an earlier attempt, which had timed out, has been answered after all.
    case answeredLate
  }

  package enum Finding: Hashable, Sendable {
    case full
    /// The service has clients, but is not seen to be full.
    case unproven
    /// The service has no client on a VIP, or its sockets cannot be listed.
    case noClients
    /// Another listing is needed.
    case undecided
  }

  private let vips: Set<IPAddress>
  private let timeout: Duration
  private var latest: (sockets: ServiceSockets, at: Duration)?
  package private(set) var hasClients = false
  /// The service has served a client after this time.
  private var servedAfter: Duration?
  /// Whether a client has left since the service last accepted a connection.
  private var hasVacancy = false
  /// The same for a client that two listings have shown, and so cannot be one that was only being rejected.
  private var hasSureVacancy: Bool = false
  /// The first listing, or the latest that showed a client being served and no vacancy.
  private var doubtedSince: Duration = .zero
  /// When an attempt was last seen waiting to be accepted.
  private var queuedAt: Duration?

  /// The connections that the latest listing was the first to show. Nil until two listings have been compared.
  private var newcomers: Set<UInt64>?
  /// When a new connection was last seen in use, and when one was last seen to stay until the next listing.
  private var enteredAt: Duration?
  private var stayedAt: Duration?

  /// Whether reading from a client is evidence, or only writing to one.
  package var trustsReads: Bool = true

  package var hasListener: Bool { latest?.sockets.hasListener ?? false }

  /// - Parameter vips: Empty for a group without any, whose clients may come to any address but loopback.
  package init(vips: Set<IPAddress>, timeout: Duration) {
    self.vips = vips
    self.timeout = timeout
  }

  /// Compares a listing with the previous one.
  ///
  /// - Parameter sign: What the attempt that is under way has reported, if anything.
  package mutating func note(_ sockets: ServiceSockets, at now: Duration, after sign: Sign? = nil) {
    defer { latest = (sockets, now) }
    if sign == .connecting, sockets.hasQueue { queuedAt = now }
    if case .unanswered(let port)? = sign, sockets.waitingPorts.contains(port) { queuedAt = now }
    hasClients = sockets.accepted.values.contains(where: isOfClient)
    guard let earlier = latest else {
      doubtedSince = now
      return
    }
    let before: [UInt64: ServiceSockets.Connection] = earlier.sockets.accepted
    let arrivals: Set<UInt64> = Set(sockets.accepted.keys.filter { before[$0] == nil })
    if arrivals.isEmpty {
      let gone: [UInt64] = before.filter { sockets.accepted[$0.key] == nil && isOfClient($0.value) }.map(\.key)
      if !gone.isEmpty { hasVacancy = true }
      if let newcomers, !newcomers.isSuperset(of: gone) { hasSureVacancy = true }
    } else {
      (hasVacancy, hasSureVacancy) = (false, false)
    }
    if arrivals.contains(where: { sockets.accepted[$0]?.wasUsed(since: nil) == true }) { enteredAt = now }
    if let newcomers, newcomers.contains(where: { sockets.accepted[$0] != nil }) { stayedAt = now }
    newcomers = arrivals
    if sockets.accepted.contains(where: {
      isOfClient($0.value) && $0.value.wasUsed(since: before[$0.key], byReading: trustsReads)
    }) {
      servedAfter = earlier.at
      if !hasVacancy { doubtedSince = now }
    }
  }

  /// Judges an attempt that was turned away at `end`.
  ///
  /// - Parameter answersHeld: Whether the service answered on the persistent connection meanwhile.
  package func finding(for outcome: ProbeOutcome, at end: Duration, answersHeld: Bool = false) -> Finding {
    guard let latest, latest.at >= end else { return .undecided }
    if answersHeld || outcome.isTooManyConnections { return hasSureVacancy ? .unproven : .full }
    guard hasClients else { return .noClients }
    if case .timeout = outcome {
      guard wasQueued(until: end), let servedAfter, servedAfter >= start(ofTimeoutAt: end) else { return .unproven }
      return hasVacancy ? .unproven : .full
    }
    if servedAfter != nil, doubtedSince == latest.at { return .full }
    // A close takes no time, so the service gets as long to serve somebody as a timeout would have given it.
    return latest.at - doubtedSince < timeout ? .undecided : .unproven
  }

  /// Returns when the service was last seen to let somebody in, given how it treated an attempt. If it accepts
  /// connections only to reject them or to leave them unanswered, that admits nobody.
  package func admission(despite outcome: ProbeOutcome, at end: Duration, wasClosedUnread: Bool) -> Duration? {
    let either: Duration? = [enteredAt, stayedAt].compactMap(\.self).max()
    guard case .timeout = outcome else { return wasClosedUnread ? either : stayedAt }
    return wasQueued(until: end) ? either : nil
  }

  /// Returns whether an attempt that timed out at `end` was seen waiting to be accepted.
  package func wasQueued(until end: Duration) -> Bool { queuedAt.map { $0 >= start(ofTimeoutAt: end) } ?? false }

  /// Work from before the attempt would delay the verdict on a hang. The margin admits the listing that ended the
  /// previous attempt, if this one followed it directly.
  private func start(ofTimeoutAt end: Duration) -> Duration { end - timeout - timeout / 8 }

  private func isOfClient(_ connection: ServiceSockets.Connection) -> Bool {
    vips.isEmpty ? !connection.address.isLoopback : vips.contains(connection.address)
  }
}

extension ProbeSpecification.Kind {
  /// The local TCP endpoint whose sockets can show that the service is full, or nil if there is none.
  package var fullnessEndpoint: Endpoint? {
    endpoint?.address.isLoopback == true && !traits.usesUDP && !asksRole ? endpoint : nil
  }

  /// Whether the probe can find its service full: by its sockets, a persistent connection or a database's answer.
  package var canFindFull: Bool {
    fullnessEndpoint != nil || contact != nil && !asksRole && (noticesEnd || traits.isOfDatabase)
  }

  /// The age from which an attempt on this node's own service replaces a persistent connection that passes. Nil if it
  /// never does. A login is expensive for a database, and often logged.
  package var renewal: Duration? {
    guard canFindFull else { return nil }
    if case .redis = self, passwordFile == nil { return .zero }
    return traits.isOfDatabase ? .seconds(10) : .zero
  }
}
