// A group's VRRP election, among this host and routers that need not be nodes of the cluster. `VirtualRouter` has the
// RFC's timers.

import Base
import Settings
import VRRP

struct VRRPElection: Hashable, Codable, Sendable {
  var router: VirtualRouter
  /// Why this host cannot send or receive advertisements; nil when it can. A VRRP backup takes over when it hears
  /// nothing, so such a host would become a second master.
  var fault: String?
  private(set) var observed: ObservedMaster

  init(_ settings: RouterSettings, observed: ObservedMaster) {
    (router, self.observed) = (VirtualRouter(settings), observed)
  }

  var isMaster: Bool { if case .master = router.state { true } else { false } }

  /// Puts the router in VRRP's backup state.
  mutating func keepListening(_ context: Context) {
    if case .backup = router.state { return }
    router.listen(at: context.now)
  }

  /// Waits out `startup-delay`. The wait ends early with the first proof that the switch port forwards: an
  /// advertisement, or the heartbeats of all peers if they come over the same interface. Without an advertisement, the
  /// master-down timer starts when the wait ends.
  mutating func waitForRouters(since start: Instant, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass)
    -> Wait
  {
    guard let interface = settings.vrrpInterface, pass.context.startupDelay > .zero, !router.hasHeard else {
      return .over
    }
    router.listen(at: pass.now)
    let others: [Int] = peers.members(of: settings, pass.context)
    let hearsAll: Bool = !others.isEmpty && others.allSatisfy { pass.context.peers[$0].isAlive }
    if hearsAll, pass.context.ownInterfaces == [interface] { return .over }
    return pass.wait(for: .listening, until: start + pass.context.startupDelay)
  }

  /// Advertises as master when that is due.
  mutating func advertiseIfDue(_ priority: Int, _ settings: GroupSettings, _ pass: inout Pass) {
    if router.takeDue(at: pass.now) { advertise(priority, settings, &pass) }
    if case .master(let master) = router.state { pass.wait(for: .advertisement, until: master.dueAt) }
  }

  /// Advertises priority 0 to tell the other routers that this master stops, unless one of them has taken over.
  mutating func stop(_ settings: GroupSettings, _ pass: inout Pass) {
    if isMaster, router.stop(at: pass.now) { advertise(Int(Advertisement.stopping), settings, &pass) }
  }

  private func advertise(_ priority: Int, _ settings: GroupSettings, _ pass: inout Pass) {
    let advertisement = Advertisement(
      version: router.settings.version,
      router: router.settings.number,
      priority: UInt8(clamping: priority),
      interval: router.settings.interval,
      addresses: settings.advertisedAddresses,
      password: router.settings.password
    )
    pass.emit(.advertise(group: WireID(name: settings.name), advertisement))
  }

  /// Journals a change of master, or a vacancy.
  ///
  /// - Parameter isWatching: Whether this node is neither in `init` nor master.
  mutating func reviewObserved(isWatching: Bool, _ group: String, term: UInt64, _ pass: inout Pass) {
    guard isWatching else { return observed = .unknown }
    // Even a router of priority 1 would have taken over by this time.
    let end: Instant = (router.masterDownAt(priority: 1) ?? pass.now) + Timing.vacancy
    guard pass.wait(for: .vacancy, until: end) == .pending else {
      if case .vacant = observed { return }
      observed = .vacant(since: end, isNoted: true)
      return pass.journal(.group(group, .vacant(for: Timing.vacancy)))
    }
    guard let master = router.master(at: pass.now), observed != .heldByRouter(master) else { return }
    observed = .heldByRouter(master)
    pass.journal(.group(group, .masterSeen(node: pass.context.members.name(ofRouter: master), term: term)))
  }
}

extension Reason {
  /// Why a backup takes over under VRRP.
  init(_ cause: VirtualRouter.Cause, _ members: Members) {
    self =
      switch cause {
      case .silence(nil, _): .noMaster
      case .silence(let master?, let span): .masterSilent(node: members.name(ofRouter: master), silence: span)
      case .stop(let master): .masterReleased(node: members.name(ofRouter: master))
      case .precedence(let master): .tookPrecedence(over: members.name(ofRouter: master))
      }
  }
}
