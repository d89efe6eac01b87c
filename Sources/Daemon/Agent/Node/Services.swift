// The agent's services that run outside the heartbeat loop:
//
//     node ──► journal ──► log, archive, watchers  control socket ──► router ──► status, journal, node
//          ──► state store ──► state file                         ──► watchers ──► status, journal
//          ──► hooks
//     probes ──► balancing ──► kernel, journal, state store
//
// They share the control thread, so that no operator's request can delay a heartbeat. Hooks have a separate thread: a
// promotion may wait for a hook, and must not wait behind status requests.

import Base
import ConfigFile
import Control
import ControlServer
import Election
import Journal
import Logging
import NIOCore
import NIOPosix
import Probes
import Settings
import System

struct ServiceThreads {
  /// The event loops that answer operators' requests and that run hooks.
  let (control, hooks): (any EventLoop, any EventLoop)
  /// The threads that write the state file, and the journal with the recordings.
  let (state, archive): (DiskThread, DiskThread)

  /// Creates dedicated threads for a single cluster.
  init(stateDirectory: String) {
    let order = WriteOrder(directory: stateDirectory)
    (control, hooks, state, archive) = (Self.loop(), Self.loop(), DiskThread(order), DiskThread(order))
  }

  /// Uses one event loop and one disk thread for all clusters of a witness.
  init(shared loop: any EventLoop, stateDirectory: String) {
    let disk = DiskThread(WriteOrder(directory: stateDirectory))
    (control, hooks, state, archive) = (loop, loop, disk, disk)
  }

  static func loop() -> any EventLoop { MultiThreadedEventLoopGroup(numberOfThreads: 1).next() }
}

/// The agent's services, wired together. Any thread may use it.
final class Services: Sendable {
  let journal: JournalService
  let store: StateStore
  let hooks: HookService
  let balancing: BalancingService
  let arbiter: ArbiterService
  let router: RequestRouter
  /// Where the control socket is to be served.
  let eventLoop: any EventLoop
  /// Where hooks and providers are run.
  let hookLoop: any EventLoop
  private let status: StatusService
  private let watchers: Watchers
  private let threads: ServiceThreads
  let flights: FlightFiles

  /// How long a stop waits for the disk.
  private static let diskTimeout: Duration = .seconds(5)

  /// - Parameters:
  ///   - state: The state file of the previous incarnation.
  ///   - signOfLife: How often the agent marks on disk that it is alive.
  init(
    _ state: StateFile,
    stateDirectory: String,
    log: LogQueue,
    threads: ServiceThreads,
    signOfLife: TimeAmount = JournalService.signOfLife
  ) {
    eventLoop = threads.control
    hookLoop = threads.hooks
    self.threads = threads
    let writer = DiskWriter(log: log, stateDirectory: stateDirectory, on: threads.state)
    let archive = Archive(stateDirectory: stateDirectory, on: threads.archive) { problem in
      guard let problem else { return writer.log(.notice, "events are written to disk again") }
      writer.log(.error, "\(problem); events are not saved until it can be written")
    }
    journal = JournalService(writer, archive, on: eventLoop)
    store = StateStore(state, on: eventLoop, write: writer.save(_:completion:))
    hooks = HookService(on: threads.hooks, note: journal.note)
    balancing = BalancingService(state.drains, on: eventLoop, keep: store.keepDrainedServers) { [journal, hooks] in
      journal.note(.service($0))
      hooks.notify($0)
    }
    arbiter = ArbiterService(note: { [journal] in journal.note($0) }, warn: { [journal] in journal.warn($0) })
    status = StatusService(
      journal,
      store,
      hooks: hooks.reports,
      arbiter: { [arbiter] in arbiter.current },
      on: eventLoop
    )
    watchers = Watchers(status, journal, on: eventLoop)
    flights = FlightFiles(stateDirectory: stateDirectory, journal)
    router = RequestRouter(status, journal, watchers, flights, balancing, on: eventLoop)
    journal.follow(store.keepMasters)
    journal.follow(watchers.publish)
    journal.begin(signOfLife: signOfLife)
  }

  /// Passes a configuration to the journal, the state store, the hooks and the load balancer.
  func configure(_ settings: ClusterSettings) {
    journal.configure(settings)
    store.configure(settings)
    hooks.configure(settings)
    balancing.configure(settings)
  }

  /// Enables actions with this token; nil turns them off.
  func configure(actionToken: ActionToken?) { status.actions.configure(actionToken) }

  /// Connects the node and its probes, which can be queried from now on.
  ///
  /// - Parameters:
  ///   - probes: Nil for a witness, which runs no probes.
  ///   - manager: The service manager that gets a summary of the groups' states.
  func connect(_ node: any NodeAccess, _ probes: ProbeRunner? = nil, _ manager: ServiceManager? = nil) {
    status.connect(node)
    if let probes { router.connect(probes) }
    if let manager { journal.follow(StatusSummary(status, manager, on: eventLoop).noteEvent) }
    journal.follow { [flights, eventLoop] record in
      guard record.isIncident else { return }
      // Encoding at once would take the CPU from the election while it resolves the incident, and miss the outcome.
      flights.keep(incident: record.message) { completion in
        eventLoop.scheduleTask(in: .milliseconds(250)) { node.capture(completion) }
      }
    }
  }

  /// Has the status show which file was loaded, and which one is not in force.
  func show(loaded: String, unapplied: UnappliedFile? = nil, onDisk: ClusterSettings? = nil) {
    status.show(loaded: loaded, unapplied: unapplied, onDisk: onDisk)
  }

  func show(proberProblem: String?) { status.show(proberProblem: proberProblem) }

  func show(helperProblem: String?) { status.show(helperProblem: helperProblem) }

  /// Waits for the hooks to end, and for a limited time for the state file and the journal to be written.
  ///
  /// - Parameter manager: The service manager, which is asked for the time that the hooks may take.
  func close(_ manager: ServiceManager) throws {
    let closeHooks: (@escaping @Sendable () -> Void) -> Void = { [hooks] completion in
      hooks.close(expect: { manager.extendTimeout($0 + StopTimeout.margin) }, completion: completion)
    }
    for close in [closeHooks, store.close, journal.close] {
      let isClosed = eventLoop.makePromise(of: Void.self)
      close { isClosed.succeed() }
      try isClosed.futureResult.wait()
    }
    let deadline: Instant = BootClock.now + Self.diskTimeout
    if !threads.state.finish(by: deadline) {
      journal.warn("the disk does not answer; the next start may lack the last changes of terms and maintenance")
    } else if !threads.archive.finish(by: deadline) {
      journal.warn("the disk does not answer; the last events may be lost")
    }
  }
}
