// How a group's master is elected: by heartbeats, by VRRP, or with anycast not at all. Addresses, probes, hooks,
// permits and the checks at startup are the same for all three, and are handled elsewhere.

import Base
import Settings
import VRRP

/// A group's election protocol, with the state that only that protocol needs.
enum ElectionProtocol: Hashable, Codable, Sendable {
  case native(NativeElection)
  case vrrp(VRRPElection)
  case anycast(AnycastElection)

  /// - Parameter observed: The master that was logged before a reload, so that it is not logged again.
  init(_ settings: GroupSettings, observed: ObservedMaster = .unknown) {
    if let vrrp = settings.vrrp {
      self = .vrrp(VRRPElection(vrrp, observed: observed))
    } else if settings.delivery.isAnycast {
      self = .anycast(AnycastElection(observed: observed))
    } else {
      self = .native(NativeElection(observed: observed))
    }
  }

  var observed: ObservedMaster {
    switch self {
    case .native(let native): native.observed
    case .vrrp(let vrrp): vrrp.observed
    case .anycast(let anycast): anycast.observed
    }
  }

  /// Whether a reload changes the protocol or the VRRP settings, so that the election state must be replaced.
  static func differs(_ old: GroupSettings, _ new: GroupSettings) -> Bool {
    old.vrrp != new.vrrp || old.delivery.isAnycast != new.delivery.isAnycast
  }

  var hasOneMaster: Bool { if case .anycast = self { false } else { true } }

  var anycast: AnycastElection? { if case .anycast(let anycast) = self { anycast } else { nil } }

  /// Whether an anycast master has withdrawn its routes, and is about to remove its VIPs.
  var isWithdrawing: Bool { anycast?.isWithdrawing ?? false }

  /// Applies `change` to the VRRP state. Does nothing and returns nil if the group does not use VRRP.
  @discardableResult
  mutating func updateVRRP<Result>(_ change: (inout VRRPElection) -> Result) -> Result? {
    guard case .vrrp(var vrrp) = self else { return nil }
    defer { self = .vrrp(vrrp) }
    return change(&vrrp)
  }

  /// The pings of the VIPs; nil while none are sent.
  var ping: VIPPing? { if case .native(let native) = self { native.ping } else { nil } }

  /// The MAC address of the unknown host to which this node leaves the VIPs.
  var unknownHolder: HardwareAddress? { ping?.unknownHolder }

  /// Why this host cannot take part in the election; nil when it can.
  var fault: String? { if case .vrrp(let vrrp) = self { vrrp.fault } else { nil } }

  /// Returns the address of the VRRP master; nil if that is this host, none is known or the group does not use VRRP.
  func router(at now: Instant) -> IPAddress? {
    if case .vrrp(let vrrp) = self { vrrp.router.master(at: now) } else { nil }
  }

  /// Restarts VRRP's master-down timer, so that earlier silence does not count towards a takeover.
  mutating func listen(at now: Instant) { updateVRRP { $0.router.listen(at: now) } }

  /// Tells the VRRP or anycast election that the VIPs have been removed from this host.
  mutating func stop(_ settings: GroupSettings, _ pass: inout Pass) {
    updateVRRP { $0.stop(settings, &pass) }
    guard var anycast else { return }
    anycast.stop()
    self = .anycast(anycast)
  }
}

/// The master as last journaled; it decides nothing. Nodes track it in every state, since an ineligible node is the one
/// that can tell how long the group had no master.
enum ObservedMaster: Hashable, Codable, Sendable {
  /// No master has been logged, because this node is in `init`, is master itself or cannot tell.
  case unknown
  case held(by: Int)
  case heldByRouter(IPAddress)
  case vacant(since: Instant, isNoted: Bool)
}
