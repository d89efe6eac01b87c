// The daemon from its start to its end: `run` names the stages. A serving node is a member of one cluster. A witness is the same daemon
// in any number of clusters and without a host: it needs no privileges, guardian or helper, only files and UDP.
//
// Threads: the heartbeat loop owns the node, its sockets and its timers, and does nothing that could block; the kernel's thread
// works on netlink; one loop probes, and has helpers where something is watched; one serves the control socket and the journal,
// and another one runs hooks; one thread writes log and state file; one waits for news from the kernel, one for the guardian's
// end; one tracks connections; each command that runs has one; the main thread waits for signals. A witness has four: heartbeats, control,
// disk and main.

import Base
import Configuration
import Glibc
import Journal
import Logging
import NIOCore
import NIOPosix
import Supervision
import Synchronization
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
  /// By the names of their clusters.
  private var members: [String: ClusterMember] = [:]
  private let remaining: Remaining = Remaining()
  private var stops: StopOrders = StopOrders(own: getpid())

  /// Counts the members that have not left yet.
  private final class Remaining: Sendable {
    let count: Atomic<Int> = Atomic(0)
  }

  /// Runs the daemon until it has to stop; to be called on the main thread, before any other thread exists.
  ///
  /// - Parameters:
  ///   - guardian: The connection to the guardian that started this process; nil for a witness.
  ///   - dropPrivileges: Called once the files have been read.
  /// - Throws: Why it could not begin. Nothing was changed then.
  package static func run(_ options: AgentOptions, guardian: GuardianLink?, dropPrivileges: () throws -> Void = {})
    throws(AgentError)
  {
    let logger = Logger(label: "batond") { _ in StandardErrorLog() }
    FileLimit.raise()
    let signals = Signals.block()
    let manager = ServiceManager()
    let startup = Startup(
      path: options.configuration,
      logger: logger,
      signals: signals,
      manager: manager,
      guardian: guardian
    )
    let found: ConfigurationSet? = try startup.load { (name: String) throws(ConfigurationErrors) in
      try read(options, hostName: name)
    }
    guard let found else { return }
    do {
      try dropPrivileges()
      let daemon: Daemon = try Daemon(options, logger, manager, guardian)
      try daemon.start(found)
      signals.obey(daemon.obey)
      for member in daemon.members.values { try member.close() }
    } catch {
      throw .system("\(error)")
    }
  }

  private static func read(_ options: AgentOptions, hostName: String) throws(ConfigurationErrors) -> ConfigurationSet {
    if options.isWitness { return try WitnessFiles(path: options.configuration).load(hostName: hostName) }
    return ConfigurationSet(clusters: [try LoadedConfiguration.load(path: options.configuration, hostName: hostName)])
  }

  private init(_ options: AgentOptions, _ logger: Logger, _ manager: ServiceManager, _ guardian: GuardianLink?) throws {
    let loop: any EventLoop = ServiceThreads.loop()
    process = ProcessContext(
      options: options,
      logger: logger,
      manager: manager,
      guardian: guardian,
      heartbeats: loop,
      threads: options.isWitness ? ServiceThreads(shared: ServiceThreads.loop()) : ServiceThreads(),
      sockets: options.isWitness
        ? try loop.submit { NIOLoopBound(SharedSockets(on: loop), eventLoop: loop) }.wait() : nil
    )
    // From this very loop, so that the watchdog notices when it hangs.
    if let interval = manager.watchdogInterval {
      loop.scheduleRepeatedTask(initialDelay: .zero, delay: TimeAmount(interval)) { _ in manager.alive() }
    }
  }

  private func start(_ found: ConfigurationSet) throws {
    let logger: Logger = process.logger
    if !process.options.isWitness {
      for lack in Platform.current.shortfalls(isWitness: false) {
        logger.warning("\(lack.message); \(lack.suggestion)")
      }
    }
    if let failure = apply(found), members.isEmpty { throw failure }
    // The guardian may be another one than the service manager started.
    if let guardian = process.guardian { process.manager.mainProcess(guardian.pid) }
    reportReady()
    // By then the first heartbeats and verdicts have passed, and what they need is known.
    if !members.values.contains(where: \.isRealtime) {
      process.threads.control.scheduleTask(in: .seconds(1)) { Memory.releaseProgramText() }
    }
  }

  /// Joins the clusters that are new, and reloads the others. One that is missing is left only at the next start, because its file
  /// may be in the middle of being replaced.
  ///
  /// - Returns: Why the last cluster that could not be joined could not.
  @discardableResult
  private func apply(_ found: ConfigurationSet) -> (any Error)? {
    let (logger, isWitness) = (process.logger, process.options.isWitness)
    for complaint in found.complaints { logger.error("\(complaint)") }
    if !found.complaints.isEmpty { logger.error("changes in these files are ignored until the errors are fixed") }
    var failure: (any Error)?
    for loaded in found.clusters {
      let name: String = loaded.configuration.settings.cluster
      // A serving node never joins a second cluster: its member refuses another name.
      if let member = isWitness ? members[name] : members.values.first {
        member.reload(loaded)
        continue
      }
      for warning in loaded.configuration.warnings { logger.warning("\(warning)") }
      do {
        members[name] = try ClusterMember(loaded, process) { [remaining] in
          if remaining.count.subtract(1, ordering: .relaxed).newValue == 0 { Signals.finish() }
        }
        remaining.count.add(1, ordering: .relaxed)
      } catch {
        // A serving node ends with it, and says so then.
        if isWitness { logger.error("\(error)") }
        failure = error
      }
    }
    return failure
  }

  private func reportReady() {
    process.manager.ready()
    if process.options.isWitness { process.manager.status("Votes in \(members.keys.sorted().joined(separator: ", "))") }
  }

  private func obey(_ order: Signals.Order) {
    switch order {
    case .reload:
      process.manager.reloading()
      do throws(ConfigurationErrors) {
        apply(try readAgain())
      } catch {
        // Through a journal's thread: a log that nobody reads must not block this one.
        let journal: JournalService? = members.values.first?.services.journal
        for diagnostic in error.diagnostics { journal?.warn("\(diagnostic)") }
        journal?.warn("reload refused, keeping the old configuration")
      }
      reportReady()
    case .stop(let sender):
      switch stops.note(from: sender, at: BootClock.now) {
      case .first:
        process.manager.stopping()
        for member in members.values { member.leave(process.manager) }
      case .repeated: for member in members.values { member.leaveNow() }
      case .echo: break
      }
    }
  }

  /// Reads on a thread of its own: a disk that does not answer must not keep the daemon from being stopped.
  private func readAgain() throws(ConfigurationErrors) -> ConfigurationSet {
    typealias Outcome = Result<ConfigurationSet, ConfigurationErrors>
    let message = "it could not be read within \(Self.readTimeout.readable)"
    let overdue = Outcome.failure(
      ConfigurationErrors([
        Diagnostic(
          file: process.options.configuration,
          position: .wholeFile,
          severity: .error,
          message: message,
          suggestion: "check whether the disk hangs"
        )
      ])
    )
    let outcome = process.threads.control.makePromise(of: Outcome.self)
    let timer = process.threads.control.scheduleTask(in: TimeAmount(Self.readTimeout)) { outcome.succeed(overdue) }
    defer { timer.cancel() }
    SideThread.start { [options = process.options] in
      // Of two outcomes the first one counts.
      outcome.succeed(
        Outcome { () throws(ConfigurationErrors) in try Self.read(options, hostName: HostName.current)
        }
      )
    }
    return try ((try? outcome.futureResult.wait()) ?? overdue).get()
  }

  /// The longest that reading may take.
  private static let readTimeout: Duration = .seconds(10)
}
