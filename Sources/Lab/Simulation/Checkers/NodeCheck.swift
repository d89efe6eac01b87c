// What holds for every node at every moment, whatever happens to it, but for terms (`TermCheck`): a timer that has fired leaves
// its next deadline in the future and nothing undone, nobody announces what is not there, nobody is promoted whose question
// before that is open or goes on after its lease, and neither the effects of one input nor the node itself grow without
// bound.

import Base
import Election
import Settings

/// Watches each node after each input.
final class NodeCheck {
  private var announcedAt: [[WireID: Int64]]
  private var announcedTerms: [[WireID: UInt64]]
  /// The question before a promotion that each agent has asked last and that was not answered in its favour.
  private var openQuestions: [[WireID: UInt64]]
  /// The hooks that each agent has asked for, and has neither heard of nor dismissed.
  private var asked: [[WireID: Set<UInt64>]]
  /// The host on which `master` or `before-promote` ended last, or `before-promote` began.
  private(set) var lastHooked: [WireID: Int] = [:]
  /// The longest round trip that each agent has assumed since its start.
  private var longestRoundTrips: [Duration]
  private var inputs = 0

  init(hosts: Int) {
    announcedAt = Array(repeating: [:], count: hosts)
    announcedTerms = Array(repeating: [:], count: hosts)
    openQuestions = Array(repeating: [:], count: hosts)
    asked = Array(repeating: [:], count: hosts)
    longestRoundTrips = Array(repeating: .zero, count: hosts)
  }

  /// Looks at a node that has just handled an input.
  func look(at host: Int, after input: Input, _ effects: [Effect], _ world: World) {
    guard let agent = world.hosts[host].agent else { return }
    let node = agent.node
    inputs += 1
    let plan = world.plan
    // A round to every peer over every path, answered, repeated three times for a shutdown notice, what each group may
    // do, and what the lease asks for.
    let bound = plan.nodes * plan.paths * (8 + plan.groups) + 16 * (plan.groups + 1) + 4
    if effects.count > bound {
      world.violate("Effects", "\(Plan.names[host]) wants \(effects.count) things done at once")
    }
    switch input {
    case .start:
      (openQuestions[host], asked[host], longestRoundTrips[host]) = ([:], [:], .zero)
      world.checks.terms.begins(node, host, world)
      world.checks.wire.begins(host)
      world.checks.reasons.begins(host)
    case .heartbeat(let heartbeat):
      world.checks.terms.hears(heartbeat, node, host)
      world.checks.wire.heard(heartbeat, node, host, world)
      longestRoundTrips[host] = max(longestRoundTrips[host], node.worstRoundTrip)
    case .hookEnded(let group): lastHooked[Plan.id(of: group)] = host
    case .hookFinished(let group, let operation, let refusal):
      asked[host][group]?.remove(operation)
      if refusal == nil, openQuestions[host][group] == operation { openQuestions[host][group] = nil }
    default: break
    }
    for effect in effects {
      switch effect {
      case .announce(_, let addresses, _): announces(addresses, host, world)
      case .runHook(let group, let operation, let hook, _):
        asked[host][group, default: []].insert(operation)
        if hook == .beforePromote { (openQuestions[host][group], lastHooked[Plan.id(of: group)]) = (operation, host) }
      case .cancelHook(let group, let operation): asked[host][group]?.remove(operation)
      case .journal(let event):
        world.checks.events.judge(event, of: host, world)
        if case .group(let group, .transition(_, to: .master, let term, let reason)) = event {
          world.checks.terms.takes(group, term, reason, host, world)
          if openQuestions[host][WireID(name: group)] != nil {
            world.violate("Hooks", "\(Plan.names[host]) takes \(group), and what it has asked before is not answered")
          }
        }
      default: break
      }
    }
    if asked[host].values.contains(where: { $0.count > 1 }) {
      world.violate("Hooks", "\(Plan.names[host]) asks a hook, and lets one go on that nobody waits for")
    }
    if plan.hasQuorum, !node.isTallyRight { world.violate("Tally", "\(Plan.names[host]) has miscounted its votes") }
    // The node's time can be nanoseconds ahead of the host's clock, and must not run backwards.
    let time: Instant = agent.lastTime
    // A node that has left evaluates nothing more: its last effects release its groups.
    if let ends = agent.leaseEnds, time >= ends, !node.hasLeft, node.groups.contains(where: \.isHolding) {
      world.violate("Lease", "\(Plan.names[host]) finds its lease over and goes on holding a group")
    }
    if case .timer = input { look(afterTimerOf: agent, at: time, host, world) }
  }

  /// A timer leaves nothing undone.
  private func look(afterTimerOf agent: Agent, at time: Instant, _ host: Int, _ world: World) {
    let node = agent.node
    if let deadline = node.nextDeadline, deadline <= time {
      world.violate("Timer", "\(Plan.names[host]): a timer fired, and its next deadline has passed already")
    }
    // Now and then the same again: it must do nothing.
    guard inputs % 32 == 0 else { return }
    var (twin, dice) = (node, world.hosts[host].nodeDice)
    let more = twin.handle(.timer, at: time, using: &dice)
    if !more.isEmpty { world.violate("Timer", "\(Plan.names[host]): a timer that fired twice did something: \(more)") }
    // Nor may a group find something to do when it looks without a cause: nothing had woken it for that. All look when the node is
    // told its reach once more.
    guard agent.inbox.isEmpty else { return }
    _ = twin.handle(.reach(agent.isReachable, through: agent.ownInterfaces), at: time, using: &dice)
    for (group, woken) in zip(node.groups, twin.groups)
    where group.publicState != woken.publicState || group.handover?.phase != woken.handover?.phase {
      // It may still wait for round trips that have since become shorter. A backup's turn has two for each rank.
      let surplus: Duration = (longestRoundTrips[host] - node.worstRoundTrip) * 2 * world.plan.nodes
      if let alarm = group.alarms.next, alarm.at - time <= max(.seconds(1), alarm.alarm == .rankDelay ? surplus : .zero)
      {
        continue
      }
      let wait: String = group.alarms.next.map { " before \($0.alarm), in \(($0.at - time).readable)" } ?? ""
      world.violate(
        "Oversight",
        "\(Plan.names[host]): \(group.settings.name) has something to do, and nothing wakes it\(wait)"
      )
    }
  }

  /// A host has begun to answer for a group: soon it must have said so to the neighbours, and again some seconds later.
  func begins(_ group: Int, _ host: Int, _ world: World) {
    // A link that comes back or a group that is looked at from now on: that is no agent's doing.
    if world.checks.promises.isDisturbed(within: .nanoseconds(1), world) { return }
    let first: Duration = .milliseconds(10) + timeToAsk(group, host, world)
    for (delay, span) in [(first, first), (.seconds(6), .seconds(4))] {
      let promise = Promise.announcement(host: host, group: group, since: world.now, within: span)
      world.schedule(.due(promise), in: delay)
    }
  }

  /// Without ride-through, a master that misses a peer asks for it before every announcement but its first.
  private func timeToAsk(_ group: Int, _ host: Int, _ world: World) -> Duration {
    let id = WireID(name: Plan.groupName(group))
    guard let node = world.hosts[host].agent?.node, let index = node.index(of: id),
      node.settings.groups[index].rideThrough == .zero, node.sessions.contains(where: { !$0.isAlive }),
      let term = announcedTerms[host][id], term == world.hosts[host].terms[id]
    else { return .zero }
    return Timing.echo + longestRoundTrips[host] * 3
  }

  /// After a split brain the winner must announce the VIPs again, in a pending round or a new one. A winner that hardly
  /// hears its rivals cannot know of them, and is excused.
  func wins(_ group: Int, _ host: Int, over others: [Int], _ world: World) {
    guard let node = world.hosts[host].agent?.node, others.allSatisfy({ node.isTwoWay(with: $0) }),
      world.hosts[host].floodEnds < world.now
    else { return }
    // A stand-in that drains serves TCP until its kernel has answered, or its offer of 1.5 s has expired.
    let isHeldUp: Bool = world.draining(group: group).contains {
      others.contains($0) && world.hosts[$0].kernel.silentUntil > world.now
    }
    let span: Duration = world.timing.interval + .milliseconds(isHeldUp ? 1750 : 250)
    let promise = Promise.announcement(host: host, group: group, since: world.now, within: span)
    world.schedule(.due(promise), in: span)
  }

  /// A host has announced a group. The newest file may have its addresses in others.
  func announced(_ group: WireID, _ addresses: [VirtualAddress], _ host: Int, _ world: World) {
    announcedAt[host][Plan.id(of: group)] = world.now
    announcedTerms[host][Plan.id(of: group)] = world.hosts[host].terms[group]
    for other in 0..<world.plan.groups where world.addresses(of: other).contains(where: addresses.contains) {
      announcedAt[host][WireID(name: Plan.groupName(other))] = world.now
    }
  }

  /// Whether a host has announced a group at that time or later.
  func hasAnnounced(_ group: Int, _ host: Int, since: Int64) -> Bool {
    announcedAt[host][WireID(name: Plan.groupName(group))].map { $0 >= since } ?? false
  }

  /// The host that has announced a group last: the neighbours believe that one.
  func lastAnnouncer(of group: Int) -> Int? {
    let id = WireID(name: Plan.groupName(group))
    let moments = announcedAt.enumerated().compactMap { host, moments in moments[id].map { (host: host, at: $0) } }
    return moments.max { $0.at < $1.at }?.host
  }

  /// A node has addresses announced: they must be here.
  private func announces(_ addresses: [VirtualAddress], _ host: Int, _ world: World) {
    let state = world.hosts[host]
    for address in addresses where !state.kernel.has(address) {
      // Somebody may have just deleted it, or the guardian, while the agent was away; or the kernel refuses it, or is silent.
      if world.checks.promises.isDisturbed(within: .seconds(6), world) || state.stall.perMille > 0
        || world.now - state.lastUnattended < 10_000_000
        || world.checks.answers.failedAt[host] > world.now - 6_000_000_000
        || state.kernel.silentUntil > world.now - 6_000_000_000
      {
        continue
      }
      world.violate("Announcements", "\(Plan.names[host]) announces \(address), which it does not have")
    }
  }

  /// How many values a node is made of, however deep: what must not grow with time.
  static func size(of node: Node) -> Int { count(Mirror(reflecting: node)) }

  private static func count(_ mirror: Mirror) -> Int {
    mirror.children.reduce(1) { sum, child in sum + count(Mirror(reflecting: child.value)) }
  }
}
