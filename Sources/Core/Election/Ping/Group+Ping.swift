// When a group pings its VIPs, and what it tells people of the result. `VIPPing` decides what the answers mean.

import Base

extension Group {
  /// Begins or ends the pings as the facts call for, and ends their waits.
  mutating func reviewPing(_ context: Context, _ outbox: inout Outbox) {
    guard context.pingsVIP || ping != nil else { return }
    guard needsPing(context) else {
      if ping?.isScout == true { dismissScout(&outbox) }
      ping = nil
      return
    }
    let former: VIPPing = ping ?? VIPPing(isScout: outbox.pings.enlist(id))
    var new: VIPPing = former
    if publicState != .initial, incumbent(context) == nil {
      new.noteVacancy(at: context.now, context.timing, outbox.pings)
    }
    let turn: Duration = new.isBlocked ? turnAmongSilent(besides: new.answerer, context) : .zero
    if let end = new.expire(at: context.now, turn: turn, context.timing, outbox.pings) { alarms.set(.ping, at: end) }
    if former.isScout, !new.isScout { dismissScout(&outbox) }
    if former.isConfirmed, !new.isBlocked {
      let silence: Duration = context.now - (former.echoedAt ?? context.now)
      outbox.journal(.vipUnanswered(group: settings.name, node: unheardMasterName(context), for: silence))
    }
    ping = new
  }

  /// Pings the VIPs if that is due.
  mutating func sendPing(_ context: Context, _ outbox: inout Outbox) {
    guard let due = ping?.schedule(at: context.now, context.timing, &outbox.pings),
      !wait(for: .ping, until: due, context)
    else { return }
    let servable: [VirtualAddress] = servable
    if let addresses = ping?.ask(about: servable, at: context.now), !addresses.isEmpty {
      outbox.effects.append(.pingVIPs(group: id, addresses, askedAt: context.now))
    }
    // This may have been the last question that a wait needed.
    if ping?.holdsBack == true { alarms.set(.ping, at: context.now + .milliseconds(1)) }
    if let next = ping?.schedule(at: context.now, context.timing, &outbox.pings) { alarms.set(.ping, at: next) }
  }

  /// Takes an answer to a ping.
  mutating func hear(_ answer: VIPAnswer, _ context: Context, _ outbox: inout Outbox) {
    guard let former = ping else { return }
    ping?.hear(answer, at: context.now, &outbox.pings)
    guard ping?.isConfirmed == true, !former.isConfirmed else { return }
    if former.isScout { dismissScout(&outbox) }
    outbox.journal(.heartbeatsBlocked(group: settings.name, node: unheardMasterName(context)))
  }

  /// The nodes of which one serves the VIPs unheard; none while nobody is known to.
  func unheardMasters(_ context: Context) -> [Int] {
    guard let ping, ping.isConfirmed else { return [] }
    return ping.answerer.flatMap { context.names.firstIndex(of: $0) }.map { [$0] } ?? silentNodes(context)
  }

  private func unheardMasterName(_ context: Context) -> String {
    unheardMasters(context).map { context.names[$0] }.joined(separator: " or ")
  }

  private func dismissScout(_ outbox: inout Outbox) { outbox.pings.dismiss { [id] in $0 == id } }

  private func needsPing(_ context: Context) -> Bool {
    guard context.pingsVIP, !isMaster, !context.isLeaving, handover?.phase != .release else { return false }
    guard settings.isPingable, settings.priorities[context.here] != nil else { return false }
    if let master = incumbent(context) { return context.suspects.contains(master) && ping?.vacantSince == nil }
    guard !silentNodes(context).isEmpty else { return false }
    // A master that has said that it lets go is believed. But whoever cannot follow it now may miss its unheard return.
    guard let former = past.master, candidacy != nil, ping?.vacantSince == nil else { return true }
    let status: PeerStatus = context.peers[former]
    return !status.isAlive && status.death != .farewell && status.death != .obituary
  }

  private func silentNodes(_ context: Context) -> [Int] {
    peers.indices.filter { $0 != context.here && settings.priorities[$0] != nil && !context.peers[$0].isAlive }
  }

  /// How long better nodes that are not heard either get to take over first, and to be found by a ping. Only their configured
  /// priorities are known.
  private func turnAmongSilent(besides master: String?, _ context: Context) -> Duration {
    let silent: [Int] = silentNodes(context)
    guard silent.count > 1 else { return .zero }
    let rank: (Int) -> Rank = {
      Rank(lacking: 0, priority: settings.priorities[$0] ?? 0, address: context.addresses[$0])
    }
    let better: Int = silent.count { context.names[$0] != master && rank($0) > rank(context.here) }
    return (context.timing.rankDelay + context.timing.interval + context.pacing + settings.hookPatience) * better
  }
}
