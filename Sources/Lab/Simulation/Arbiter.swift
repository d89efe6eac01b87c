// The arbiter's side of a history: a store that keeps its promises, and all that lies between it and the hosts. What it was asked for it may
// do late, when nobody waits for it any more, and what it did may never be heard of.

import Base
import Election
import Etcd

/// The store, as etcd is one.
struct Arbiter {
  private var entries: [String: StoreEntry] = [:]
  private var revision: Int64 = 1
  private var leases: [UInt64: (ends: Int64, span: Duration)] = [:]
  private var lastLease: UInt64 = 0

  /// How long it takes to do something, and to be heard of.
  var delay = Arbiter.usualDelay
  /// How much longer a host's requests take to get there, and its answers to get back.
  var lateness: [Int: Duration] = [:]
  /// The hosts that do not reach it.
  var cutFrom: Set<Int> = []
  /// When something was last wrong with it, or made good.
  var troubledAt: Int64 = .min / 2
  /// Until then it does nothing; what was asked of it waits.
  var silentUntil: Int64 = .min / 2

  static let usualDelay: ClosedRange<Duration> = .microseconds(200)...(.milliseconds(2))
  /// How long its side on a host waits for an answer.
  static let patience: Duration = .milliseconds(500)

  /// How long a host may take to have a lease again after a trouble: what it has asked meanwhile it must first give up.
  static let recovery: Duration = .seconds(3)

  /// Whether all reach it, and it answers soon.
  func isHealthy(at now: Int64) -> Bool {
    cutFrom.isEmpty && lateness.isEmpty && delay == Self.usualDelay && silentUntil <= now
  }

  /// Whether anybody has its vote for a group.
  func hasHolder(of group: String) -> Bool { entries.keys.contains { $0.hasSuffix("/\(group)/master") } }

  /// Another of its members leads now, or it was started again: every lease begins anew.
  mutating func restart(at now: Int64) {
    for (id, lease) in leases where lease.ends > now { leases[id]?.ends = now + lease.span.nanoseconds }
  }

  /// Does what it is asked for.
  mutating func answer(_ request: StoreRequest, at now: Int64) -> StoreAnswer {
    forget(at: now)
    switch request {
    case .begin(let span):
      lastLease += 1
      leases[lastLease] = (now + span.nanoseconds, span)
      return .lease(lastLease, for: span)
    case .renew(let id):
      guard let lease = leases[id] else { return .lease(id, for: .zero) }
      leases[id]?.ends = now + lease.span.nanoseconds
      return .lease(id, for: lease.span)
    case .read(let prefix, _): return .entries(entries.values.filter { $0.key.hasPrefix(prefix) })
    case .change(let change): return self.change(change)
    }
  }

  private mutating func change(_ change: StoreChange) -> StoreAnswer {
    guard change.expected.allSatisfy({ (entries[$0]?.revision ?? 0) == $1 }) else {
      return .outdated(change.expected.keys.compactMap { entries[$0] })
    }
    // As etcd refuses what goes with a lease that is over.
    guard change.written.allSatisfy({ $0.lease.map { leases[$0] != nil } ?? true }) else { return .failed }
    revision += 1
    for new in change.written {
      entries[new.key] = StoreEntry(key: new.key, text: new.text, revision: revision, lease: new.lease ?? 0)
    }
    for key in change.removed { entries[key] = nil }
    return .changed(revision: revision)
  }

  /// Removes what went with leases that are over.
  private mutating func forget(at now: Int64) {
    for (id, lease) in leases where lease.ends <= now {
      leases[id] = nil
      entries = entries.filter { $0.value.lease != id }
    }
  }
}

/// What happens between a host and the arbiter.
enum ArbiterEvent {
  case hears(Claimant.Order, askedAt: Int64)
  /// The time of asking is nil for a renewal or a failure, which say nothing of the latency.
  case answers(UInt64, StoreAnswer, askedAt: Int64?)
  case timer(Int)
}

extension Plan {
  /// The lifetime that hosts ask for their leases. They renew them after a quarter of it.
  var arbiterLease: Duration { .seconds(isHeartbeatDefault && hasTimeout ? 4 : 2) }
  /// How long a vote may outlive its holder: the lease, as it stood, and until the others look again.
  var longestPromise: Duration { arbiterLease + .milliseconds(100) }
}

extension World {
  /// As whom a new agent claims votes. The daemon replaces its client when a reload adds the arbiter. This one lasts, so
  /// it takes its keys from the file that has the arbiter.
  func identity(of node: Node, on host: Int) -> Claimant.Identity {
    var arbitrated: Plan = plan
    if plan.arbiterLoss != nil { arbitrated.hasQuorum = true }
    return ((try? settings(of: host, arbitrated)) ?? node.settings)
      .claimant(incarnation: node.bootID, after: hosts[host].lastBootID, span: plan.arbiterLease)
  }

  /// Lets a host's side of the arbiter go on.
  func pursueClaims(_ host: Int) {
    guard let agent = hosts[host].agent, plan.arbiterLoss != nil else { return }
    let (orders, news) = agent.claimant.advance(to: hosts[host].clock.time(at: now))
    if !news.isEmpty {
      schedule(.input(.arbiter(news), host: host, incarnation: agent.incarnation), in: .microseconds(50))
    }
    for order in orders {
      if !arbiter.cutFrom.contains(host) {
        let event = Happening.arbiter(.hears(order, askedAt: now), host: host, incarnation: agent.incarnation)
        schedule(event, in: hosts[host].luck.span(arbiter.delay) / 2 + arbiter.lateness[host, default: .zero])
      }
      let end = Happening.arbiter(
        .answers(order.number, .failed, askedAt: nil),
        host: host,
        incarnation: agent.incarnation
      )
      schedule(end, in: Arbiter.patience)
    }
    guard let deadline = agent.claimant.nextDeadline else { return }
    agent.claimTimer += 1
    let timer = Happening.arbiter(.timer(agent.claimTimer), host: host, incarnation: agent.incarnation)
    // A clock that is a little slow is not there yet.
    queue.schedule(timer, at: max(hosts[host].clock.moment(of: deadline), now) + 10_000)
  }

  func arbiterHappens(_ event: ArbiterEvent, _ host: Int, _ incarnation: Int) {
    switch event {
    case .hears(let order, let askedAt):
      guard now >= arbiter.silentUntil else {
        return queue.schedule(.arbiter(event, host: host, incarnation: incarnation), at: arbiter.silentUntil)
      }
      // What was sent is done, whatever has become of the host.
      let answer = arbiter.answer(order.request, at: now)
      guard !arbiter.cutFrom.contains(host) else { return }
      let start: Int64? = if case .renew = order.request { nil } else { askedAt }
      let news = Happening.arbiter(.answers(order.number, answer, askedAt: start), host: host, incarnation: incarnation)
      schedule(news, in: hosts[host].luck.span(arbiter.delay) / 2 + arbiter.lateness[host, default: .zero])
    case .answers, .timer:
      guard let agent = hosts[host].agent, agent.incarnation == incarnation else { return }
      guard !hosts[host].isAsleep, !(agent.isStopped && hosts[host].guardian?.isStopped == true) else {
        return schedule(.arbiter(event, host: host, incarnation: incarnation), in: .milliseconds(10))
      }
      if case .answers(let number, let answer, let askedAt) = event {
        if let askedAt {
          let news: ArbiterNews = .latency(.nanoseconds(now - askedAt))
          schedule(.input(.arbiter([news]), host: host, incarnation: incarnation), in: .microseconds(50))
        }
        agent.claimant.take(answer, to: number, at: hosts[host].clock.time(at: now))
      } else if case .timer(let number) = event, number != agent.claimTimer {
        return
      }
      pursueClaims(host)
    }
  }

  /// Does something to the arbiter, or to the way there.
  func apply(_ fault: Command.ArbiterFault) {
    arbiter.troubledAt = max(now, arbiter.silentUntil)
    switch fault {
    case .cut(let host): arbiter.cutFrom.insert(host)
    case .heal: (arbiter.cutFrom, arbiter.lateness, arbiter.delay) = ([], [:], Arbiter.usualDelay)
    case .slow(let span): arbiter.delay = .microseconds(200)...max(span, .microseconds(200))
    case .late(let host, let span): arbiter.lateness[host] = span
    case .silent(let span):
      arbiter.silentUntil = max(arbiter.silentUntil, now + span.nanoseconds)
      arbiter.troubledAt = arbiter.silentUntil
    case .restart: arbiter.restart(at: now)
    }
  }
}
