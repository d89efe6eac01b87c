// A snapshot of a peer's state for the groups' rules, computed from the session whenever it is needed.

import Base

package struct PeerStatus: Hashable, Sendable {
  /// The peer's incarnation. With it, a restart is a change of status even if the death went unnoticed.
  private let bootID: UInt64?
  /// Whether the peer has been heard and has not been declared dead.
  package let isAlive: Bool
  /// Whether the peer is alive and hears this node.
  package let isTwoWay: Bool
  /// Since when the peer has reported that it does not hear this node; nil if it does, or is dead.
  package let oneWaySince: Instant?
  /// The fingerprint of the peer's configuration; nil before the peer was heard.
  package let fingerprint: UInt64?
  /// The peer's release; nil before the peer was heard.
  package let version: Version?
  /// When the peer was declared dead for its silence; nil if it is alive or died otherwise.
  package let silentSince: Instant?
  /// Whether this host received any frame during the peer's last silence; nil if that is unknown.
  package let hadTraffic: Bool?
  /// Whether the peer is not heard, and no frame has arrived since it fell silent.
  package var receivesNothing: Bool = false
  /// The time in the peer's last silence in which no frame came from any other host.
  package var isolation: ClosedRange<Instant>?
  /// The evidence for the peer's death; nil if the peer is alive or was never heard.
  package let death: Death?

  package enum Death: Hashable, Codable, Sendable {
    case silence(Duration, challenges: Int)
    case shutdownNotice
    case obituary
  }

  package init(_ session: PeerSession) {
    bootID = session.bootID
    isAlive = session.isAlive
    isTwoWay = session.isTwoWay
    oneWaySince = session.isAlive ? session.report?.oneWaySince : nil
    fingerprint = session.report?.fingerprint
    version = session.report?.version
    hadTraffic = session.traffic.hasReceived
    receivesNothing = !isAlive && session.traffic.isQuiet
    isolation = session.traffic.isolation(isSilent: !isAlive)
    guard case .dead(let lastHeard, let since, let death) = session.liveness else {
      (self.death, silentSince) = (nil, nil)
      return
    }
    silentSince = if case .silence = death { since } else { nil }
    self.death =
      switch death {
      case .silence(let challenges): .silence(since - lastHeard, challenges: challenges)
      case .shutdownNotice: .shutdownNotice
      case .obituary: .obituary
      }
  }

  private init() {
    (isAlive, isTwoWay, oneWaySince, fingerprint, death) = (false, false, nil, nil, nil)
    (bootID, version, silentSince, hadTraffic) = (nil, nil, nil, nil)
  }

  /// The placeholder for this node, which has no session with itself.
  package static let none = PeerStatus()
}
