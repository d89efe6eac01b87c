// Routes control socket requests to the services that answer them.

import Base
import Control
import Election
import Health
import Journal
import NIOCore
import Probes
import Settings
import System

/// Answers requests. Used on the control loop only.
package final class RequestRouter: ControlHandler {
  private let status: StatusService
  private let journal: JournalService
  private let watchers: Watchers
  private let flights: FlightFiles
  private let balancing: any BalancerAccess
  private let eventLoop: any EventLoop
  private let probes: NIOLoopBoundBox<ProbeRunner?>
  private let reloader: NIOLoopBoundBox<Reloader?>
  /// How long a response waits for a write to disk.
  private static let diskTimeout: Duration = .milliseconds(500)
  /// How many records `why` shows.
  private static let historyLength = 40
  private static let hasServices: @Sendable (GroupSettings) -> Bool = { !$0.services.isEmpty }

  package init(
    _ status: StatusService,
    _ journal: JournalService,
    _ watchers: Watchers,
    _ flights: FlightFiles,
    _ balancing: any BalancerAccess,
    on eventLoop: any EventLoop
  ) {
    self.flights = flights
    self.balancing = balancing
    self.status = status
    self.journal = journal
    self.watchers = watchers
    self.eventLoop = eventLoop
    probes = .makeBoxSendingValue(nil, eventLoop: eventLoop)
    reloader = .makeBoxSendingValue(nil, eventLoop: eventLoop)
  }

  /// Any thread may call this.
  package func connect(_ runner: ProbeRunner) {
    eventLoop.execute { [probes] in probes.value = runner }
  }

  /// Any thread may call this.
  package func connect(reloader reload: @escaping Reloader) {
    eventLoop.execute { [reloader] in reloader.value = reload }
  }

  package func handle(_ request: Request, from peer: ControlPeer, reply: @escaping @Sendable (Response) -> Void) {
    switch request.command {
    case .status(let group, _): report(on: group, reply) { reply(.status($0)) }
    case .liveness: ask(reply) { $0.ping { reply(.events([])) } }
    case .events(let since, let limit, _, let filter):
      guard filter.reachesBack, since == nil else {
        return journal.find(limit, after: since, matching: filter) { reply(.events($0)) }
      }
      journal.unlessDiskHangs(reply) { reply in journal.find(limit, matching: filter) { reply(.events($0)) } }
    case .why(let group): report(on: group, reply) { [self] in reply(.why(explanation($0))) }
    case .served(let node): report(on: nil, reply) { reply(.served($0.groupsServed(by: node))) }
    case .stats: count(reply)
    case .checkVIPs(let group, let pings): checkVIPs(of: group, pings: pings, reply)
    case .probes(let group):
      report(on: group, reply) { [probes] report in
        Self.histories(of: probes.value) { reply(.probes(ProbesReport(report, $0))) }
      }
    case .probe(let name, let group): attempt(name, of: group, reply)
    case .handover(let group, let target, let isForced):
      ask(reply) { $0.handover(of: group, to: target, isForced: isForced, answer: reply) }
    case .record: record(reply)
    case .drillMark(let mark): note(drill: mark, reply)
    case .resumeFailback(let group):
      let node: (any NodeAccess)? = try? status.node()
      report(on: group, reply) { _ in
        node?.resumeFailback(of: group)
        reply(.events([]))
      }
    case .reload(let check, let all):
      guard let reload = reloader.value else {
        return reply(.failure(Failure(.busy, "the agent is starting", hint: "ask again in a moment")))
      }
      reload(check, all, peer, reply)
    case .services(let group):
      look(at: group, where: Self.hasServices, reply) { [balancing] report, refusals in
        balancing.report(report, refusals: refusals) { reply(.services($0)) }
      }
    case .drain(let request):
      look(at: request.group, where: Self.hasServices, reply) { [self] report, refusals in
        balancing.drainServer(request, report, refusals: refusals) { [self] in note(whetherKept: $0, reply) }
      }
    case .maintenance(let on, let seconds):
      ask(reply) { node in
        node.maintenance(on, for: seconds.map { .seconds($0) }) { [self] in note(whetherKept: $0, reply) }
      }
    }
  }

  package func subscribe(
    _ request: Request,
    from peer: ControlPeer,
    send: @escaping @Sendable (EncodedResponse) -> Void
  ) -> @Sendable () -> Void {
    watchers.add(request.command, withArguments: peer.seesArguments, send)
  }

  package func refusal(of command: Command, token: String, from peer: ControlPeer) -> Failure? {
    status.actions.refusal(of: command, token: token, from: peer)
  }

  // MARK: Answers

  /// Forwards a request to the node, which sends the response itself.
  private func ask(_ reply: @Sendable (Response) -> Void, _ question: (any NodeAccess) -> Void) {
    do throws(Failure) {
      question(try status.node())
    } catch {
      reply(.failure(error))
    }
  }

  /// Builds a status report and passes it to `answer`, or replies with the failure.
  private func report(
    on group: String?,
    _ reply: @escaping @Sendable (Response) -> Void,
    _ answer: @escaping @Sendable (StatusReport) -> Void
  ) {
    look(at: group, reply) { report, _ in answer(report) }
  }

  /// Builds a status report, and passes it on with the routing entries that the kernel has refused.
  private func look(
    at group: String?,
    where isWanted: @escaping @Sendable (GroupSettings) -> Bool = { _ in true },
    _ reply: @escaping @Sendable (Response) -> Void,
    _ answer: @escaping @Sendable (StatusReport, [RoutingEntry: Errno]) -> Void
  ) {
    status.look { [status] look in
      do throws(Failure) {
        let snapshot = try look.get()
        answer(try status.report(snapshot, only: group, where: isWanted), snapshot.missingRouting)
      } catch {
        reply(.failure(error))
      }
    }
  }

  /// Answers with the status once the standbys have checked the VIPs.
  private func checkVIPs(of group: String?, pings: Bool, _ reply: @escaping @Sendable (Response) -> Void) {
    ask(reply) { node in
      node.checkVIPs(of: group, pings: pings) { [self] in
        eventLoop.execute { [self] in report(on: group, reply) { reply(.status($0)) } }
      }
    }
  }

  /// Answers `stats`.
  private func count(_ reply: @escaping @Sendable (Response) -> Void) {
    status.look { [status, journal, probes, balancing, eventLoop] look in
      do throws(Failure) {
        let snapshot = try look.get()
        let report = try status.report(snapshot)
        balancing.report(report, refusals: snapshot.missingRouting) { services in
          Self.histories(of: probes.value) { histories in
            eventLoop.execute {
              reply(.stats(StatsReport(report, snapshot, journal.tally, histories, services.groups)))
            }
          }
        }
      } catch {
        reply(.failure(error))
      }
    }
  }

  /// Adds to the response to `maintenance` or `drain` whether the change was saved. Waits for the disk, with a timeout.
  private func note(whetherKept answer: Response, _ reply: @escaping @Sendable (Response) -> Void) {
    if case .failure = answer { return reply(answer) }
    eventLoop.execute { [journal, eventLoop] in
      journal.writer.confirmState(within: Self.diskTimeout, on: eventLoop).whenSuccess { problem in
        switch answer {
        case .maintenance(var outcome):
          outcome.stateProblem = problem
          reply(.maintenance(outcome))
        case .drain(var report):
          report.stateProblem = problem
          reply(.drain(report))
        default: reply(answer)
        }
      }
    }
  }

  /// Answers only once the mark is written, since the drill's next step may kill this agent.
  private func note(drill mark: DrillMark?, _ reply: @escaping @Sendable (Response) -> Void) {
    let node: (any NodeAccess)? = try? status.node()
    report(on: nil, reply) { [journal] report in
      let known: [String] = report.groups.map(\.name)
      if let unknown = Set<String>(mark?.groups ?? []).subtracting(known).min() {
        return reply(.failure(.unknownGroup(unknown, known: known)))
      }
      node?.noteDrill(for: mark.map { .seconds($0.seconds) })
      journal.unlessDiskHangs(reply) { reply in
        journal.note(.drill(mark)) { record in
          guard let problem = journal.health.problem else { return reply(.events(record.map { [$0] } ?? [])) }
          reply(.failure(Failure(.internal, problem, hint: "check that the state directory is writable")))
        }
      }
    }
  }

  /// Answers `record` by saving the flight recording of the last minutes.
  private func record(_ reply: @escaping @Sendable (Response) -> Void) {
    ask(reply) { node in
      node.capture { [flights] flight in
        guard let flight else { return reply(.failure(Failure(.refused, "the flight recorder is off on this host"))) }
        do throws(SystemError) {
          reply(.recording(RecordingReport(path: try flights.keep(flight, because: "asked by the operator"))))
        } catch {
          reply(.failure(Failure(.internal, "\(error)", hint: "check that the state directory is writable")))
        }
      }
    }
  }

  /// Fetches the probes' recent results, which are empty if this node runs no probes.
  private static func histories(
    of probes: ProbeRunner?,
    _ completion: @escaping @Sendable ([ProbeKey: ProbeHistory]) -> Void
  ) {
    if let probes { probes.histories(completion) } else { completion([:]) }
  }

  /// Tries a probe once.
  private func attempt(_ name: String, of group: String?, _ reply: @escaping @Sendable (Response) -> Void) {
    status.look { [probes] look in
      do throws(Failure) {
        let wanted = try look.get().probe(name, of: group)
        guard let runner = probes.value else {
          throw Failure(
            .refused,
            "this host is a witness, and runs no probes",
            hint: "run the command on a host that serves the group"
          )
        }
        runner.attempt(wanted.specification) { trial in
          reply(.trial(ProbeTrialReport(trial, of: wanted.specification, group: wanted.group)))
        }
      } catch {
        reply(.failure(error))
      }
    }
  }

  /// Builds the answer to `why` from a status report that contains only that group.
  private func explanation(_ report: StatusReport) -> WhyReport {
    let group = report.groups[0]
    let history: [EventRecord] = journal.history(of: group.name, limit: .max)
    var answer = WhyReport(
      group: group,
      time: report.time,
      headline: report.headline(of: group, history: history),
      transitions: Array(history.suffix(Self.historyLength))
    )
    answer.notes = report.notes(on: group)
    return answer
  }
}
