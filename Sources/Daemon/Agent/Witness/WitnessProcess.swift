// A witness: it votes in any number of clusters, and holds nothing. So it needs neither root's rights nor a capability, no guardian,
// no helper, and nothing of its host but files and UDP. Should it die, a service manager starts it again.

import Base
import Configuration
import Glibc
import Logging
import NIOCore
import NIOPosix
import Synchronization
import System

/// The whole process of a witness.
package struct WitnessProcess {
  private let commons: WitnessCommons
  private let files: WitnessFiles
  private var clusters: [String: WitnessCluster] = [:]
  /// How many have not said goodbye yet.
  private let present = Present()

  /// Votes until it has to stop; to be called on the main thread, before any other thread exists.
  ///
  /// - Parameter renounce: Gives up the rights that reading the files took.
  /// - Throws: Why it could not begin.
  package static func run(_ options: AgentOptions, renounce: () throws -> Void) throws(AgentError) {
    let logger = Logger(label: "batond") { _ in StandardErrorLog() }
    FileLimit.raise()
    let signals = Signals.block()
    let manager = ServiceManager()
    let files = WitnessFiles(path: options.configuration)
    let beginning = Startup(path: files.path, logger: logger, signals: signals, manager: manager)
    guard let found = try beginning.load(files.load) else { return }
    do {
      try renounce()
      var process = try WitnessProcess(options, files, logger, manager)
      if let failure = process.apply(found), process.clusters.isEmpty { throw failure }
      process.report(to: manager)
      signals.obey { order in
        switch order {
        case .reload:
          manager.reloading()
          process.reload()
          process.report(to: manager)
        case .stop:
          manager.stopping()
          for cluster in process.clusters.values { cluster.leave() }
        }
      }
      for cluster in process.clusters.values { try cluster.close() }
    } catch {
      throw .system("\(error)")
    }
  }

  private init(_ options: AgentOptions, _ files: WitnessFiles, _ logger: Logger, _ manager: ServiceManager) throws {
    self.files = files
    let heartbeats = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
    commons = WitnessCommons(
      heartbeats: heartbeats,
      threads: ServiceThreads(shared: MultiThreadedEventLoopGroup(numberOfThreads: 1).next()),
      sockets: try heartbeats.submit {
        NIOLoopBound(SharedSockets(on: heartbeats), eventLoop: heartbeats)
      }.wait(),
      options: options,
      logger: logger
    )
    if let interval = manager.watchdogInterval {
      let span = TimeAmount.nanoseconds(interval.nanoseconds)
      heartbeats.scheduleRepeatedTask(initialDelay: .zero, delay: span) { _ in manager.alive() }
    }
    heartbeats.scheduleTask(in: .seconds(1)) { Memory.releaseProgramText() }
  }

  /// Votes as these files say, wherever that is possible. A cluster that is not among them is left with the next start, for its file may
  /// only be on its way.
  ///
  /// - Returns: What went wrong last.
  @discardableResult
  private mutating func apply(_ found: WitnessFiles.Contents) -> (any Error)? {
    let logger = commons.logger
    for complaint in found.complaints { logger.error("\(complaint)") }
    if !found.complaints.isEmpty { logger.error("what is new in these files does not count until they are mended") }
    var failure: (any Error)?
    for loaded in found.clusters {
      let name = loaded.configuration.settings.cluster
      if let cluster = clusters[name] {
        cluster.reload(loaded)
        continue
      }
      for warning in loaded.configuration.warnings { logger.warning("\(warning)") }
      do {
        clusters[name] = try WitnessCluster(loaded, commons) { [present] in if present.leave() { Signals.finish() } }
        present.enter()
      } catch {
        logger.error("\(error)")
        failure = error
      }
    }
    return failure
  }

  /// Reads the files again.
  private mutating func reload() {
    let logger = commons.logger
    do throws(ConfigurationErrors) {
      apply(try files.load(hostName: HostName.current))
    } catch {
      for diagnostic in error.diagnostics { logger.warning("\(diagnostic)") }
      logger.warning("the new configuration is refused; the old one goes on")
    }
  }

  private func report(to manager: ServiceManager) {
    manager.ready()
    manager.status("Votes in \(clusters.keys.sorted().joined(separator: ", "))")
  }
}

/// Counts the clusters that have not been left.
private final class Present: Sendable {
  private let count = Atomic<Int>(0)

  func enter() { count.add(1, ordering: .relaxed) }
  /// Whether that was the last one.
  func leave() -> Bool { count.subtract(1, ordering: .relaxed).newValue == 0 }
}
