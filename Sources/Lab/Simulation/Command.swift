// What can be done to the world, and what can be expected of it. A scenario is a list of these, whether somebody wrote it
// or a seed drew it, and each has one line of text: `Command.init(parsing:)` reads what `description` writes.

/// One line of a scenario.
package enum Command: Hashable, Sendable {
  /// Lets time pass.
  case advance(Duration)
  /// Lets time pass in which nothing happens, without living through it; refused unless the world is steady.
  case skip(Duration)

  // Agents.
  /// Starts an agent, and gives its host power first if it has none.
  case start(Int)
  /// Kills an agent (SIGKILL).
  case crash(Int)
  /// Asks an agent to stop (SIGTERM). A second one ends its drains.
  case stop(Int)
  /// Stops an agent (SIGSTOP), for a time or until it is resumed.
  case pause(Int, Duration?)
  case resume(Int)
  /// Timers of an agent fire up to this late.
  case late(Int, Duration)
  /// Before each of its effects an agent may stall, in so many of a thousand cases, for up to so long.
  case stall(Int, perMille: Int, Duration)
  /// Does something to the world in the moment in which an agent carries out an effect for the next time.
  indirect case trap(Int, Side, EffectKind, Command)

  // Guardians.
  case crashGuardian(Int)
  case pauseGuardian(Int, Duration?)

  // Hosts.
  case powerOff(Int)
  /// The host sleeps: nothing on it runs or answers, and its clock goes on.
  case suspend(Int, Duration)
  /// The host stands still, and its clock with it, as a virtual machine that is paused or moved.
  case freeze(Int, Duration)
  /// The host's clock runs faster by so many millionths.
  case clock(Int, ppm: Int)
  case link(Int, interface: String, isUp: Bool)
  /// The host's own addresses are there and answer, or not yet: without them nobody hears it, and it hears nobody.
  case ownAddresses(Int, areThere: Bool)
  /// Whether the host lacks the MAC addresses of the others, and so takes their answers for those of foreign owners.
  case unknownMACs(Int, Bool)
  case kernel(Int, KernelFault)
  case drainFault(Int, DrainFault)
  /// One router, counted from 0, or all accept the host's BGP session, or close and refuse it.
  case session(Int, isUp: Bool, router: Int? = nil)
  /// Somebody deletes a group's first address behind the agent's back.
  case deleteAddress(Int, group: Int)
  /// What becomes of the hooks that are waited for, from now on.
  case hooks(Int, Hooks)
  /// A probe's result from now on: for all hosts, or only for the host `by`.
  case probe(Int, group: Int, name: String, Service, by: Int?)
  /// What the clients do to a host's service while it has the VIP.
  case load(Int, Load)
  /// From the first of these on, the host's service is a database server.
  case database(Int, group: Int, DatabaseStep)

  // The network.
  case cut([Int], [Int], path: Int?, bothWays: Bool)
  /// A cut of heartbeats alone, on all paths, as by a firewall: pings get through.
  case block([Int], [Int], bothWays: Bool)
  /// A fault of a host's switch port begins or ends.
  case port(Int, SwitchPort.Trouble, Bool)
  case heal
  /// Sets the weather, of all routes, of those from one host to another, or of one path's.
  case weather(from: Int?, to: Int?, path: Int?, Weather)

  /// Something happens to the arbiter outside of the cluster, or to the way there.
  case arbiter(ArbiterFault)

  /// A client opens a TCP connection that lasts so long.
  case connect(group: Int, Duration)

  // People.
  case handover(Int, group: Int, to: Int?)
  /// A handover with `--force`.
  case force(Int, group: Int, to: Int)
  case maintenance(Int, on: Bool, Duration?)
  /// Changes the configuration; one host reads it, or all do.
  case reload(Int?, Change)
  /// The host's software is replaced by a later version, or by this one again, which is what its agent sends by from now.
  case upgrade(Int, isNext: Bool)

  // An attacker on the wire, without the key.
  case attack(Attack, on: Int, count: Int)

  /// Begins a fault. The first one begins the history that `judge` looks back on.
  case inflict(Fault, on: Victim)
  /// Waits for the faults to end and the cluster to settle, and then judges the history by its properties. Unless it is
  /// strict (`judge promises`), only the promises for several faults must be kept, and lesser harms are noted.
  case judge(isStrict: Bool)
  /// After a calm, waits for the promises for several faults and for the failback. An outage since the mark, or a wait
  /// for the failback, that is longer than usual is noted as a lesser harm: `recover 1s 20s`.
  case recover(usualOutage: Duration, usualFailback: Duration)

  /// Ends everything that is wrong, and has every agent run.
  case calm
  /// The moment that later expectations look back to.
  case mark
  case expect(Expectation)
  /// Lets time pass until something is so, which must come about within a span.
  case await(Expectation, within: Duration)

  /// Before or after the effect.
  package enum Side: String, Hashable, Sendable, CaseIterable { case before, after }

  /// A kind of effect that a trap can wait for.
  package enum EffectKind: String, Hashable, Sendable, CaseIterable {
    case send, add, remove, announce, keep, answer, begin, renew, open, close, refresh, obituary
  }

  package enum KernelFault: Hashable, Sendable {
    /// The next operations of this kind are refused.
    case refusesToAdd(Int)
    case refusesToRemove(Int)
    /// The next renewals or openings of the gate are refused.
    case refusesGate(Int)
    /// The next operations are done, but the answer is that they failed.
    case losesAnswers(Int)
    /// The next renewals or openings of the gate are done, but the answer is that they failed.
    case losesGateAnswers(Int)
    /// Each operation takes up to this long.
    case slow(Duration)
    /// Each renewal or opening of the gate takes up to this long, in which the agent waits.
    case slowGate(Duration)
    /// No address is added or removed for this long, as while somebody holds the lock of the tables.
    case silent(Duration)
  }

  package enum DrainFault: String, Hashable, Sendable, CaseIterable {
    case none
    /// It cannot forward.
    case refuse
    /// Its sets of connections are full, once.
    case overflow
    /// Defects that the checks must find: it forwards nothing and does not say so, forwards without regard to the source, or
    /// answers ARP while it drains.
    case ignore, bounce, answer
  }

  package enum ArbiterFault: Hashable, Sendable {
    /// A host does not reach it.
    case cut(Int)
    /// All reach it, and it is quick.
    case heal
    /// Each request takes up to this long.
    case slow(Duration)
    /// What a host asks it takes this much longer to get there, and so does the answer back.
    case late(Int, Duration)
    /// It does nothing for this long, and then all that it was asked for.
    case silent(Duration)
    /// Another of its members leads, or it was started again.
    case restart
  }

  /// How a host's hooks are.
  package enum Hooks: Hashable, Sendable {
    /// Each takes up to this long, and has nothing against it.
    case quick(Duration)
    /// Each takes up to this long, and refuses.
    case refusing(Duration)
    /// No hook exits. `isTold` says whether the timeout is reported.
    case hanging(isTold: Bool)
    /// Each state hook restarts the services, which takes this long.
    case restarting(Duration)
    /// The same, but the hook returns at once, long before the services listen.
    case launching(Duration)

    /// How long a state hook keeps the services down.
    var restartTime: Duration {
      switch self {
      case .restarting(let span), .launching(let span): span
      case .quick, .refusing, .hanging: .zero
      }
    }
  }

  /// A full service goes on serving the clients that it has, and turns new ones away.
  package enum Load: String, Hashable, Sendable, CaseIterable {
    case normal
    /// It leaves them in the listen queue, as HAProxy does.
    case queueing
    /// It closes their connections unread, as nginx does.
    case shedding
  }

  /// How the local service is.
  package enum Service: String, Hashable, Sendable, CaseIterable {
    case well, ill
    /// Each probe finds something else.
    case erratic
    /// The service is unhealthy, but probes pass and fail in alternating streaks.
    case flapping
    /// It accepts connections and never answers.
    case hung
    /// It answers with an error, as a proxy does whose backend is down.
    case erring
  }

  /// A change of the configuration.
  package enum Change: Hashable, Sendable {
    /// The file gets another comment.
    case comment
    case priority(of: Int, Int)
    case interval(Duration)
    case preempt(Bool)
    case addresses(Int)
    case groups(Int)
    /// The groups have the plan's `drain`, or none.
    case drain(Bool)
    /// The groups have `mode: anycast`, or `mode: failover`.
    case anycast(Bool)
    case routers(Int)
    /// The groups get other names, or their first ones again.
    case names(areNew: Bool)
    /// An address of each group goes to the next one, or back.
    case moved(Bool)
    /// One host's file gets another `handover-only` list.
    case manual(of: Int, [Int])
    /// A master needs a majority, or nobody.
    case quorum(Bool)
    /// The others' files have the right name of a host, or a wrong one.
    case node(Int, isKnown: Bool)
  }

  package enum Attack: String, Hashable, Sendable, CaseIterable {
    /// Plays recorded datagrams again to whom they were sent.
    case replay
    /// Sends recorded datagrams back to their senders.
    case reflect
    /// Flips a bit of recorded datagrams.
    case tamper
    /// Sends what was signed with another key.
    case forge
    /// Sends noise.
    case noise
    /// Sends all of this at once, so that the socket's buffer is full for a while and what comes then may be lost.
    case flood
  }

  /// What must be so now.
  package enum Expectation: Hashable, Sendable {
    /// Exactly these hosts answer for a group.
    case answering(group: Int, [Int])
    /// Exactly these hosts drain a group.
    case draining(group: Int, [Int])
    /// The routers send a group's packets to exactly these hosts.
    case routed(group: Int, [Int])
    /// Since the mark, the routers led to no host that serves a group for at most this long at a stretch.
    case unreachable(group: Int, atMost: Duration)
    /// So many connections to a group have been reset.
    case resets(group: Int, Int)
    /// The host that answered for a group at the mark does so again, and nothing has ended its connections.
    case kept(group: Int)
    /// One host answers for each group, and if `best`, the one that should.
    case settled(best: Bool)
    /// Since the mark, nobody answered for a group for at most this long at a stretch.
    case outage(group: Int, atMost: Duration)
    /// The last hook that could have moved something to its host, `master` or `before-promote`, ran on this one.
    case hooked(group: Int, Int)
    /// No group has changed hands since the mark.
    case quiet
  }

  /// The one host that the command happens to; nil when it is about several or none.
  var host: Int? {
    switch self {
    case .start(let host), .crash(let host), .stop(let host), .pause(let host, _), .resume(let host),
      .late(let host, _),
      .stall(let host, _, _), .trap(let host, _, _, _), .crashGuardian(let host), .pauseGuardian(let host, _),
      .powerOff(let host), .suspend(let host, _), .freeze(let host, _), .clock(let host, _), .link(let host, _, _),
      .kernel(let host, _), .unknownMACs(let host, _), .drainFault(let host, _), .session(let host, _, _),
      .ownAddresses(let host, _), .deleteAddress(let host, _), .probe(let host, _, _, _, _), .hooks(let host, _),
      .handover(let host, _, _), .force(let host, _, _), .database(let host, _, _),
      .maintenance(let host, _, _), .port(let host, _, _), .load(let host, _),
      .upgrade(let host, _), .attack(_, let host, _):
      host
    case .reload(let host, _): host
    case .advance, .skip, .arbiter, .cut, .block, .heal, .weather, .connect, .calm, .mark, .expect, .await, .inflict,
      .judge, .recover:
      nil
    }
  }
}
