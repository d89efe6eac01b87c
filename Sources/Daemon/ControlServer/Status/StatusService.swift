// How things stand, for whoever asks: the node is looked at on its own loop, the hooks on theirs, and the report is made on the
// control loop, so that its cost never falls on the heartbeat loop.

import Control
import NIOCore
import System

/// Reports on the cluster as seen from here. Used on the control loop only.
final class StatusService: Sendable {
  private let journal: JournalService
  private let hooks: HookService
  private let arbiter: ArbiterService
  private let eventLoop: any EventLoop
  private let started = Timestamp.now
  private let connected: NIOLoopBoundBox<(any NodeAccess)?>

  init(_ journal: JournalService, _ hooks: HookService, _ arbiter: ArbiterService, on eventLoop: any EventLoop) {
    self.journal = journal
    self.hooks = hooks
    self.arbiter = arbiter
    self.eventLoop = eventLoop
    connected = .makeBoxSendingValue(nil, eventLoop: eventLoop)
  }

  /// Gets to know the node. Any thread may call this.
  func connect(_ node: any NodeAccess) {
    eventLoop.execute { [connected] in connected.value = node }
  }

  /// The node; throws while there is none.
  func node() throws(Failure) -> any NodeAccess {
    guard let node = connected.value else {
      throw Failure(.busy, "the agent is starting", hint: "ask again in a moment")
    }
    return node
  }

  /// Takes a look at how things stand now; hands it over on the control loop.
  func look(_ completion: @escaping @Sendable (Result<Snapshot, Failure>) -> Void) {
    let node: any NodeAccess
    do throws(Failure) {
      node = try self.node()
    } catch {
      return completion(.failure(error))
    }
    node.snapshot { [hooks, arbiter, eventLoop] snapshot in
      hooks.reports { reports in
        eventLoop.execute {
          var snapshot = snapshot
          snapshot.hooks = reports
          snapshot.arbiter = arbiter.current
          snapshot.quietAddresses = InterfaceAddress.quiet()
          completion(.success(snapshot))
        }
      }
    }
  }

  /// The report on what was seen.
  ///
  /// - Parameter group: The one group to report on; all when nil.
  /// - Throws: When there is no such group.
  func report(_ snapshot: Snapshot, only group: String? = nil) throws(Failure) -> StatusReport {
    if let group, snapshot.node.group(group) == nil {
      throw .unknownGroup(group, known: snapshot.node.groups.map(\.settings.name))
    }
    var report = snapshot.report(started: started, probeChanges: journal.probeChanges, only: group)
    report.journal = journal.health
    report.stateProblem = journal.recorder.stateProblem
    return report
  }
}
