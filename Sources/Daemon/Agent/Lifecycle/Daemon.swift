// The daemon from its start to its end: `run` names the stages. A serving node is a member of one cluster. A witness is
// the same daemon in any number of clusters and without a host: it needs no privileges or guardian, only files and UDP.
//
// Threads: the heartbeat loop owns the node, its sockets and its timers, and does nothing that could block; the
// kernel's thread works on netlink; one loop probes, and has helpers where something is watched; one serves the control
// socket and the journal, and another one runs hooks; log, state file and journal have a thread each, and one more
// reports what was written; one waits for news from the kernel, one for the guardian's end; one tracks connections; one
// watches the configuration; each command that runs has one; the main thread waits for signals. A witness has seven:
// heartbeats, control, log, two for the disk, configuration and main.

import Base
import ConfigFile
import Control
import Glibc
import Logging
import NIOCore
import NIOPosix
import Supervision
import System

/// What the clusters of a process share.
struct ProcessContext {
  let options: AgentOptions
  let logger: Logger
  let manager: ServiceManager
  /// Nil for a witness.
  let guardian: GuardianLink?
  let heartbeats: any EventLoop
  let threads: ServiceThreads
  /// Nil for a serving node, whose sockets are its own.
  let sockets: NIOLoopBound<SharedSockets>?
}

/// A running daemon. Used on the main thread.
package final class Daemon {
  private let process: ProcessContext
  private let files: ConfigurationFiles
  private let requests = RequestQueue()
  private let membership: Membership
  private var stops = StopOrders(own: getpid())
  private var isStopping: Bool = false

  private var members: [ClusterMember] { Array(membership.members.values) }

  /// Runs the daemon until it has to stop; to be called on the main thread, before any other thread exists.
  ///
  /// - Parameter guardian: The connection to the guardian that started this process; nil for a witness.
  /// - Throws: If the daemon cannot start, in which case the host is unchanged.
  package static func run(_ options: AgentOptions, guardian: GuardianLink?) throws(AgentError) {
    let logger: Logger = LogQueue.standardError.logger
    FileLimit.raise()
    let signals = Signals.block()
    Memory.lock()
    let manager = ServiceManager()
    let startup = Startup(
      path: options.configuration,
      logger: logger,
      signals: signals,
      manager: manager,
      guardian: guardian
    )
    let files = ConfigurationFiles(options)
    let found: ConfigurationSet? = try startup.load { (name: String) throws(ConfigurationErrors) in
      try files.read(hostName: name)
    }
    guard let found else { return }
    do {
      let daemon = try Daemon(options, files, logger, manager, guardian)
      // Only the exit may release the daemon's locks, so that no write of this process begins after a successor has them.
      _ = Unmanaged<Daemon>.passRetained(daemon)
      try daemon.start(found, startup)
      signals.obey(daemon.obey)
      for member in daemon.members { try member.close(manager) }
    } catch is Startup.Stopped {
      return
    } catch {
      throw .system("\(error)")
    }
  }

  private init(
    _ options: AgentOptions,
    _ files: ConfigurationFiles,
    _ logger: Logger,
    _ manager: ServiceManager,
    _ guardian: GuardianLink?
  ) throws {
    let loop: any EventLoop = ServiceThreads.loop()
    process = ProcessContext(
      options: options,
      logger: logger,
      manager: manager,
      guardian: guardian,
      heartbeats: loop,
      threads: options.isWitness
        ? ServiceThreads(shared: ServiceThreads.loop(), stateDirectory: options.stateDirectory)
        : ServiceThreads(stateDirectory: options.stateDirectory),
      sockets: options.isWitness
        ? try loop.submit { NIOLoopBound(SharedSockets(on: loop), eventLoop: loop) }.wait() : nil
    )
    self.files = files
    membership = Membership(process, requests)
    // The systemd watchdog is fed from the heartbeat loop, so that it notices when that loop hangs.
    if let interval = manager.watchdogInterval {
      loop.scheduleRepeatedTask(initialDelay: .zero, delay: TimeAmount(interval)) { _ in manager.alive() }
    }
  }

  private func start(_ found: ConfigurationSet, _ startup: Startup) throws {
    let logger: Logger = process.logger
    if !process.options.isWitness {
      for lack in Platform.current.shortfalls(isWitness: false) {
        logger.warning("\(lack.message); \(lack.suggestion)")
      }
    }
    try membership.start(found, startup)
    files.watch { [requests] in requests.post(.look) }
    // The guardian may have been replaced since the service manager started it.
    if let guardian = process.guardian { process.manager.mainProcess(guardian.pid) }
    reportReady()
  }

  private func reportReady() {
    process.manager.ready()
    reportClusters()
  }

  private func reportClusters() {
    guard process.options.isWitness else { return }
    process.manager.status("Votes in \(membership.members.keys.sorted().joined(separator: ", "))")
  }

  private func obey(_ order: Signals.Order) {
    switch order {
    case .reload:
      process.manager.reloading()
      review(only: nil, appliedBy: "SIGHUP")
      reportReady()
    case .wake: for request in requests.take() { run(request) }
    case .stop(let sender):
      switch stops.note(from: sender, at: BootClock.now) {
      case .first:
        isStopping = true
        process.manager.stopping()
        for member in members { member.leave(process.manager) }
      case .repeated: for member in members { member.leaveNow() }
      case .echo: break
      }
    }
  }

  private func run(_ request: RequestQueue.Request) {
    switch request {
    case .look: if !isStopping { review(only: nil, appliedBy: nil) }
    case .reload(let cluster, let check, let all, let client, let reply):
      guard !isStopping else { return reply(.failure(Failure(.refused, "batond is stopping"))) }
      // Only root may reload.
      let user: String = RunningProcess.with(id: client)?.login ?? "root"
      var report: ReloadReport = review(only: all ? nil : cluster, appliedBy: check ? nil : user)
      report.configuration = membership.members[cluster]?.fingerprint ?? ""
      reportClusters()
      reply(.reload(report))
    }
  }

  /// Rereads the configuration files, and lets each cluster member compare or apply them.
  @discardableResult
  private func review(only cluster: String?, appliedBy requester: String?) -> ReloadReport {
    var found = ConfigurationSet(clusters: [])
    do throws(ConfigurationErrors) {
      found = try files.readAgain(timedOn: process.threads.control)
    } catch {
      for member in members { found.mistakes[member.path] = error.diagnostics }
    }
    let report: ReloadReport = membership.review(found, only: cluster, appliedBy: requester)
    files.note(hasUnapplied: members.contains { $0.unapplied != nil })
    return report
  }
}
