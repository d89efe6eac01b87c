// A group's part in VRRP, among this host and routers that may be no nodes of the cluster. `VirtualRouter` has the
// RFC's timers.

import Base
import Settings
import VRRP

struct VRRPElection: Hashable, Codable, Sendable {
  var router: VirtualRouter
  /// Why this host cannot send or receive advertisements; nil when it can. VRRP concludes from silence, so such a host
  /// would be a second master.
  var fault: String?
  private(set) var observed: ObservedMaster

  init(_ settings: RouterSettings, observed: ObservedMaster) {
    (router, self.observed) = (VirtualRouter(settings), observed)
  }

  var isMaster: Bool { if case .master = router.state { true } else { false } }

  /// Listens as a backup. After a pause of this agent, silence is no evidence.
  mutating func keepListening(_ context: Context) {
    if case .backup = router.state, !context.isHeldDown { return }
    router.listen(at: context.now)
  }

  /// Whether `startup-delay` still lasts. It ends with the first proof that the switch port forwards: an advertisement,
  /// or the heartbeats of all peers if they come over the same interface. Without an advertisement, silence counts from
  /// its end.
  mutating func awaitsRouters(
    since start: Instant,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ context: Context,
    _ alarms: inout Alarms
  ) -> Bool {
    guard let interface = settings.vrrpInterface, context.startupDelay > .zero, !router.hasHeard else { return false }
    router.listen(at: context.now)
    let others: [Int] = peers.members(of: settings, context)
    let hearsAll: Bool = !others.isEmpty && others.allSatisfy { context.peers[$0].isAlive }
    if hearsAll, context.ownInterfaces == [interface] { return false }
    return alarms.wait(for: .listening, until: start + context.startupDelay, context)
  }

  /// Advertises as master when that is due.
  mutating func advertiseIfDue(
    _ priority: Int,
    _ settings: GroupSettings,
    _ context: Context,
    _ alarms: inout Alarms,
    _ outbox: inout Outbox
  ) {
    if router.takeDue(at: context.now) { advertise(priority, settings, &outbox) }
    if case .master(let master) = router.state { alarms.wait(for: .advertisement, until: master.dueAt, context) }
  }

  /// Tells the other routers that this one stops, unless one of them has taken over.
  mutating func stop(_ settings: GroupSettings, at now: Instant, _ outbox: inout Outbox) {
    if isMaster, router.stop(at: now) { advertise(Int(Advertisement.stopping), settings, &outbox) }
  }

  private func advertise(_ priority: Int, _ settings: GroupSettings, _ outbox: inout Outbox) {
    let advertisement = Advertisement(
      version: router.settings.version,
      router: router.settings.number,
      priority: UInt8(clamping: priority),
      interval: router.settings.interval,
      addresses: settings.advertisedAddresses,
      password: router.settings.password
    )
    outbox.effects.append(.advertise(group: WireID(name: settings.name), advertisement))
  }

  /// Journals a change of master, or a vacancy.
  ///
  /// - Parameter isWatching: Whether this node neither listens nor is master.
  mutating func observe(
    isWatching: Bool,
    _ group: String,
    term: UInt64,
    _ context: Context,
    _ alarms: inout Alarms,
    _ outbox: inout Outbox
  ) {
    guard isWatching else { return observed = .unknown }
    // Any eligible router has taken over by then.
    let end: Instant = (router.masterDownAt(priority: 1) ?? context.now) + Timing.vacancy
    guard alarms.wait(for: .vacancy, until: end, context) else {
      if case .vacant = observed { return }
      observed = .vacant(since: end, isNoted: true)
      return outbox.journal(.vacant(group: group, for: Timing.vacancy))
    }
    guard let master = router.master(at: context.now), observed != .heldByRouter(master) else { return }
    observed = .heldByRouter(master)
    outbox.journal(.masterSeen(group: group, node: context.members.name(ofRouter: master), term: term))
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
