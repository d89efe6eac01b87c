// Maps the files on disk to the clusters of this process: one for a serving node, any number for a witness.

import Base
import ConfigFile
import Control
import ControlServer
import Logging
import Synchronization

/// The cluster members that run in this process. Used on the main thread.
final class Membership {
  /// Counts the members that have not left yet.
  private final class Remaining: Sendable {
    let count = Atomic<Int>(0)
  }

  /// The members, by cluster name.
  private(set) var members: [String: ClusterMember] = [:]
  private let process: ProcessContext
  private let requests: RequestQueue
  private let remaining = Remaining()

  init(_ process: ProcessContext, _ requests: RequestQueue) { (self.process, self.requests) = (process, requests) }

  /// Joins the clusters that were found at startup.
  ///
  /// - Throws: When none of them could be joined.
  func start(_ found: ConfigurationSet, _ startup: Startup) throws {
    log(found.complaints)
    var failure: (any Error)?
    for loaded in found.clusters {
      do {
        try join(loaded, during: startup)
      } catch {
        if error is Startup.Stopped { throw error }
        failure = error
      }
    }
    if let failure, members.isEmpty { throw failure }
  }

  /// Compares the files on disk with the running configurations. Every member's status shows the result.
  ///
  /// - Parameters:
  ///   - only: The cluster to report on; nil for all clusters, including new ones.
  ///   - requester: The user or signal that asked for a reload; nil compares without applying.
  /// - Returns: The report on those clusters, with its fingerprint left empty.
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

  /// Adds the files that belong to no running cluster to the report, and joins their clusters if `applies` is set.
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
        try join(loaded, during: nil)
        report.changes = (report.changes ?? []) + ["joined cluster \(loaded.cluster)"]
        report.diagnostics += loaded.configuration.warnings.map(\.description)
      } catch {
        report.refusals.append(UnappliedFile(path: loaded.path, cause: .invalid, reason: "\(error)"))
      }
    }
  }

  private func join(_ loaded: LoadedConfiguration, during startup: Startup?) throws {
    for warning in loaded.configuration.warnings { process.logger.warning("\(warning)") }
    let cluster: String = loaded.cluster
    do {
      members[cluster] = try ClusterMember(loaded, process, during: startup) {
        [requests] check, all, peer, reply in
        requests.post(.reload(cluster: cluster, check: check, all: all, process: peer.process, reply: reply))
      } didLeave: { [remaining] in
        if remaining.count.subtract(1, ordering: .relaxed).newValue == 0 { Signals.finish() }
      }
      remaining.count.add(1, ordering: .relaxed)
    } catch {
      // Only a witness logs the error here. A serving node exits with the error and prints it then.
      if process.options.isWitness, !(error is Startup.Stopped) { process.logger.error("\(error)") }
      throw error
    }
  }

  private func log(_ complaints: [Diagnostic]) {
    for complaint in complaints { process.logger.error("\(complaint.withoutValues)") }
    if !complaints.isEmpty { process.logger.error("these files are ignored until the errors are fixed") }
  }
}

/// Requests from other threads to the main thread, which is woken by a signal.
final class RequestQueue: Sendable {
  enum Request: Sendable {
    /// The files may have changed.
    case look
    /// A `reload` request from a cluster's control socket.
    case reload(cluster: String, check: Bool, all: Bool, process: Int32, reply: @Sendable (Response) -> Void)
  }

  private let waiting = BatchQueue<Request>()

  func post(_ request: Request) {
    _ = waiting.add(request)
    Signals.wake()
  }

  /// Removes and returns all waiting requests, oldest first.
  func take() -> [Request] { waiting.takeAll() }
}

extension UnappliedFile {
  /// Describes a configuration with errors, in itself or in a file that it names. The reason quotes the first error.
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
