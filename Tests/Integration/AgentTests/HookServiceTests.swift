// Hooks run one after the other, in bounded time, and a promotion does not wait for those that are only notified.

import Balancing
import Base
import Control
import Dispatch
import Election
import Glibc
import Heartbeats
import NIOPosix
import Settings
import Testing

@testable import Agent
@testable import Journal

@Suite("Hooks")
struct HookServiceTests {
  private static let user = "\(geteuid()):\(getegid())"
  private static let web = DriverStage.group
  private let notes = Collector<HostEvent>()
  private let answers = Collector<String>()

  /// A shell that does this.
  private static func shell(_ script: String, timeout: Duration = .seconds(20)) -> HookCommand {
    HookCommand(arguments: ["/bin/sh", "-c", script], user: user, timeout: timeout)
  }

  private func service(_ hooks: [Hook: HookCommand]) -> HookService {
    let service = HookService(on: MultiThreadedEventLoopGroup.singleton.next(), note: notes.take)
    service.configure(DriverStage.settings(hooks: hooks))
    return service
  }

  private func change(to state: GroupState, term: UInt64 = 1) -> Transition {
    Transition(from: .backup, to: state, term: term, reason: .listened)
  }

  /// Runs a hook that is waited for; its answer is its number, and why it refuses.
  private func run(_ hook: Hook, _ operation: UInt64, on service: HookService) {
    service.run(hook, Self.web, operation, change(to: .master)) { [answers] refusal in
      answers.take("\(operation) \(refusal ?? "grants")")
    }
  }

  /// The events of the hooks.
  private var noted: [EventRecord] {
    notes.all.map { $0.record(sequence: 0, at: Timestamp(milliseconds: 0)) }
  }

  @Test func `a hook that is waited for grants by success, and anything else is a refusal with its cause`() {
    let service = service([
      .beforePromote: Self.shell(#"[ "$BATON_TERM" = 1 ] || exit 9"#),
      .beforeRelease: Self.shell("echo no route >&2; exit 3"),
    ])
    run(.beforePromote, 1, on: service)
    waitUntil("the first hook ends") { answers.all.count == 1 }
    run(.beforeRelease, 2, on: service)
    waitUntil("the second hook ends") { answers.all.count == 2 }
    #expect(answers.all == ["1 grants", "2 exited with status 3: no route"])
  }

  @Test func `a failure stands until the hook succeeds or is changed, and a cancelled run is none`() {
    let failures = Collector<[Hook]>()
    let service: HookService = service([
      .master: Self.shell(#"[ "$BATON_TERM" = 2 ]"#), .beforePromote: Self.shell("sleep 30"),
    ])
    service.watchFailures { failures.take($1.hooks) }
    run(.beforePromote, 1, on: service)
    service.cancel(Self.web, 1)
    waitUntil("the cancelled hook ends") { answers.all.count == 1 }
    for term in [1, 1, 2, 3] as [UInt64] { service.notify(Self.web, change(to: .master, term: term)) }
    waitUntil("the hook has failed again") { failures.all.count == 3 }
    service.configure(DriverStage.settings(hooks: [.master: Self.shell("exit 0")]))
    waitUntil("the failure is forgotten") { failures.all.count == 4 }
    #expect(failures.all == [[.master], [], [.master], []])
  }

  @Test func `a hook whose time is up is stopped, and its answer comes in time`() {
    let service = service([.beforePromote: Self.shell("trap '' TERM; sleep 30", timeout: .milliseconds(200))])
    let began = ContinuousClock.now
    run(.beforePromote, 1, on: service)
    waitUntil("the hook is given up") { answers.all.count == 1 }
    #expect(answers.all == ["1 timed out after 200 ms"])
    #expect(ContinuousClock.now - began < .seconds(5))
  }

  @Test func `a promotion does not wait behind a notified hook that hangs, and a release does`() {
    let service = service([
      .master: Self.shell("sleep 30"), .beforePromote: Self.shell("exit 0"), .beforeRelease: Self.shell("exit 0"),
    ])
    service.notify(Self.web, change(to: .master))
    run(.beforeRelease, 1, on: service)
    run(.beforePromote, 2, on: service)
    waitUntil("the promotion is granted") { !answers.all.isEmpty }
    #expect(answers.all == ["2 grants"])
    let reports = Collector<[HookReport]>()
    service.reports { reports.take($0["web"] ?? []) }
    waitUntil("there is a report") { !reports.all.isEmpty }
    #expect(reports.all.first?.map(\.name) == ["master", "before-release", "before-promote"])
    #expect(reports.all.first?.map { $0.runningSince != nil } == [true, false, false])
    #expect(reports.all.first?.map(\.waiting) == [0, 1, 0])
    // Nobody waits for the release any more, and the agent leaves.
    service.cancel(Self.web, 1)
    waitUntil("the release is left out") {
      noted.map(\.message).contains("web: hook before-release of term 1 was skipped: its result is no longer needed")
    }
  }

  @Test func `the loss of a group skips its waiting master hooks, and no others`() {
    let quick: HookCommand = Self.shell("exit 0")
    let service = service([.beforeRelease: Self.shell("sleep 30"), .master: quick, .backup: quick, .fault: quick])
    // It holds up the queue until it is cancelled.
    run(.beforeRelease, 1, on: service)
    for state in [GroupState.master, .backup, .master] { service.notify(Self.web, change(to: state)) }
    service.skipMasterHooks(of: Self.web)
    for state in [GroupState.fault, .master] { service.notify(Self.web, change(to: state, term: 2)) }
    service.cancel(Self.web, 1)
    waitUntil("the queue is empty") { notes.all.count == 6 }
    let hooks: [String] = noted.map { ($0.fields["result"] == nil ? "no " : "") + ($0.fields["hook"] ?? "") }
    #expect(hooks == ["no master", "no master", "before-release", "backup", "fault", "master"])
  }

  @Test func `a hook that is cancelled is stopped`() {
    let service = service([.beforePromote: Self.shell("sleep 30")])
    run(.beforePromote, 1, on: service)
    service.cancel(Self.web, 1)
    waitUntil("the hook is stopped") { answers.all == ["1 stopped: its result is no longer needed"] }
  }

  @Test func `a departing agent waits for what is under way`() {
    let service = service([.backup: Self.shell("sleep 0.2"), .fault: Self.shell("exit 0")])
    service.notify(Self.web, change(to: .backup))
    service.notify(Self.web, change(to: .fault))
    let isClosed = Collector<Int>()
    service.close { [notes] in isClosed.take(notes.all.count) }
    waitUntil("the service is closed") { !isClosed.all.isEmpty }
    #expect(isClosed.all == [2])
    #expect(noted.allSatisfy { $0.kind == "hook" && $0.fields["result"] == "passed" })
  }

  /// Closes a service after these changes of state, and returns the time that it has announced.
  private func close(after states: [GroupState], _ hooks: [Hook: HookCommand]) -> Duration? {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let service = HookService(on: loop, backlogTime: .milliseconds(50), note: notes.take)
    service.configure(DriverStage.settings(hooks: hooks))
    for state in states { service.notify(Self.web, change(to: state)) }
    let (expected, isClosed) = (Collector<Duration>(), Collector<Bool>())
    service.close(expect: { expected.take($0) }, completion: { isClosed.take(true) })
    waitUntil("the service is closed") { !isClosed.all.isEmpty }
    return expected.all.first
  }

  private var results: [String] { noted.map { "\($0.fields["hook"] ?? "") \($0.fields["result"] ?? "skipped")" } }

  @Test func `a departing agent lets slow hooks finish, and asks for their time`() throws {
    let slow: HookCommand = Self.shell("sleep 0.3")
    let time = try #require(close(after: [.master, .fault], [.master: slow, .fault: slow]))
    #expect(results == ["master passed", "fault passed"] && time > slow.timeout * 2)
  }

  @Test func `behind a hook that hangs, a departing agent runs only the last of each state`() {
    let (hung, quick) = (Self.shell("sleep 30", timeout: .seconds(1)), Self.shell("exit 0"))
    _ = close(after: [.master, .backup, .fault, .backup, .fault], [.master: hung, .backup: quick, .fault: quick])
    #expect(
      results == ["backup skipped", "fault skipped", "master timed out after 1 s", "backup passed", "fault passed"]
    )
  }

  @Test func `a departing agent without hooks asks for no time`() { #expect(close(after: [.fault], [:]) == nil) }

  @Test func `when changes come faster than hooks run, the oldest are left out`() {
    var queue = HookQueue()
    let jobs = (0...HookQueue.capacity).map { number in
      HookJob(
        hook: .master,
        command: Self.shell(""),
        message: HookMessage(
          .master,
          change(to: .master, term: UInt64(number)),
          Timestamp(milliseconds: 0),
          DriverStage.settings().groups[0],
          DriverStage.settings()
        ),
        operation: UInt64(number),
        whenOver: nil
      )
    }
    #expect(jobs.dropLast().allSatisfy { queue.add($0) == nil })
    #expect(queue.add(jobs[HookQueue.capacity])?.operation == 0)
    #expect(queue.remove(2)?.operation == 2 && queue.remove(2) == nil)
    #expect(queue.takeNext()?.operation == 1 && queue.takeNext()?.operation == 3)
  }

  @Test func `a hook that could not start keeps its place until another state follows`() {
    func job(_ hook: Hook, server: String? = nil) -> HookJob {
      let settings = DriverStage.settings()
      var message = HookMessage(hook, change(to: .master), Timestamp(milliseconds: 0), settings.groups[0], settings)
      message.server = server
      return HookJob(hook: hook, command: Self.shell(""), message: message, operation: nil, whenOver: nil)
    }
    var queue = HookQueue()
    _ = queue.add(job(.conflict))
    queue.putBack(job(.backup))
    #expect(queue.takeNext()?.hook == nil)
    #expect(queue.removeSuperseded()?.hook == nil)
    #expect(queue.waiting.map(\.hook) == [.backup, .conflict])
    for hook in [Hook.fault, .master] { _ = queue.add(job(hook)) }
    #expect(queue.removeSuperseded()?.hook == .backup)
    queue.isPaused = false
    #expect(queue.takeNext()?.hook == .conflict)
    // A hook that has not been tried is only late.
    #expect(queue.removeSuperseded()?.hook == nil)
    #expect(job(.serverUp, server: "a").supersedes(job(.serverDown, server: "a")))
    #expect(!job(.serverUp, server: "b").supersedes(job(.serverDown, server: "a")))
  }

  @Test func `a hook gets to know which server has failed, and does not wait for those of the group`() {
    let service = service([
      .master: Self.shell("sleep 5"),
      .serverDown: Self.shell(#"echo "$BATON_HOOK $BATON_SERVICE $BATON_SERVER $BATON_TO" >&2; exit 1"#),
    ])
    service.notify(Self.web, change(to: .master))
    let server = RealServer(IPAddress(v4: 0x0a00_000b), port: 80, forwarding: .nat, weight: 1)
    for change in [BalanceEvent.serverUp(server), .serverDown(server, .refused)] {
      service.notify(ServiceEvent(name: ServiceName(group: "web", service: "http"), change: change))
    }
    waitUntil("the hook ends") { !notes.all.isEmpty }
    #expect(noted.map(\.kind) == ["hook"] && noted.first?.group == "web")
    #expect(noted.first?.fields["hook"] == "server-down")
    #expect(noted.first?.fields["result"] == "exited with status 1: server-down http 10.0.0.11:80 failing")
  }

  @Test func `however long the control loop is busy, a hook runs and answers`() {
    let services = Services(StateFile(), stateDirectory: "/nowhere", logger: LogLines().logger())
    services.configure(DriverStage.settings(hooks: [.beforePromote: Self.shell("exit 0")]))
    let isOver = DispatchSemaphore(value: 0)
    let isBusy = Collector<Bool>()
    services.eventLoop.execute {
      isBusy.take(true)
      isOver.wait()
    }
    waitUntil("the control loop is busy") { !isBusy.all.isEmpty }
    run(.beforePromote, 1, on: services.hooks)
    waitUntil("the hook answers") { !answers.all.isEmpty }
    isOver.signal()
    #expect(answers.all == ["1 grants"])
  }
}
