// A session for as long as one TCP connection lasts: OpenSent, OpenConfirm and Established, with their timers.

import Base

/// The BGP state machine of one TCP connection. The connection must be closed once `failure` is set.
struct BGPConnection: Sendable {
  private enum Phase: Sendable {
    case openSent
    case openConfirm(theirs: BGPOpen)
    case established(holdTime: Duration, BGPAnnouncer)
  }

  /// How long the router has for its OPEN.
  private static let openTimeout: Duration = .seconds(30)
  /// The minimum time between two answers to ROUTE-REFRESH, since a request of 23 bytes makes this host send all
  /// routes.
  private static let refreshInterval: Duration = .seconds(1)

  private let peer: BGPPeer
  private var local: BGPLocalEnd
  private let open: BGPOpen
  private var phase: Phase = .openSent
  private var stream = BGPStream()
  private var output: [UInt8]
  private var heardAt: Instant
  private var isSilent = false
  /// Nil until the hold time is agreed.
  private var keepaliveAt: Instant?
  /// The families that the router has asked for again, and the earliest time for that.
  private var refresh: (families: Set<IPAddress.Family>, at: Instant)
  private(set) var failure: BGPFailure?

  init(to peer: BGPPeer, from local: BGPLocalEnd, as ownAS: UInt32, identifier: UInt32, at now: Instant) {
    let seconds = UInt16(clamping: max(peer.holdTime, BGPPeer.holdTimes.lowerBound).components.seconds)
    // The OPEN always offers both address families, so that adding a group needs no new session.
    var open = BGPOpen(autonomousSystem: ownAS, holdSeconds: seconds, identifier: identifier)
    open.hasExtendedNextHop = local.address.family == .v6
    (self.peer, self.local, self.open) = (peer, local, open)
    (output, heardAt, refresh) = (BGPMessage.open(open).bytes, now, ([], now))
  }

  var state: BGPSessionStatus.State {
    switch phase {
    case .openSent: .openSent
    case .openConfirm: .openConfirm
    case .established: .established
    }
  }

  var deadline: Instant {
    let expiry: Instant = heardAt + holdTime
    return min(expiry, silentAt ?? expiry, keepaliveAt ?? expiry, refresh.families.isEmpty ? expiry : refresh.at)
  }

  func describe(in status: inout BGPSessionStatus) {
    status.state = state
    guard case .established(let holdTime, let announcer) = phase else { return }
    (status.holdTime, status.families, status.isSilent) = (holdTime, announcer.families, isSilent)
    (status.announced, status.withheld) = (announcer.count, announcer.withheld)
  }

  /// Explains why the session has failed, given how its socket was closed.
  func failure(for end: BGPDisconnection) -> BGPFailure {
    if state != .established, end == .timedOut { return diagnosis.stalled }
    return state == .openSent && end == .closed ? diagnosis.turnedAway(from: local.address) : diagnosis.lost(end)
  }

  /// Whether the established session must be reset for these settings to take effect.
  func isOutdated(by new: BGPPeer, as ownAS: UInt32, routerID: IPAddress?, node: String) -> Bool {
    guard case .established(let holdTime, let announcer) = phase else { return false }
    let limit: Duration = .seconds(announcer.negotiation.theirs.holdSeconds)
    let identifier: UInt32 = local.identifier(configured: routerID, node: node)
    return (ownAS, identifier) != (open.autonomousSystem, open.identifier)
      || (new.autonomousSystem, new.interface) != (peer.autonomousSystem, peer.interface)
      || ![peer.source, local.address].contains(new.source)
      || new.holdTime != peer.holdTime && min(new.holdTime, limit) != holdTime
  }

  mutating func renumber(preferred: [IPAddress], others: [IPAddress], wanted: BGPAnnouncer.Routes) {
    local = BGPLocalEnd(address: local.address, preferred: preferred, others: others)
    guard case .established(let holdTime, var announcer) = phase else { return }
    output += announcer.renumber(local, wanted: wanted)
    phase = .established(holdTime: holdTime, announcer)
  }

  mutating func takeOutput() -> [UInt8] {
    defer { output = [] }
    return output
  }

  mutating func announce(_ wanted: BGPAnnouncer.Routes) {
    guard case .established(let holdTime, var announcer) = phase else { return }
    output += announcer.reconcile(with: wanted)
    phase = .established(holdTime: holdTime, announcer)
  }

  mutating func receive(_ bytes: [UInt8], wanted: BGPAnnouncer.Routes, at now: Instant) {
    stream.append(bytes)
    do {
      while failure == nil, let message = try stream.next() { receive(message, wanted: wanted, at: now) }
    } catch {
      end(error, diagnosis.sent(error))
    }
  }

  mutating func wake(at now: Instant) {
    guard now < heardAt + holdTime else {
      return end(.holdTimerExpired, state == .established ? diagnosis.silent(for: holdTime) : diagnosis.stalled)
    }
    if let silentAt, now >= silentAt { isSilent = true }
    if let keepaliveAt, now >= keepaliveAt { sendKeepalive(at: now) }
    repeatRoutes(at: now)
  }

  private var diagnosis: BGPDiagnosis { BGPDiagnosis(peer: peer, ownAS: open.autonomousSystem) }

  /// When the router will have missed two keepalives; nil if it already has, or the session is not established.
  private var silentAt: Instant? { state == .established && !isSilent ? heardAt + holdTime * 2 / 3 : nil }

  private var holdTime: Duration {
    switch phase {
    case .openSent: Self.openTimeout
    case .openConfirm(let theirs): negotiation(with: theirs).holdTime
    case .established(let holdTime, _): holdTime
    }
  }

  private func negotiation(with theirs: BGPOpen) -> BGPNegotiation {
    BGPNegotiation(peer: peer, local: local, ours: open, theirs: theirs)
  }

  private mutating func receive(_ message: BGPMessage, wanted: BGPAnnouncer.Routes, at now: Instant) {
    (heardAt, isSilent) = (now, false)
    switch (message, phase) {
    case (.notification(let notification), _) where notification.code == 4 && state != .established:
      failure = diagnosis.stalled
    case (.notification(let notification), _): failure = diagnosis.received(notification, after: open)
    case (.open(let theirs), .openSent):
      if let objection = negotiation(with: theirs).objection { return end(objection.notification, objection.failure) }
      phase = .openConfirm(theirs: theirs)
      sendKeepalive(at: now)
    case (.keepalive, .openConfirm(let theirs)):
      var announcer = BGPAnnouncer(negotiation(with: theirs))
      output += announcer.reconcile(with: wanted)
      output += announcer.end
      phase = .established(holdTime: announcer.negotiation.holdTime, announcer)
    case (.routeRefresh(let family?), .established):
      refresh.families.insert(family)
      repeatRoutes(at: now)
    case (.keepalive, .established), (.update, .established), (.routeRefresh, .established): break
    default: end(.unexpected(in: state), diagnosis.sent(.unexpected(in: state)))
    }
  }

  private mutating func sendKeepalive(at now: Instant) {
    output += BGPMessage.keepalive.bytes
    keepaliveAt = now + holdTime / 3
  }

  private mutating func repeatRoutes(at now: Instant) {
    guard case .established(_, let announcer) = phase, !refresh.families.isEmpty, now >= refresh.at else { return }
    output += announcer.repeating(refresh.families)
    refresh = ([], now + Self.refreshInterval)
  }

  private mutating func end(_ notification: BGPNotification, _ failure: BGPFailure) {
    output += BGPMessage.notification(notification).bytes
    self.failure = failure
  }
}
