// The facts that a group concludes from, and how they come in: probes, links, and what the other nodes say. Nothing is
// concluded here.

import Base
import Health

extension Group {
  /// Takes the result of a probe of the service here, or on another node; whether anything can be concluded from it.
  mutating func record(
    _ result: ProbeResult,
    ofProbe name: String,
    on node: String?,
    at now: Instant,
    _ outbox: inout Outbox
  ) -> Bool {
    guard let index = health.index(of: name) else { return false }
    let now = Duration.nanoseconds(now.nanoseconds)
    let isConfirmed = health.isConfirmed(by: result, at: index, of: node)
    let gain = health.probes[index].gain
    let change = health.record(result, at: index, of: node, now: now)
    // Nearly all results: a thousand probes make a thousand of them in a second.
    guard !isConfirmed else { return false }
    let probe = health.probes[index]
    if change != nil || probe.gain != gain { outbox.isDirty = true }
    if let change {
      outbox.journal(
        .probeChanged(
          group: settings.name,
          probe: name,
          of: node,
          isPassing: change.to == .passing,
          detail: "\(change.result.outcome)"
        )
      )
    }
    // That a probe which fails adds nothing is said by its failure.
    if probe.gain != gain, probe.state == .passing {
      outbox.journal(.probeWeighs(group: settings.name, probe: name, weight: probe.gain))
    }
    return true
  }

  /// Takes a change of an interface's carrier.
  mutating func setLink(_ interface: String, isUp: Bool, at now: Instant, _ outbox: inout Outbox) {
    cover(&outbox) { $0.setLink(interface, isUp: isUp, at: now) }
    // What could not be heard until now is no evidence.
    if isUp, !isMaster { router?.listen(at: now) }
    if isUp { forgetKernelRefusal() }
    // Addresses that could not be removed answer again: the kernel is asked now.
    if isUp, case .releasing(let operation, let next, .some) = phase {
      enter(.releasing(operation: operation, next: next, retryAt: now))
    }
  }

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
    guard isNews || inquiry.takesAnyReport else { return false }
    let former = peers[node].record
    // It was master and has given way, or may have been out of hearing; neighbours may know its address.
    let isFirst = former == nil && record.state != .master
    let yieldsNow = record.hasYielded && former?.hasYielded != true
    // An address that it could not serve may have been on that host, put there by hand.
    let canServeMore = former.map { record.lacking < $0.lacking } ?? false
    if isFirst || yieldsNow || canServeMore { updateMastership { $0.hasRival = true } }
    if yieldsNow, router == nil { repeatMasterHook() }
    peers[node].mayPromoteUnheard = false
    // Reckoned once, so that it stays the same whatever the heartbeats' delays are.
    if record.masterSince != former?.masterSince { peers[node].masterSince = masterSince ?? peers[node].masterSince }
    // What it refused for is over.
    if record.isEligible, former?.isEligible == false { peers[node].refusedUntil = nil }
    peers[node].record = record
    if record.state == .master { peers[node].hasRestarted = false }
    return true
  }

  /// Refuses the term of a record, and notes that once for each incarnation of the node that said it. The last term that it
  /// said stands, and the rest of the record counts.
  mutating func refuseTerm(of record: inout GroupRecord, from node: Int, named name: String, _ outbox: inout Outbox) {
    if !peers[node].hasRefusedTerm {
      outbox.journal(.termRefused(group: settings.name, node: name, term: record.term))
    }
    peers[node].hasRefusedTerm = true
    record.term = peers[node].record?.term ?? 0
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
    peers[node].mayPromoteUnheard = false
    peers[node].forget()
    peers[node].spokenUnder = nil
    peers[node].hasRestarted = true
    peers[node].hasRefusedTerm = false
    // Its new incarnation is waited for from its beginning.
    updateBackup { $0.contest.restart() }
  }
}
