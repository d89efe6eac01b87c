// How another node stands, as far as groups care: a plain value that is worked out from the session whenever it is
// needed.

import Base

package struct PeerStatus: Hashable, Sendable {
  /// Held to be alive.
  package let isAlive: Bool
  /// Alive, and hearing us.
  package let isTwoWay: Bool
  /// Since when it says that it does not hear us.
  package let oneWaySince: Instant?
  /// The fingerprint of its configuration; nil before it has said anything.
  package let fingerprint: UInt64?
  /// Whether its version forwards to a draining node, and lets one take the group back.
  package let knowsDrains: Bool
  /// Whether its version keeps its sockets while a takeover is provisional.
  package let knowsRideThrough: Bool
  /// Whether its version probes afresh when the master asks. That came with the same release.
  package var knowsRechecks: Bool { knowsRideThrough }
  /// Whether its version probes afresh for any failure, and takes a group while all nodes are unhealthy.
  package let knowsSharedFailures: Bool
  /// Whether its version lets the last master resume, yields as a stand-in, and carries a manual handover. That came
  /// with the same release.
  package var knowsIncumbency: Bool { knowsSharedFailures }
  /// When it was declared dead for its silence.
  package let silentSince: Instant?
  /// Whether this host received any frame during its last silence; nil if that is not known.
  package let hadTraffic: Bool?
  /// The evidence for its death, if it was alive before.
  package let death: Death?

  package enum Death: Hashable, Codable, Sendable {
    case silence(Duration, challenges: Int)
    case shutdownNotice
    case obituary
  }

  package init(_ session: PeerSession) {
    isAlive = session.isAlive
    isTwoWay = session.isTwoWay
    oneWaySince = session.isAlive ? session.report?.oneWaySince : nil
    fingerprint = session.report?.fingerprint
    knowsDrains = session.report.map { $0.version >= Version(0, 2, 0) } ?? false
    knowsRideThrough = session.report.map { $0.version >= Version(0, 3, 0) } ?? false
    knowsSharedFailures = session.report.map { $0.version >= Version(0, 4, 0) } ?? false
    hadTraffic = session.traffic.hasReceived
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
    (knowsDrains, knowsRideThrough, knowsSharedFailures) = (false, false, false)
    (silentSince, hadTraffic) = (nil, nil)
  }

  /// The placeholder for this node, which has no session with itself.
  package static let none = PeerStatus()
}
