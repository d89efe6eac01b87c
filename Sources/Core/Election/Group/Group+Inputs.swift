// Stores the facts that a group's evaluation reads: link states, host faults and the peers' reports. No rule runs here.

import Base
import Etcd
import Heartbeats

extension Group {
  // MARK: The host

  mutating func setLink(_ interface: String, isUp: Bool, _ pass: inout Pass) {
    updateAvailability(&pass) { [now = pass.now] in $0.setLink(interface, isUp: isUp, at: now) }
    guard isUp else { return }
    if !isMaster { election.listen(at: pass.now) }
    if publicState == .fault { addresses.forgetKernelRefusal() }
    // VIPs whose removal has failed are reachable again with the link, so the removal is retried at once.
    if case .releasing(let operation, let next, .some) = phase {
      state.enter(.releasing(operation: operation, next: next, retryAt: pass.now))
    }
  }

  /// Records the host's address faults.
  @discardableResult
  mutating func setFaults(_ host: HostFaults, _ pass: inout Pass) -> RuleResult {
    guard addresses.availability.setFaults(host, of: settings, &pass) == .changed else { return .settled }
    updateAvailability(&pass) { _ in }
    return .changed
  }

  /// Records why this host cannot speak VRRP, or that it can again.
  mutating func setRouterFault(_ cause: String?, at now: Instant) {
    election.updateVRRP { $0.fault = cause }
    if !isMaster { election.listen(at: now) }
  }

  /// Determines which VIPs this host can serve, for a group that is new or has been reconfigured.
  mutating func survey(_ host: HostFaults, _ pass: inout Pass) {
    updateAvailability(&pass) { $0.setLinks(down: host.downLinks) }
    setFaults(host, &pass)
    election.updateVRRP { [id] in $0.fault = host.routerFaults[id] }
  }

  /// Records which node serves the group's addresses under another name.
  mutating func setRivals(holder: String?, isContested: Bool) -> RuleResult {
    if isContested { state.updateMastership { $0.hasRival = true } }
    return addresses.setRivals(holder: holder, isContested: isContested)
  }

  // MARK: The peers

  /// Stores a peer's report on the group.
  ///
  /// - Parameters:
  ///   - said: When the peer sent the report, by this node's clock, assuming that the fastest heartbeat had no delay.
  ///   - masterSince: Since when the peer has been master, by this node's clock.
  ///   - answering: When this node sent the latest heartbeat that the peer had received by then.
  ///   - fingerprint: The fingerprint of the peer's configuration.
  mutating func hear(
    _ record: GroupRecord,
    from node: Int,
    said: Instant,
    masterSince: Instant?,
    answering: Instant,
    under fingerprint: UInt64?
  ) -> RuleResult {
    let change: RuleResult = peers[node].note(record, said: said, answering: answering, under: fingerprint)
    guard change == .changed || peers.request.takesAnyReport else { return .settled }
    let former = peers[node].record
    // A peer that has just yielded or was unheard until now may have been master, so neighbours may have cached its
    // MAC.
    let isFirst = former == nil
    let yieldsNow = record.hasYielded && former?.hasYielded != true
    // A VIP that the peer could not serve until now may have been configured on that host by hand.
    let canServeMore = former.map { record.lacking < $0.lacking } ?? false
    // Each announcement of a deaf master points the neighbours' caches at it again.
    let hasAnnounced: Bool = peers[node].isDeaf && record.reception != former?.reception
    if isFirst || yieldsNow || canServeMore || hasAnnounced { state.updateMastership { $0.hasRival = true } }
    if yieldsNow, case .native = election, record.hooklessTerm == nil, settings.runHooks == .atOnce {
      repeatMasterHook()
    }
    hooks.hooklessTerm = max(hooks.hooklessTerm, record.hooklessTerm ?? 0)
    peers[node].store(record, masterSince: masterSince)
    return .changed
  }

  /// Discards the report of a peer that has died.
  mutating func forget(_ node: Int, after death: PeerStatus.Death?) {
    let isSilent: Bool = if case .silence? = death { true } else { false }
    noteLostPromotion(of: node, isSilent: isSilent)
    peers[node].forget()
  }

  /// Discards what a peer reported before its agent restarted.
  mutating func peerRestarted(_ node: Int) {
    noteLostPromotion(of: node, isSilent: false)
    if peers[node].mayPromoteUnheard { repeatMasterHook() }
    peers[node].restart()
    // The rank delay starts over, so that the restarted peer gets its full time to take over.
    state.updateBackup { $0.contest.restart() }
  }

  mutating func hear(_ news: ArbiterNews) {
    guard let term = voting.hear(news), !isMaster, term > 0, terms.isInReach(term) else { return }
    terms.hear(term - 1, ofMaster: false)
  }

  mutating func hear(_ answer: VIPAnswer, _ pass: inout Pass) {
    guard case .native(var native) = election else { return }
    native.hear(answer, settings, peers, &pass)
    election = .native(native)
  }

  mutating func forwardingChanged(operation: UInt64?, failure: String?, _ pass: inout Pass) {
    delivery.forwardingChanged(operation: operation, failure: failure, drainRules(pass.context), &pass)
  }
}
