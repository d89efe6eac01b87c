// The facts that a group concludes from, and how they come in: links, faults of the host, and what the other nodes say.
// Nothing is concluded here.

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
    // Addresses that could not be removed answer again: the kernel is asked now.
    if case .releasing(let operation, let next, .some) = phase {
      state.enter(.releasing(operation: operation, next: next, retryAt: pass.now))
    }
  }

  /// Records the host's address faults.
  @discardableResult
  mutating func setFaults(_ all: [VirtualAddress: AddressFault], _ pass: inout Pass) -> RuleResult {
    guard addresses.availability.setFaults(all, of: settings, &pass) == .changed else { return .settled }
    updateAvailability(&pass) { _ in }
    return .changed
  }

  /// Records why this host cannot speak VRRP, or that it can again.
  mutating func setRouterFault(_ cause: String?, at now: Instant) {
    election.updateVRRP { $0.fault = cause }
    if !isMaster { election.listen(at: now) }
  }

  /// Finds what this host can serve of a group that is new, or may have other addresses.
  mutating func survey(_ host: HostFaults, _ pass: inout Pass) {
    updateAvailability(&pass) { $0.setLinks(down: host.downLinks) }
    setFaults(host.addressFaults, &pass)
    election.updateVRRP { [id] in $0.fault = host.routerFaults[id] }
  }

  /// Records which node serves the group's addresses under another name.
  mutating func setRivals(holder: String?, isContested: Bool) -> RuleResult {
    if isContested { state.updateMastership { $0.hasRival = true } }
    return addresses.setRivals(holder: holder, isContested: isContested)
  }

  // MARK: The peers

  /// Stores another node's report.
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
  ) -> RuleResult {
    let isNews = peers[node].note(record, said: said, answering: answering, under: fingerprint)
    guard isNews || peers.request.takesAnyReport else { return .settled }
    let former = peers[node].record
    // It was master and has given way, or may have been out of hearing; neighbours may know its address.
    let isFirst = former == nil && record.state != .master
    let yieldsNow = record.hasYielded && former?.hasYielded != true
    // An address that it could not serve may have been on that host, put there by hand.
    let canServeMore = former.map { record.lacking < $0.lacking } ?? false
    if isFirst || yieldsNow || canServeMore { state.updateMastership { $0.hasRival = true } }
    if yieldsNow, case .native = election { repeatMasterHook() }
    peers[node].store(record, masterSince: masterSince)
    return .changed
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

  mutating func hear(_ answer: VIPAnswer, _ pass: inout Pass) {
    guard case .native(var native) = election else { return }
    native.hear(answer, settings, peers, &pass)
    election = .native(native)
  }

  mutating func forwardingChanged(operation: UInt64?, failure: String?, _ pass: inout Pass) {
    delivery.forwardingChanged(operation: operation, failure: failure, drainRules(pass.context), &pass)
  }
}
