// The facts that a group concludes from, and how they come in: links, faults of the host, and what the other nodes say.
// Nothing is concluded here.

import Base
import Etcd
import Heartbeats

extension Group {
  // MARK: The host

  mutating func setLink(_ interface: String, isUp: Bool, at now: Instant, _ outbox: inout Outbox) {
    updateAvailability(&outbox) { $0.setLink(interface, isUp: isUp, at: now) }
    guard isUp else { return }
    if !isMaster { election.listen(at: now) }
    if publicState == .fault { addresses.forgetKernelRefusal() }
    // Addresses that could not be removed answer again: the kernel is asked now.
    if case .releasing(let operation, let next, .some) = phase {
      state.enter(.releasing(operation: operation, next: next, retryAt: now))
    }
  }

  /// Records the host's address faults. Returns whether this group's have changed.
  @discardableResult
  mutating func setFaults(_ all: [VirtualAddress: AddressFault], _ outbox: inout Outbox) -> Bool {
    guard addresses.availability.setFaults(all, of: settings, &outbox) else { return false }
    updateAvailability(&outbox) { _ in }
    return true
  }

  /// Records why this host cannot speak VRRP, or that it can again.
  mutating func setRouterFault(_ cause: String?, at now: Instant) {
    election.updateVRRP { $0.fault = cause }
    if !isMaster { election.listen(at: now) }
  }

  /// Finds what this host can serve of a group that is new, or may have other addresses.
  mutating func survey(_ host: HostFaults, _ outbox: inout Outbox) {
    updateAvailability(&outbox) { $0.setLinks(down: host.downLinks) }
    setFaults(host.addressFaults, &outbox)
    election.updateVRRP { [id] in $0.fault = host.routerFaults[id] }
  }

  /// Records which node serves the group's addresses under another name. Whether that has changed.
  mutating func setRivals(holder: String?, isContested: Bool) -> Bool {
    if isContested { state.updateMastership { $0.hasRival = true } }
    return addresses.setRivals(holder: holder, isContested: isContested)
  }

  // MARK: The peers

  /// Takes what another node says; whether that is news.
  ///
  /// - Parameters:
  ///   - said: When it was said, as if the fastest heartbeat were on its way for no time.
  ///   - masterSince: What it says of that, by this node's clock.
  ///   - answering: When this node said what the other had last heard of it by then.
  ///   - fingerprint: That of the other's configuration.
  mutating func hear(
    _ record: GroupRecord,
    from node: Int,
    said: Instant,
    masterSince: Instant?,
    answering: Instant,
    under fingerprint: UInt64?
  ) -> Bool {
    let isNews = peers[node].note(record, said: said, answering: answering, under: fingerprint)
    guard isNews || peers.request.takesAnyReport else { return false }
    let former = peers[node].record
    // It was master and has given way, or may have been out of hearing; neighbours may know its address.
    let isFirst = former == nil && record.state != .master
    let yieldsNow = record.hasYielded && former?.hasYielded != true
    // An address that it could not serve may have been on that host, put there by hand.
    let canServeMore = former.map { record.lacking < $0.lacking } ?? false
    if isFirst || yieldsNow || canServeMore { state.updateMastership { $0.hasRival = true } }
    if yieldsNow, case .native = election { repeatMasterHook() }
    peers[node].store(record, masterSince: masterSince)
    return true
  }

  /// Forgets what a peer said that is not alive any more.
  mutating func forget(_ node: Int, after death: PeerStatus.Death?) {
    let isSilent: Bool = if case .silence? = death { true } else { false }
    noteLostPromotion(of: node, isSilent: isSilent)
    peers[node].forget()
  }

  /// Forgets what a peer said in an earlier incarnation.
  mutating func peerRestarted(_ node: Int) {
    noteLostPromotion(of: node, isSilent: false)
    if peers[node].mayPromoteUnheard { repeatMasterHook() }
    peers[node].restart()
    // Its new incarnation is waited for from its beginning.
    state.updateBackup { $0.contest.restart() }
  }

  mutating func hear(_ news: ArbiterNews) {
    guard let term = voting.hear(news), !isMaster, term > 0, terms.isInReach(term) else { return }
    terms.hear(term - 1, ofMaster: false)
  }

  mutating func hear(_ answer: VIPAnswer, _ context: Context, _ outbox: inout Outbox) {
    guard case .native(var native) = election else { return }
    native.hear(answer, settings, peers, context, &outbox)
    election = .native(native)
  }

  mutating func forwardingChanged(operation: UInt64?, failure: String?, _ context: Context, _ outbox: inout Outbox) {
    delivery.forwardingChanged(operation: operation, failure: failure, drainRules(context), &operations, &outbox)
  }
}
