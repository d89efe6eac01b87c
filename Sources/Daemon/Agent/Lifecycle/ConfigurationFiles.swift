// The daemon's files on disk. They are read at the start and at each reload, and watched in between, because the next
// start reads whatever is there by then. A disk may hang, so neither happens on a thread that others wait for.

import Base
import CLinux
import ConfigFile
import Glibc
import NIOCore
import Synchronization
import System

/// Reads and watches configurations and keys. Any thread may use it.
final class ConfigurationFiles: Sendable {
  /// A file's inode, size and ctime, which reveal a write, replacement, chown or chmod. Empty for a missing file.
  private typealias Stamp = [Int]

  private struct State {
    /// The stamp of each file when it was last read, by path.
    var stamps: [String: Stamp] = [:]
    var keyFiles: Set<String> = []
    var hasUnapplied: Bool = false
  }

  private let options: AgentOptions
  private let state = Mutex<State>(State())

  private static let readTimeout: Duration = .seconds(10)
  private static let secondsBetweenLooks: UInt32 = 2
  /// Refused files are reread after this many polls: the cause may pass without an edit, as when a peer stops.
  private static let looksBetweenRetries: Int = 15

  init(_ options: AgentOptions) { self.options = options }

  /// Reads all files on this thread.
  func read(hostName: String) throws(ConfigurationErrors) -> ConfigurationSet {
    // The stamps are taken before reading, so that a change during the read is noticed afterwards.
    let before: [String: Stamp] = stamps()
    state.withLock { $0.stamps = before }
    let path: String = options.configuration
    let found: ConfigurationSet =
      options.isWitness
      ? try WitnessFiles(path: path, isLenient: options.helper != nil).load(hostName: hostName)
      : ConfigurationSet(clusters: [try LoadedConfiguration.load(path: path, hostName: hostName)])
    for key in found.clusters.flatMap({
      [$0.configuration.keyFile, $0.configuration.actionTokenFile].compactMap(\.self)
        + $0.configuration.bgpPasswordFiles
    }) {
      let stamp: Stamp = before[key] ?? Self.stamp(of: key)
      state.withLock { state in
        state.keyFiles.insert(key)
        state.stamps[key] = stamp
      }
    }
    return found
  }

  /// Reads on a thread of its own: a disk that does not answer must not keep the daemon from being stopped.
  ///
  /// - Parameter loop: The event loop that runs the timeout. It must not be the caller's thread.
  func readAgain(timedOn loop: any EventLoop) throws(ConfigurationErrors) -> ConfigurationSet {
    typealias Outcome = Result<ConfigurationSet, ConfigurationErrors>
    func failure(_ message: String, _ suggestion: String) -> Outcome {
      let path: String = options.configuration
      let cause = Diagnostic(
        file: path,
        position: .wholeFile,
        severity: .error,
        message: message,
        suggestion: suggestion
      )
      return .failure(ConfigurationErrors([cause]))
    }
    let overdue: Outcome = failure(
      "it could not be read within \(Self.readTimeout.readable)",
      "check whether the disk hangs"
    )
    let outcome: EventLoopPromise<Outcome> = loop.makePromise()
    let timer: Scheduled<Void> = loop.scheduleTask(in: TimeAmount(Self.readTimeout)) { outcome.succeed(overdue) }
    defer { timer.cancel() }
    let isStarted: Bool = SideThread.start { [self] in
      // If the timeout has already fulfilled the promise, this result is ignored.
      outcome.succeed(Outcome { () throws(ConfigurationErrors) in try read(hostName: HostName.current) })
    }
    if !isStarted { outcome.succeed(failure("no thread could be started to read it", "check the limit of processes")) }
    return try ((try? outcome.futureResult.wait()) ?? overdue).get()
  }

  /// Records whether a file on disk is unapplied, in which case the files are reread periodically.
  func note(hasUnapplied: Bool) { state.withLock { $0.hasUnapplied = hasUnapplied } }

  /// Polls the files on a new thread, and calls `changed` when they have changed or a refused file is due for a retry.
  func watch(_ changed: @escaping @Sendable () -> Void) {
    SideThread.insist { [self] in
      for look in 1... {
        sleep(Self.secondsBetweenLooks)
        let now: [String: Stamp] = stamps()
        let isWorthIt: Bool = state.withLock { state in
          defer { state.stamps = now }
          return now != state.stamps || state.hasUnapplied && look % Self.looksBetweenRetries == 0
        }
        if isWorthIt { changed() }
      }
    }
  }

  private func stamps() -> [String: Stamp] {
    let inside: [String] = options.isWitness ? WitnessDirectory(path: options.configuration).entries : []
    let paths: Set<String> = state.withLock { $0.keyFiles }.union(inside + [options.configuration])
    return Dictionary(uniqueKeysWithValues: paths.map { ($0, Self.stamp(of: $0)) })
  }

  private static func stamp(of path: String) -> Stamp {
    guard let descriptor: Int32 = try? openFile(path, O_PATH) else { return [] }
    defer { close(descriptor) }
    var status = stat()
    fstat(descriptor, &status)
    return [Int(truncatingIfNeeded: status.st_ino), status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec]
  }
}
