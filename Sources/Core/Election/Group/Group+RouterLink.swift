// VRRP concludes from silence, and silence is evidence only on a link that works. A host that cannot hear the other routers, or be
// heard by them, would be a second master.

import Base
import VRRP

extension Group {
  /// The interface on which VRRP is spoken, if it has no carrier and is tracked. Addresses on other interfaces go as well.
  var lostRouterLink: String? {
    guard router != nil, let interface = settings.vrrpInterface, coverage.isDown(interface) else { return nil }
    return settings.untracked.contains { $0.interface == interface } ? nil : interface
  }

  /// Takes why this host cannot speak VRRP, or that it can again.
  mutating func setRouterFault(_ cause: String?, at now: Instant) {
    guard router != nil else { return }
    routerFault = cause
    if !isMaster { router?.listen(at: now) }
  }

  /// Whether `startup-delay` still lasts. It ends with the first proof that the switch port forwards: an advertisement, or the
  /// heartbeats of all peers if they come over the same interface. Without an advertisement, silence counts from its end.
  mutating func awaitsRouters(_ context: Context) -> Bool {
    guard let interface = settings.vrrpInterface, context.startupDelay > .zero, router?.hasHeard == false else {
      return false
    }
    router?.listen(at: context.now)
    let others: [Int] = peers.indices.filter { $0 != context.here && settings.priorities[$0] != nil }
    let hearsAll: Bool = !others.isEmpty && others.allSatisfy { context.peers[$0].isAlive }
    if hearsAll, context.ownInterfaces == [interface] { return false }
    return wait(for: .listening, until: since + context.startupDelay, context)
  }

  /// Whether another host may take over if this one lets go. VRRP's backups are silent, so there may always be one.
  func mayHaveSuccessor(_ context: Context) -> Bool { router != nil || bestSuccessor(context) != nil }
}
