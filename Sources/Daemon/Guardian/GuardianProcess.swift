// The guardian: the process that people and service managers see, and that outlives its agent. It sleeps until the
// agent beats, dies, or does neither in time, and then does what its watch decides.
//
// It has no event loop and allocates only one buffer in advance: what is small and does little stays alive.

import Base
import CLinux
import Election
import Glibc
import Logging
import Supervision
import System

/// What a guardian needs from the program around it.
package struct GuardianContext {
  /// The executable, to start agents with.
  package var program: Program
  /// Where the pid file is.
  package var runtimeDirectory: String
  /// Where it says what no agent can say. It must not block.
  package var logger: Logger
  /// Feeds the service manager's watchdog about once a second while no agent runs, and before each start.
  package var keepAlive: () -> Void

  package init(
    program: Program,
    runtimeDirectory: String,
    logger: Logger,
    keepAlive: @escaping () -> Void
  ) {
    self.program = program
    self.runtimeDirectory = runtimeDirectory
    self.logger = logger
    self.keepAlive = keepAlive
  }
}

/// A guardian at work. Used on one thread.
package final class GuardianProcess {
  private let context: GuardianContext
  private let pidFile: PIDFile
  private let signals: SignalQueue
  private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Message.maximumSize, alignment: 8)

  private var watch: Watch
  private var agent: PeerProcess?
  private var channel: Channel?
  private var assembly = PlanAssembly()
  private var release = Release()
  private var lastBeat: Beat?
  /// What was released from an agent that hangs.
  private var hungRelease: ReleaseReport?
  /// What was released last, before it becomes a crash report.
  private var lastRelease: ReleaseReport?
  /// What the next agent is to know.
  private var crashReport: CrashReport?
  private var refusals: Set<MessageRefusal> = []
  private var exitStatus: Int32?
  /// Whether an agent was replaced before it could be reaped.
  private var hasLeftAgent: Bool = false

  private init(_ context: GuardianContext, _ watch: Watch) {
    self.context = context
    self.watch = watch
    pidFile = PIDFile(directory: context.runtimeDirectory)
    signals = SignalQueue()
    // The main thread's name is the process's (proc(5), comm).
    set_thread_name(Self.name)
    signal(SIGPIPE, SIG_IGN)
  }

  deinit {
    buffer.deallocate()
  }

  /// What `ps -e` and `top` show.
  private static let name = "baton-guardian"

  /// Starts an agent and guards it and its successors.
  ///
  /// - Returns: The status to end with.
  package static func begin(_ context: GuardianContext) -> Int32 {
    GuardianProcess(context, .beginning(at: BootClock.now)).run()
  }

  /// Takes over from a guardian that died, as a child of the agent at the other end of the channel.
  ///
  /// - Returns: The status to end with.
  package static func takeOver(_ context: GuardianContext, channel: Channel) -> Int32 {
    let guardian = GuardianProcess(context, .takingOver(at: BootClock.now))
    guardian.agent = .parent(over: channel)
    guardian.channel = channel
    return guardian.run()
  }

  private func run() -> Int32 {
    var mayHaveSignals: Bool = true
    while true {
      // A signal that is not read now stays queued, and ends the next sleep at once.
      for command in mayHaveSignals ? signals.take() : [] { handle(command == .stop ? .stop : .reload) }
      readMessages()
      // Only now: what the agent has said counts before the clock does.
      handle(.timer)
      if let exitStatus {
        pidFile.remove()
        return exitStatus
      }
      if watch.isPausing { context.keepAlive() }
      // Each beat of the agent wakes this loop, which is often enough.
      if Orphans.areOurs || hasLeftAgent { Orphans.collect(except: agent?.pid) }
      mayHaveSignals = sleep()
    }
  }

  /// Waits for a signal, a message or the next deadline, and returns whether a signal may be queued.
  private func sleep() -> Bool {
    var polls = [
      pollfd(fd: signals.descriptor, events: Int16(POLLIN), revents: 0),
      pollfd(fd: channel?.descriptor ?? -1, events: Int16(POLLIN), revents: 0),
    ]
    var milliseconds: Int64 = watch.isPausing ? 1_000 : -1
    if let deadline = watch.nextDeadline {
      // Rounded up: waking early would only mean waking twice.
      let rest = max(((deadline - BootClock.now).nanoseconds + 999_999) / 1_000_000, 0)
      milliseconds = milliseconds < 0 ? rest : min(rest, milliseconds)
    }
    polls.wait(milliseconds: Int32(clamping: milliseconds))
    // With a limit of no files at all, poll(2) tells nothing.
    return polls[0].revents != 0 || polls[1].revents == 0
  }

  // MARK: Mail

  private func readMessages() {
    while let channel {
      switch channel.receive(into: buffer) {
      case .message(let count): read(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
      case .nothing: return
      case .closed:
        self.channel = nil
        handle(.closed)
      }
    }
  }

  private func read(_ bytes: UnsafeRawBufferPointer) {
    do throws(MessageRefusal) {
      switch try Message(bytes) {
      case .plan(let part):
        guard let plan = assembly.add(part) else { return }
        take(plan)
      case .routing(let entries): assembly.add(entries)
      case .beat(let beat):
        lastBeat = beat
        handle(.beat(due: beat.due))
      case .resting: handle(.resting)
      case .crashReport: say(.warning, "the guardian was sent a crash report; it is ignored")
      }
    } catch {
      // Once: an agent of another release would say it again with every beat.
      if refusals.insert(error).inserted { say(.warning, "the agent sent \(error); it is ignored") }
    }
  }

  private func take(_ plan: CleanupPlan) {
    do throws(SystemError) {
      release = try Release(plan, closeGate: plan.gate.map(Release.closer))
    } catch {
      say(.error, "\(error); the guardian cannot remove VIPs")
    }
    if plan.isRealtime {
      // Where it is refused, the agent has said so already.
      _ = Realtime.raiseThread()
    }
    do throws(SystemError) {
      // Not before: an agent that has sent its plan has the runtime directory to itself.
      try pidFile.write()
    } catch {
      say(.warning, "\(error)")
    }
    crashReport = nil
    handle(.plan(timeout: plan.timeout))
  }

  // MARK: Orders

  private func handle(_ input: Watch.Input) {
    for order in watch.handle(input, at: BootClock.now) { perform(order) }
  }

  private func perform(_ order: Watch.Order) {
    switch order {
    case .release(let silence): releaseAll(silence)
    case .resumed:
      hungRelease = nil
      say(.warning, "the agent (pid \(pid)) is responding again")
    case .kill:
      say(.error, "the agent (pid \(pid)) is still not responding; killing it")
      agent?.signal(SIGKILL)
    case .collect:
      // The exit status of an agent that has not started decides whether to try again, so it is worth the wait.
      let end: End = agent?.collect(isPatient: lastBeat == nil) ?? .unknown
      if end == .unknown { hasLeftAgent = true }
      handle(.ended(end))
    case .restart(let end, let delay): recordDeath(end, delay)
    case .start: start()
    case .forward(.stop): agent?.signal(SIGTERM)
    case .forward(.reload): agent?.signal(SIGHUP)
    case .exit(let status): exitStatus = exitStatus ?? status
    }
  }

  private var pid: pid_t { agent?.pid ?? 0 }

  private func releaseAll(_ silence: Duration?) {
    let report = release.perform(lastBeat?.obituaries ?? [], noticed: BootClock.now)
    lastRelease = report
    guard let silence else { return }
    hungRelease = report
    let trouble = report.failures.isEmpty ? "" : "; errors: " + report.failures.joined(separator: "; ")
    // What was read only now lay there while the guardian slept as well.
    let what = silence < .milliseconds(1) ? "stalled past its lease" : "has not responded for \(silence.readable)"
    say(
      .error,
      "the agent (pid \(pid)) \(what): its VIPs were removed in \(report.took.readable) and \(report.obituaries) death "
        + "notices sent"
        + trouble
    )
  }

  /// Saves the crash report for the next agent. Only the first death in a row counts: later ones are failed starts.
  private func recordDeath(_ end: End, _ delay: Duration) {
    if crashReport == nil {
      let report = hungRelease ?? lastRelease
      crashReport = CrashReport(
        pid: pid,
        end: end,
        noticed: report?.noticed ?? BootClock.now,
        time: report?.time ?? .now,
        held: lastBeat?.holds ?? true,
        took: report?.took ?? .zero,
        obituaries: report?.obituaries ?? 0,
        failures: lastRelease?.failures ?? [],
        restarts: 0
      )
    }
    crashReport?.restarts = watch.restarts
    let wait = delay == .zero ? "at once" : "in \(delay.readable)"
    say(.error, "the agent (pid \(pid)) \(end); restarting it \(wait)")
    (agent, hungRelease, lastRelease, lastBeat) = (nil, nil, nil, nil)
    release = Release()
  }

  private func start() {
    // The new agent cannot know how long its predecessor has left the watchdog unfed.
    context.keepAlive()
    assembly = PlanAssembly()
    do throws(SystemError) {
      let (own, other) = try Channel.pair()
      if let crashReport {
        var bytes: [UInt8] = []
        Message.crashReport(crashReport).encode(into: &bytes)
        _ = own.send(bytes)
      }
      agent = .child(try context.program.start(as: .agent, other.descriptor))
      channel = own
    } catch {
      say(.error, "\(error)")
      handle(.ended(.notStarted("\(error)")))
    }
  }

  private func say(_ level: Logger.Level, _ message: String) { context.logger.log(level: level, "\(message)") }
}
