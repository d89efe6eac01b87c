// The speaker: a process without key or capabilities that holds the BGP sessions. Routers' messages are read here and
// nowhere else. It is not the prober, because that is replaced whenever a probe hangs. Docs/Design/BGP.md explains the
// whole.

import BGP
import Base
import CLinux
import Glibc
import System

/// A speaker at work: one thread around poll(2).
package final class SpeakerProcess {
  /// What `ps -e` and `top` show.
  package static let name: String = "baton-speaker"

  private let agent: MessageStream
  private let lease: LeaseTimer
  private var links: [RouterLink] = []
  private var resets = BGPResetQueue()
  private var addresses = BGPHostAddresses()
  private var routes: [BGPRoute] = []
  /// Whether the lease lived when it was last looked at. Only then are routes announced and sessions begun.
  private var isLeased: Bool = false
  /// Whether the lease has expired since the last `resume`. The timer is renewed before the agent's withdrawals arrive,
  /// so a new lease alone would bring back the routes of groups that the node has lost.
  private var hasLapsed: Bool = false
  /// When the lease expired, for as long as sessions outlast it.
  private var expiredAt: Instant?
  private var reported: [BGPSessionStatus] = []
  private var reportAt: Instant = BootClock.now

  /// How often to poll for a new lease, since a renewal causes no wake-up.
  private static let leaseCheck: Duration = .milliseconds(50)
  /// How long sessions outlast the lease. Routers refuse a neighbour for a while after a close, prolonging a stall.
  private static let linger: Duration = .seconds(5)
  /// How long the kernel has to send the withdrawals. Many of them take a few round trips.
  private static let sendingTime: Duration = .milliseconds(100)
  private static let expiry: String = "the lease of Baton's agent has expired"

  package init(agent: MessageStream, lease: LeaseTimer) { (self.agent, self.lease) = (agent, lease) }

  /// Is the speaker until the agent is gone. The process has given up its rights before.
  package static func run(stream: Int32, timer: Int32) {
    set_thread_name(name)
    // Only the helper that started a speaker can kill it, and the speaker outlives that helper. A false alarm costs
    // nothing, since the sessions end anyway after so long without a lease.
    let watchdog: Int32 = make_kill_timer()
    SpeakerProcess(agent: MessageStream(owning: stream), lease: LeaseTimer(owning: timer)).run {
      set_kill_timer(watchdog, linger.components.seconds)
    }
  }

  /// Returns when the agent has said so, or is gone.
  package func run(eachRound: () -> Void = {}) {
    while true {
      eachRound()
      var polls: [pollfd] = [
        agent.interest, pollfd(fd: isLeased ? lease.descriptor : -1, events: Int16(POLLIN), revents: 0),
      ]
      polls += links.map(\.interest)
      let latest: Instant = isLeased ? reportAt : min(reportAt, BootClock.now + Self.leaseCheck)
      polls.wait(until: links.compactMap(\.session.deadline).reduce(latest, min))
      // Before anything that could replace a socket.
      for (link, poll) in zip(links, polls.dropFirst(2)) where poll.revents != 0 { link.advance() }
      if polls[0].revents != 0, let shutdownMessage = obey() { return tellAll(.stop(shutdownMessage)) }
      followLease()
      for link in links where link.session.deadline.map({ $0 <= BootClock.now }) ?? false { link.handle(.timer) }
      if isLeased, let peer = resets.takeNext(of: links.map(\.status), at: BootClock.now) {
        link(to: peer)?.reset()
      }
      report()
    }
  }

  private var leasedRoutes: [BGPRoute] { isLeased ? routes : [] }

  private func tellAll(_ input: BGPSession.Input) {
    for link in links { link.handle(input) }
  }

  private func followLease() {
    if !hasLapsed, lease.hasRunOut == isLeased {
      isLeased.toggle()
      hasLapsed = !isLeased
      expiredAt = isLeased ? nil : BootClock.now
      tellAll(.announce(leasedRoutes))
      if isLeased { tellAll(.start) }
    }
    guard let age: Duration = expiredAt.map({ BootClock.now - $0 }) else { return }
    let isOver: Bool = age >= Self.linger
    // A withdrawal that waits for the router to read would let the routes outlive the lease.
    for link in links where isOver || !link.isUpToDate || age >= Self.sendingTime && link.isBlocked {
      link.handle(.stop(Self.expiry))
    }
    if isOver { expiredAt = nil }
  }

  /// Does what the agent has said. Returns the text for the routers if that is to end.
  private func obey() -> String? {
    guard let messages = agent.receive() else { return "Baton's agent has ended" }
    var hasNewRoutes: Bool = false
    for message in messages {
      switch SpeakerOrder(message) {
      case .configure(let plan): configure(plan)
      case .addresses(let new):
        addresses.update(new)
        shareAddresses()
      case .routes(let new): (routes, hasNewRoutes) = (new, true)
      case .resume: hasLapsed = false
      case .stop(let text): return text
      case nil: return "Baton's agent and speaker are of different releases"
      }
    }
    if hasNewRoutes { tellAll(.announce(leasedRoutes)) }
    return nil
  }

  private func link(to peer: String) -> RouterLink? { links.first { $0.session.peer.id == peer } }

  private func shareAddresses() {
    addresses.noteNextHops(of: links.map(\.session.peer))
    for link in links { link.take(addresses) }
  }

  private func configure(_ plan: SpeakerPlan) {
    for link in links {
      if let peer = plan.settings.peers.first(where: { $0.id == link.session.peer.id }) {
        link.configure(peer, plan)
      } else {
        link.handle(.stop("the peer was removed"))
      }
    }
    links = plan.settings.peers.map { link(to: $0.id) ?? begin($0, plan) }
    shareAddresses()
  }

  private func begin(_ peer: BGPPeer, _ plan: SpeakerPlan) -> RouterLink {
    let link = RouterLink(peer, plan, addresses)
    if !links.isEmpty { link.renewedAfter = 0 }
    link.handle(.announce(leasedRoutes))
    if isLeased { link.handle(.start) }
    return link
  }

  private func report() {
    let (sessions, now): ([BGPSessionStatus], Instant) = (links.map(\.status), BootClock.now)
    // Nothing is piled up for an agent that does not read.
    if agent.isFlushed, sessions != reported || now >= reportAt {
      agent.queue((sessions == reported ? SpeakerReport.alive : .sessions(sessions)).bytes)
      reported = sessions
    }
    if now >= reportAt { reportAt = now + SpeakerReport.interval }
    agent.flush()
  }
}
