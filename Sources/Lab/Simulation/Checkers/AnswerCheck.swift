// I2: no two hosts answer ARP or neighbour discovery for an address, unless a partition separates hosts.
//
// A partition is inferred from lost datagrams, not from the scenario's commands. One host is *cut* from another when,
// over all paths together, everything that it sent since something last got through was lost, at least one datagram
// was, and that silence has lasted
//
// - as long as the earliest verdict takes by the other's clock, 1.75 intervals and 6 ms, or
// - 450 ms and at least five datagrams, nearly the half second that the heartbeats of a handover may take,
//
// or nothing can get through either way, and something was lost both ways, or was so until just now.
//
// So the loss of a host's last heartbeats just before it crashes or hangs is a cut until their lease ends, and a crash, a
// hang or a power-off without any loss never is: a host that sends nothing loses nothing. One lost heartbeat is none either:
// the question that follows half an interval later is answered. A cut excuses for as long as more is lost, and then for the
// time in which hosts that hear each other again must have sorted it out, a detection time and a few heartbeats.
//
// It excuses the two hosts that it separates, and those that they have handed the group to meanwhile: of three hosts,
// one may take a group because it is cut from the master, and hand it at once to the third, which hears both. So a
// host's claim has a *lineage*, itself and the hosts that have handed the group to it within the time to sort things
// out, and two hosts are excused if a host in the one's lineage is cut from a host in the other's. Nothing else is: a
// cut between two hosts says nothing about a third.
//
// Two successors that cross in a lossy network are excused among three hosts and more, see `isRace`.
//
// A flooded host hears one heartbeat in five, and an answer without the group's record may be all that gets through: two that
// answer already, since one of them stood still, take several times as long to sort it out.
//
// Besides: a host without a gate whose agent does not run, or whose kernel refused to remove an address, since the gate
// is what stops those; a kernel that came to a renewal late, and counts from then, when both agent and guardian are gone before
// they could tell it again; clock rates that differ by more than the lease reckons with, or have until just now; and the first
// lease after a suspended host wakes up: its kernel has not counted meanwhile, and its agent may not run at once. And hosts
// between which a configuration file makes strangers.

import Base
import Election
import Settings

/// Watches who answers.
final class AnswerCheck {
  private var last: [[Int]] = []
  /// The hosts that last answered for each group before an outage, and until when.
  private var former: [Int: (hosts: [Int], until: Int64)] = [:]
  private var gateLook: [Int64]
  /// The addresses that each kernel was asked in vain to remove.
  private var refused: [Set<VirtualAddress>]
  /// When each kernel last said that something has failed.
  private(set) var failedAt: [Int64]
  /// Why two hosts may answer for one address, as the transcript has it.
  private var notedExcuse: String?
  /// Since when each pair of hosts answers for one address.
  private var overlaps: [Set<Int>: Int64] = [:]
  /// When an overlap is looked at next, whatever happens until then.
  private var overlapLook: Int64 = .min
  private var promotedAt: [Int64]
  /// The host that handed each group to its successor, and when.
  private var givers: [GroupOnHost: (giver: Int, at: Int64)] = [:]
  /// How many times as long as others hosts may take to sort out who is master, where they lose heartbeats meanwhile.
  private static let patience: Int64 = 5
  private static let moment: Int64 = 50_000_000
  /// When each pair of hosts was last seen to be strangers to each other, by the file of one of them.
  private var strangersAt: [Set<Int>: Int64] = [:]
  /// When a cut was last found between two hosts that both answer.
  private var cutAt: [Set<Int>: Int64] = [:]
  /// When nothing could last get through between each pair of hosts, as far as that mattered.
  private var partedAt: [Set<Int>: Int64] = [:]
  /// When the clocks' rates last differed by more than the lease reckons with, before one was set.
  private var ratesDifferedAt: Int64 = .min / 2

  init(hosts: Int) {
    gateLook = Array(repeating: .min, count: hosts)
    refused = Array(repeating: [], count: hosts)
    promotedAt = Array(repeating: .min, count: hosts)
    failedAt = promotedAt
  }

  /// A clock is about to get another rate. What was measured by the present one still counts for a while.
  func willApply(_ command: Command, _ world: World) {
    switch command {
    case .clock, .calm: if spread(of: world) != nil { ratesDifferedAt = world.now }
    default: break
    }
  }

  // MARK: Looking

  /// A lease was begun or renewed: its end is looked at when it comes.
  func leaseChanged(on host: Int, _ world: World) {
    guard gateLook[host] <= world.now, let ends = world.hosts[host].kernel.gate.nextEnd(after: world.now) else {
      return
    }
    gateLook[host] = ends
    world.queue.schedule(.look, at: ends)
  }

  func kernelDid(_ operation: Kernel.Operation, _ failure: String?, _ host: Int, _ world: World) {
    if failure != nil { failedAt[host] = world.now }
    switch operation.kind {
    case .remove where failure != nil: refused[host].formUnion(operation.addresses)
    case .remove, .add: refused[host].subtract(operation.addresses)
    case .refresh, .drain: break
    }
  }

  /// Whether a kernel was asked in vain to remove an address, and not since.
  func hasRefused(_ address: VirtualAddress, _ host: Int) -> Bool { refused[host].contains(address) }

  func promoted(_ host: Int, _ group: Int, because reason: Reason, _ world: World) {
    promotedAt[host] = world.now
    givers[GroupOnHost(host: host, group: group)] =
      if case .handedOverBy(let node, _, _) = reason, let giver = Plan.names.firstIndex(of: node) {
        (giver, world.now)
      } else {
        nil
      }
  }

  func look(_ world: World) {
    for host in world.hosts.indices where gateLook[host] <= world.now {
      guard let ends = world.hosts[host].kernel.gate.nextEnd(after: world.now) else { continue }
      gateLook[host] = ends
      world.queue.schedule(.look, at: ends)
    }
    var found: [(address: VirtualAddress, group: Int, hosts: [Int])] = []
    var since: [Set<Int>: Int64] = [:]
    for group in 0..<world.plan.groups {
      var all: [Int] = []
      for address in world.addresses(of: group) {
        let answering = world.answering(address)
        if answering.count > 1, found.last?.group != group { found.append((address, group, answering)) }
        for (position, one) in answering.enumerated() {
          for other in answering[(position + 1)...] { since[[one, other]] = overlaps[[one, other]] ?? world.now }
        }
        for host in answering where !all.contains(host) { all.append(host) }
      }
      note(all.sorted(), of: group, world)
    }
    overlaps = since
    // One group's excuse is not another one's.
    guard let overlap = found.first(where: { excuse(for: $0.hosts, of: $0.group, world) == nil }) ?? found.first else {
      notedExcuse = nil
      return
    }
    judge(overlap.address, of: overlap.group, overlap.hosts, world)
  }

  private func note(_ answering: [Int], of group: Int, _ world: World) {
    while last.count <= group { last.append([]) }
    guard last[group] != answering else { return }
    if answering.isEmpty { former[group] = (last[group], world.now) }
    // Neighbours do not notice that a gate was closed for a moment.
    let isBack = former[group].map { $0.hosts == answering && world.now - $0.until < Self.moment } ?? false
    for host in answering where !last[group].contains(host) && !isBack { world.checks.nodes.begins(group, host, world) }
    if last[group].count > 1, answering.count == 1, world.plan.hasGate {
      world.checks.nodes.wins(group, answering[0], over: last[group].filter { $0 != answering[0] }, world)
    }
    last[group] = answering
    let names = answering.map { Plan.names[$0] }.joined(separator: " and ")
    let verb = answering.count > 1 ? "answer" : "answers"
    let text = "\(Plan.groupName(group)): \(answering.isEmpty ? "nobody" : names) \(verb)"
    world.transcript.note(text, at: "══", world.now)
    world.checks.promises.answering(answering, group, world)
    world.judge.operators.note(answering: answering, for: group)
  }

  private func judge(_ address: VirtualAddress, of group: Int, _ hosts: [Int], _ world: World) {
    let names = hosts.map { Plan.names[$0] }.joined(separator: " and ")
    guard let excuse = excuse(for: hosts, of: group, world) else {
      return world.violate("I2", "\(names) both answer for \(address), and nothing separates them")
    }
    if notedExcuse != excuse { world.transcript.note("(\(excuse))", at: "", world.now) }
    notedExcuse = excuse
    guard overlapLook <= world.now, !world.checks.anycast.isInPlay else { return }
    overlapLook = world.now + max(world.plan.interval / 16, .milliseconds(1)).nanoseconds
    world.queue.schedule(.look, at: overlapLook)
  }

  /// Nobody lives through a span of time.
  func postpone(by span: Int64) { gateLook = gateLook.map { $0 == .min ? .min : $0 + span } }

  // MARK: Excuses

  /// Why several hosts may answer for a group just now; nil when nothing allows it for some pair of them.
  func excuse(for answering: [Int], of group: Int, _ world: World) -> String? {
    if world.checks.anycast.isInPlay { return "anycast" }
    var excuse: String?
    for (position, one) in answering.enumerated() {
      for other in answering[(position + 1)...] {
        excuse = self.excuse(for: one, other, of: group, world)
        if excuse == nil { return nil }
      }
    }
    return excuse
  }

  private func excuse(for one: Int, _ other: Int, of group: Int, _ world: World) -> String? {
    // Under a quorum nothing that becomes of datagrams excuses anything.
    let needsMajority = isUnderQuorum(group, world)
    for a in needsMajority ? [] : lineage(of: one, group, world) {
      for b in lineage(of: other, group, world) where a != b {
        if let (from, to) = [(a, b), (b, a)].first(where: { isCut(from: $0, to: $1, world) }) {
          cutAt[[one, other]] = world.now
          return "\(Plan.names[from]) is cut from \(Plan.names[to])"
        }
        if areStrangers(a, b, world) { return "\(Plan.names[a]) and \(Plan.names[b]) are strangers by a file" }
      }
    }
    let since = overlaps[[one, other]] ?? world.now
    let patience = since + settling(world) * Self.patience
    if !needsMajority, since < world.now, world.now < patience, hasLost(one, other, world) {
      return "\(Plan.names[one]) and \(Plan.names[other]) have just lost what they said of it"
    }
    for index in [one, other] {
      let host = world.hosts[index]
      // What it took over by its slow clock is sorted out like everything else.
      let promise = world.timing.gateTime + Timing.kernelTick
      // Under a quorum it answers for as long as it was last allowed to, by the other nodes or by the arbiter.
      let permission = world.plan.arbiterLoss == nil ? promise : max(promise, world.plan.longestPromise)
      let isNew = since - host.wokeAt <= promise.nanoseconds && world.now < patience
      if needsMajority ? world.now <= host.wokeAt + permission.nanoseconds : isNew {
        return "\(Plan.names[index]) has just woken up"
      }
      // A master that stalls as a cut heals cannot yield, and answers until its lease ends.
      if let healed = cutAt[[one, other]], healed >= since,
        host.agent?.isStopped == true || world.now < host.lastUnattended + settling(world),
        world.now < healed + world.checks.wire.patience(in: healed...world.now, world).nanoseconds
      {
        return "\(Plan.names[index]) has stalled under a longer timeout"
      }
      if !needsMajority, world.now < min(host.floodEnds + settling(world), patience) {
        return "\(Plan.names[index]) is flooded"
      }
      if host.agent == nil, host.guardian == nil, host.kernel.gateDelay > Timing.gateDelay {
        return "\(Plan.names[index]) lost agent and guardian while its kernel was late with the lease"
      }
      guard !host.plan.hasGate else { continue }
      let settled = host.lastUnattended + settling(world)
      if host.agent == nil || host.agent?.isStopped == true || world.now < settled
        || refused[index].contains(where: host.kernel.has) || world.now <= host.kernel.silentUntil + settling(world)
      {
        return "\(Plan.names[index]) has no gate, and its agent did not run or its kernel refused"
      }
    }
    if !needsMajority, world.hosts.count > 2, isRace(one, other, world) {
      return "two successors crossed in a lossy network"
    }
    if let spread = spread(of: world) { return "clock rates differ by \(spread) ppm" }
    return world.now - ratesDifferedAt <= settling(world) ? "clock rates have differed by too much" : nil
  }

  /// Whether a group needs a majority, and every host that runs counts it so.
  private func isUnderQuorum(_ group: Int, _ world: World) -> Bool {
    world.plan.hasQuorum(group)
      && world.hosts.allSatisfy { host in
        guard let groups = host.agent?.node.groups else { return true }
        return host.plan.hasQuorum(group) && groups.indices.contains(group) && groups[group].needsMajority
      }
  }

  /// Whether the file of one of two hosts does not have the other, or did not until just now.
  func areStrangers(_ one: Int, _ other: Int, _ world: World) -> Bool {
    if world.hosts[one].plan.strangers.contains(other) || world.hosts[other].plan.strangers.contains(one) {
      strangersAt[[one, other]] = world.now
    }
    return strangersAt[[one, other]].map { world.now - $0 <= settling(world) } ?? false
  }

  /// Whether the clocks' rates differ by more than the lease reckons with, or ever have.
  func haveParted(_ world: World) -> Bool { spread(of: world) != nil || ratesDifferedAt > 0 }

  /// By how many millionths the clocks' rates differ, if that is more than the lease reckons with.
  private func spread(of world: World) -> Int? {
    let rates = world.hosts.map(\.clock.ppm)
    guard let least = rates.min(), let most = rates.max() else { return nil }
    return most - least > Int(Timing.drift * 1_000_000) ? most - least : nil
  }

  /// A host, and the hosts that have recently handed the group on to it.
  private func lineage(of host: Int, _ group: Int, _ world: World) -> [Int] {
    var line = [host]
    while let last = line.last, let claim = givers[GroupOnHost(host: last, group: group)], !line.contains(claim.giver),
      claim.at + settling(world) >= world.now
    {
      line.append(claim.giver)
    }
    return line
  }

  /// With three hosts or more, two that wait for the same master's death come to know of it at times that loss sets
  /// apart, by more than the ranks allow for; each may move before it has heard of the other's move. Without a quorum
  /// nothing can prevent that, and it ends with the first heartbeat that gets through. A pair has no such second successor.
  /// What must have been lost is a heartbeat to one of the two: without that, the ranks keep them apart (`Group+Backup.swift`).
  private func isRace(_ one: Int, _ other: Int, _ world: World) -> Bool {
    let recent = world.now - settling(world)
    let isLossy = world.hosts.indices.contains { from in
      [one, other].contains { to in
        let ledger = world.network.ledger(from: from, to: to)
        return from != to && ledger.totalLosses > 0 && ledger.lastLost > recent
      }
    }
    return isLossy && promotedAt[one] > recent && promotedAt[other] > recent
  }

  /// Whether a heartbeat between two hosts has just been lost, in either direction.
  private func hasLost(_ one: Int, _ other: Int, _ world: World) -> Bool {
    [(one, other), (other, one)].contains { from, to in
      let ledger = world.network.ledger(from: from, to: to)
      return ledger.totalLosses > 0 && world.now <= ledger.lastLost + settling(world)
    }
  }

  /// Whether one host's heartbeats do not get to another, or did not until just now.
  func isCut(from: Int, to: Int, _ world: World) -> Bool {
    world.now < world.network.ledger(from: from, to: to).settlesAt || isSilenced(from: from, to: to, world)
      || outlivesLostHeartbeat(from: from, to: to, world)
  }

  /// Whether a stopped or stalled host holds a lease that stalls had lengthened, from a heartbeat that the other never got.
  private func outlivesLostHeartbeat(from: Int, to: Int, _ world: World) -> Bool {
    let ledger = world.network.ledger(from: from, to: to)
    guard ledger.losses > 0, world.hosts[from].agent?.isRunning != true else { return false }
    let growth: Duration = world.checks.wire.patience(in: min(ledger.lastLost, world.now)...world.now, world)
    return growth > .zero && world.now <= ledger.lastLost + (world.timing.leaseRunsOut + growth).nanoseconds
  }

  /// Whether one host's heartbeats do not get to another.
  func isSilenced(from: Int, to: Int, _ world: World) -> Bool {
    let ledger = world.network.ledger(from: from, to: to)
    guard ledger.losses > 0, let delivered = ledger.lastDelivered else { return false }
    if world.network.isPartitioned(from, to), world.network.ledger(from: to, to: from).losses > 0 {
      partedAt[[from, to]] = world.now
      return true
    }
    if let partedAt = partedAt[[from, to]], world.now <= partedAt + settling(world) { return true }
    // A new incarnation is unknown to a peer until that peer has heard it.
    if let speaker = world.hosts[from].agent, let listener = world.hosts[to].agent,
      !listener.node.sessions.contains(where: { $0.bootID == speaker.node.bootID })
    {
      return true
    }
    // A host that has not heard of a new interval yet goes by the old one.
    let verdict = Timing(interval: world.intervals.lowerBound).leaseRunsOut
    let rate = 1 + Double(world.hosts[to].clock.fastest) / 1_000_000
    let isSilent = world.now - delivered >= verdict.scaled(by: 0.999 / rate).nanoseconds
    let isLong = ledger.losses >= 5 && world.now - ledger.firstLost >= 450_000_000
    return (isSilent || isLong) && world.now <= ledger.lastLost + settling(world)
  }

  /// How long hosts that hear each other again may take to sort out who is master: the one that is not heard yields
  /// after a detection time by its own clock, and a heartbeat that gets lost is repeated twice, 20 ms apart.
  func settling(_ world: World) -> Int64 {
    let kernel = world.hosts.map(\.kernel.delay.upperBound).max() ?? .zero
    let slowest = 1 + Double(world.hosts.map(\.clock.ppm).min() ?? 0) / 1_000_000
    let yielding = Timing(interval: world.intervals.upperBound).detectionTime().scaled(by: 1.001 / slowest)
    return (yielding + .milliseconds(50) + kernel * 4).nanoseconds
  }
}
