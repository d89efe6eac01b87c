// Builds status reports. The node and the hooks are read on their own loops, and the report is assembled on the control
// loop to keep that cost off the heartbeat loop.

import Base
import ConfigFile
import Control
import Election
import Journal
import LinuxNetwork
import NIOCore
import Probes
import Settings
import System

/// Reports on the cluster as seen from here. Used on the control loop only.
package final class StatusService: Sendable {
  /// Asks for the state of each group's hooks, which comes on some thread.
  package typealias HookReports = @Sendable (@escaping @Sendable ([String: [HookReport]]) -> Void) -> Void

  /// Knows whether actions are enabled.
  package let actions: ActionGuard
  private let journal: JournalService
  private let store: StateStore
  private let hooks: HookReports
  private let arbiter: @Sendable () -> ArbiterState?
  private let eventLoop: any EventLoop
  /// On the boot clock, so that a step of the wall clock leaves the uptime alone.
  private let started: Instant = BootClock.now
  private let connected: NIOLoopBoundBox<(any NodeAccess)?>
  private let files: NIOLoopBoundBox<(loaded: String?, unapplied: UnappliedFile?, upcoming: UpcomingAddresses)>
  private let problems: NIOLoopBoundBox<(prober: String?, helper: String?)>

  package init(
    _ journal: JournalService,
    _ store: StateStore,
    hooks: @escaping HookReports,
    arbiter: @escaping @Sendable () -> ArbiterState?,
    on eventLoop: any EventLoop
  ) {
    (self.journal, self.store) = (journal, store)
    actions = ActionGuard { journal.note(.action($0)) }
    self.hooks = hooks
    self.arbiter = arbiter
    self.eventLoop = eventLoop
    connected = .makeBoxSendingValue(nil, eventLoop: eventLoop)
    problems = .makeBoxSendingValue((nil, nil), eventLoop: eventLoop)
    files = .makeBoxSendingValue((nil, nil, UpcomingAddresses(nil)), eventLoop: eventLoop)
  }

  /// Any thread may call this.
  package func connect(_ node: any NodeAccess) {
    eventLoop.execute { [connected] in connected.value = node }
  }

  /// Learns which file was loaded, and which one on disk is not in force. Any thread may call this.
  ///
  /// - Parameter onDisk: The settings of a valid file that is not in force.
  package func show(loaded: String, unapplied: UnappliedFile?, onDisk: ClusterSettings?) {
    let upcoming = UpcomingAddresses(onDisk)
    eventLoop.execute { [files] in files.value = (loaded, unapplied, upcoming) }
  }

  /// Learns why no prober works, or with nil that one does. Any thread may call this.
  package func show(proberProblem: String?) {
    eventLoop.execute { [problems] in problems.value.prober = proberProblem }
  }

  /// Learns the same of the helper.
  package func show(helperProblem: String?) {
    eventLoop.execute { [problems] in problems.value.helper = helperProblem }
  }

  /// The node; throws while there is none.
  package func node() throws(Failure) -> any NodeAccess {
    guard let node = connected.value else {
      throw Failure(.busy, "the agent is starting", hint: "ask again in a moment")
    }
    return node
  }

  /// Takes a look at how things stand now; hands it over on the control loop.
  package func look(_ completion: @escaping @Sendable (Result<Snapshot, Failure>) -> Void) {
    let node: any NodeAccess
    do throws(Failure) {
      node = try self.node()
    } catch {
      return completion(.failure(error))
    }
    node.snapshot { [hooks, arbiter, eventLoop] snapshot in
      hooks { reports in
        eventLoop.execute {
          var snapshot = snapshot
          snapshot.hooks = reports
          snapshot.arbiter = arbiter()
          if !snapshot.settings.node.isWitness {
            let vips: [VirtualAddress] = snapshot.settings.ownGroups.flatMap(\.virtualAddresses)
            snapshot.quietAddresses = InstalledAddress.quiet(among: Set(vips.map(\.address)))
            snapshot.binds = BindCheck()
          }
          completion(.success(snapshot))
        }
      }
    }
  }

  /// The report on what was seen.
  ///
  /// - Parameters:
  ///   - group: The one group to report on; all when nil.
  ///   - isWanted: Leaves out the groups that the caller would not read.
  /// - Throws: When there is no such group.
  package func report(
    _ snapshot: Snapshot,
    only group: String? = nil,
    where isWanted: (GroupSettings) -> Bool = { _ in true }
  ) throws(Failure) -> StatusReport {
    if let group, snapshot.node.group(group) == nil {
      throw .unknownGroup(group, known: snapshot.node.groups.map(\.settings.name))
    }
    journal.noteClock()
    let start: Timestamp = snapshot.time + (started - BootClock.now)
    var report = snapshot.report(started: start, probeChanges: journal.probeChanges) {
      (group == nil || $0.name == group) && isWanted($0)
    }
    for index in report.groups.indices {
      let name: String = report.groups[index].name
      for place in report.groups[index].nodes.indices where report.groups[index].nodes[place].state != .master {
        let member: String = report.groups[index].nodes[place].node
        report.groups[index].nodes[place].lastServed = store.lastServed(name, by: member)
      }
    }
    report.actions = actions.isEnabled
    report.bgp = BGPAccount(snapshot).report
    report.safetyProblem = SafetyAdvice(snapshot.settings).map { "\($0.problem); \($0.remedy)" }
    (report.proberProblem, report.helperProblem) = (problems.value.prober, problems.value.helper)
    report.journal = journal.health
    report.memoryProblem = Memory.problem
    report.stateProblem = journal.writer.stateProblem
    (report.configurationFile, report.unappliedFile) = (files.value.loaded, files.value.unapplied)
    return report.addingStopVerdict { (name: String, successor: GroupNodeReport) -> Bool in
      guard let index = snapshot.settings.nodes.firstIndex(where: { $0.name == successor.node }),
        let missing: MissingAddresses = snapshot.node.group(name)?.missing[index]
      else { return false }
      return files.value.upcoming.include(missing, of: name, isRegrouped: successor.elsewhere != nil)
    }
  }
}
