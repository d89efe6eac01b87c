// Tells a full service from one that hangs.
//
// Both turn a probe away, but only the full one goes on reading from and writing to its clients, and accepts another
// when one leaves. That shows in the difference between two listings of its sockets.

import Base

/// The evidence that a service is full, gathered since it last took an attempt. Times are monotonic, with any origin.
package struct Fullness: Sendable {
  /// A sign that the service may not have accepted an attempt.
  package enum Sign: Hashable, Codable, Sendable {
    /// Half of the timeout has passed without a connection.
    case connecting
    /// Half of the timeout has passed, and the connection from this port has never received a byte.
    case unanswered(port: UInt16)
    /// The service has closed the connection without reading the request.
    case closedUnread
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
  private var hasClients = false
  /// The service has served a client after this time.
  private var servedAfter: Duration?
  /// Whether a client has left since the service last accepted a connection.
  private var hasVacancy = false
  /// The first listing, or the latest that showed a client being served and no vacancy.
  private var doubtedSince: Duration = .zero
  /// When an attempt was last seen waiting to be accepted.
  private var queuedAt: Duration?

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
    let vips: Set<IPAddress> = vips
    hasClients = sockets.accepted.values.contains { vips.contains($0.address) }
    guard let earlier = latest else {
      doubtedSince = now
      return
    }
    let before: [UInt64: ServiceSockets.Connection] = earlier.sockets.accepted
    if sockets.accepted.keys.contains(where: { before[$0] == nil }) {
      hasVacancy = false
    } else if before.contains(where: { sockets.accepted[$0.key] == nil && vips.contains($0.value.address) }) {
      hasVacancy = true
    }
    if sockets.accepted.contains(where: { vips.contains($0.value.address) && $0.value.wasUsed(since: before[$0.key]) })
    {
      servedAfter = earlier.at
      if !hasVacancy { doubtedSince = now }
    }
  }

  /// Judges an attempt that timed out or was closed unread at `end`.
  package func finding(for outcome: ProbeOutcome, at end: Duration) -> Finding {
    guard let latest, latest.at >= end else { return .undecided }
    guard hasClients else { return .noClients }
    if case .timeout = outcome {
      // Work from before the attempt would delay the verdict on a hang. The margin admits the listing that ended the
      // previous attempt, if this one followed it directly.
      let start: Duration = end - timeout - timeout / 8
      guard let queuedAt, let servedAfter, min(queuedAt, servedAfter) >= start else { return .unproven }
      return hasVacancy ? .unproven : .full
    }
    if servedAfter != nil, doubtedSince == latest.at { return .full }
    // A close takes no time, so the service gets as long to serve somebody as a timeout would have given it.
    return latest.at - doubtedSince < timeout ? .undecided : .unproven
  }
}

extension ProbeSpecification.Kind {
  /// The local TCP endpoint at which the probe can find its service full, or nil if it cannot.
  package var fullnessEndpoint: Endpoint? {
    endpoint?.address.isLoopback == true && !traits.usesUDP && !asksRole ? endpoint : nil
  }
}
