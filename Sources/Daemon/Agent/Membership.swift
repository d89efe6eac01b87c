// Maps the files on disk to the clusters of this process: one for a serving node, any number for a witness.

import Base
import ConfigFile
import Control
import ControlServer
import Logging
import Synchronization

/// The members of a process. Used on the main thread.
final class Membership {
  /// Counts the members that have not left yet.
  private final class Remaining: Sendable {
    let count = Atomic<Int>(0)
  }

  /// By the names of their clusters.
  private(set) var members: [String: ClusterMember] = [:]
  private let process: ProcessContext
  private let requests: RequestQueue
  private let remaining = Remaining()

  init(_ process: ProcessContext, _ requests: RequestQueue) { (self.process, self.requests) = (process, requests) }

  /// Joins the clusters of the start.
  ///
  /// - Throws: When none of them could be joined.
  func start(_ found: ConfigurationSet) throws {
    log(found.complaints)
    var failure: (any Error)?
    for loaded in found.clusters {
      do { try join(loaded) } catch { failure = error }
    }
    if let failure, members.isEmpty { throw failure }
  }

  /// Compares the files with what runs. Every member's status shows the result.
  ///
  /// - Parameters:
  ///   - only: The cluster that is asked about; nil for all, and for those that are new.
  ///   - requester: The user or signal that has their files applied; nil only compares.
  /// - Returns: The verdict on them, without a fingerprint.
  func review(_ found: ConfigurationSet, only: String?, appliedBy requester: String?) -> ReloadReport {
    var report = ReloadReport(configuration: "")
    let running = Set<String>(members.keys)
    var claimed: Set<String> = []
    for (name, member) in members.sorted(by: { $0.key < $1.key }) {
      let successor: ConfigurationSet.Successor = found.successor(of: name, at: member.path, running: running)
      if case .loaded(let new) = successor { claimed.insert(new.path) } else { claimed.insert(member.path) }
      let isAsked: Bool = only == nil || only == name
      let (refusal, diagnostics, changes) = member.review(successor, appliedBy: isAsked ? requester : nil)
      guard isAsked else { continue }
      if let changes {
        report.changes = (report.changes ?? []) + changes.map { members.count > 1 ? "\(name): \($0)" : $0 }
      }
      if let refusal { report.refusals.append(refusal) }
      report.diagnostics += diagnostics.map(\.description)
    }
    if only == nil { reviewNew(found, except: claimed, applies: requester != nil, &report) }
    report.diagnostics = report.diagnostics.uniqued()
    return report
  }

  /// Adds the verdict on the files that no member has.
  private func reviewNew(
    _ found: ConfigurationSet,
    except claimed: Set<String>,
    applies: Bool,
    _ report: inout ReloadReport
  ) {
    for (path, mistakes) in found.mistakes.sorted(by: { $0.key < $1.key }) where !claimed.contains(path) {
      if applies { log(mistakes) }
      report.refusals.append(UnappliedFile(path: path, mistakes: mistakes))
      report.diagnostics += mistakes.map(\.description)
    }
    for loaded in found.clusters where !claimed.contains(loaded.path) {
      guard applies else {
        report.refusals.append(UnappliedFile(changed: loaded.path))
        continue
      }
      do {
        try join(loaded)
        report.changes = (report.changes ?? []) + ["joined cluster \(loaded.cluster)"]
        report.diagnostics += loaded.configuration.warnings.map(\.description)
      } catch {
        report.refusals.append(UnappliedFile(path: loaded.path, cause: .invalid, reason: "\(error)"))
      }
    }
  }

  private func join(_ loaded: LoadedConfiguration) throws {
    for warning in loaded.configuration.warnings { process.logger.warning("\(warning)") }
    let cluster: String = loaded.cluster
    do {
      members[cluster] = try ClusterMember(loaded, process) { [requests] check, all, peer, reply in
        requests.post(.reload(cluster: cluster, check: check, all: all, process: peer.process, reply: reply))
      } didLeave: { [remaining] in
        if remaining.count.subtract(1, ordering: .relaxed).newValue == 0 { Signals.finish() }
      }
      remaining.count.add(1, ordering: .relaxed)
    } catch {
      // A serving node ends with it, and says so then.
      if process.options.isWitness { process.logger.error("\(error)") }
      throw error
    }
  }

  private func log(_ complaints: [Diagnostic]) {
    for complaint in complaints { process.logger.error("\(complaint.withoutValues)") }
    if !complaints.isEmpty { process.logger.error("these files are ignored until the errors are fixed") }
  }
}

/// What other threads leave for the main thread, which waits for signals.
final class RequestQueue: Sendable {
  enum Request: Sendable {
    /// The files may have changed.
    case look
    /// The request `reload`, on the control socket of a cluster.
    case reload(cluster: String, check: Bool, all: Bool, process: Int32, reply: @Sendable (Response) -> Void)
  }

  private let waiting = BatchQueue<Request>()

  func post(_ request: Request) {
    _ = waiting.add(request)
    Signals.wake()
  }

  /// All that are waiting, oldest first.
  func take() -> [Request] { waiting.takeAll() }
}

extension UnappliedFile {
  /// A configuration with errors, in it or in a file that it names. The first one stands for all.
  init(path: String, mistakes: [Diagnostic]) {
    let errors: [Diagnostic] = mistakes.filter { $0.severity == .error }.map(\.withoutValues)
    let reason: String =
      errors.first.map { (first: Diagnostic) in
        let place: [String] = (first.file == path ? [] : [first.file]) + (first.line > 0 ? ["line \(first.line)"] : [])
        return (place + [first.message]).joined(separator: ": ") + (first.suggestion.map { "; " + $0 } ?? "")
      } ?? "it is invalid"
    self.init(path: path, cause: .invalid, reason: reason + (errors.count > 1 ? " (and \(errors.count - 1) more)" : ""))
  }
}
