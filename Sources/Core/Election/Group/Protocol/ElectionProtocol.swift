// How a group's master is elected: by heartbeats, by VRRP, or with anycast not at all. Addresses, probes, hooks,
// permits and the guards of the start are the same for all, and stand outside.

import Base
import Settings
import VRRP

/// The kind of a group's election, with what only that kind needs.
enum ElectionProtocol: Hashable, Codable, Sendable {
  case native(NativeElection)
  case vrrp(VRRPElection)
  case anycast(AnycastElection)

  /// - Parameter observed: What the journal was told before a reload, which is not told again.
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

  /// Whether a reload needs a new election.
  static func differs(_ old: GroupSettings, _ new: GroupSettings) -> Bool {
    old.vrrp != new.vrrp || old.delivery.isAnycast != new.delivery.isAnycast
  }

  var hasOneMaster: Bool { if case .anycast = self { false } else { true } }

  var anycast: AnycastElection? { if case .anycast(let anycast) = self { anycast } else { nil } }

  /// Whether a master has withdrawn its routes, and is about to let go.
  var isWithdrawing: Bool { anycast?.isWithdrawing ?? false }

  /// Changes a VRRP election; nil for another kind.
  @discardableResult
  mutating func updateVRRP<Result>(_ change: (inout VRRPElection) -> Result) -> Result? {
    guard case .vrrp(var vrrp) = self else { return nil }
    defer { self = .vrrp(vrrp) }
    return change(&vrrp)
  }

  /// The pings of the VIPs; nil while none are sent.
  var ping: VIPPing? { if case .native(let native) = self { native.ping } else { nil } }

  /// Why this host cannot take part in the election; nil when it can.
  var fault: String? { if case .vrrp(let vrrp) = self { vrrp.fault } else { nil } }

  /// The master that VRRP has elected, unless that is this host.
  func router(at now: Instant) -> IPAddress? {
    if case .vrrp(let vrrp) = self { vrrp.router.master(at: now) } else { nil }
  }

  /// Restarts listening: earlier silence is no evidence.
  mutating func listen(at now: Instant) { updateVRRP { $0.router.listen(at: now) } }

  /// Records that the addresses are gone.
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
  /// Nothing was noted: this node listens, or holds the group itself.
  case unknown
  case held(by: Int)
  case heldByRouter(IPAddress)
  case vacant(since: Instant, isNoted: Bool)
}
