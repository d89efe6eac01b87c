// Tells the node, the journal and the status which of the configured programs cannot run.

import Base
import ConfigFile
import ControlServer
import Glibc
import Heartbeats
import Journal
import NIOCore
import Settings
import System

/// Knows which programs cannot run on this host. Used on the heartbeat loop only.
final class HostPrograms: HostService {
  private let journal: JournalService
  /// Nil if no programs are configured.
  private var watch: ProgramWatch?
  private var faults: ProgramWatch.Faults = [:]

  init(_ journal: JournalService) { self.journal = journal }

  func start(on host: OpenedHost, for driver: NodeDriver) {
    didConfigure(driver.settings, for: driver)
    // Wait for the first test, or this node might take a group from a working master. No heartbeat is due yet.
    for _ in 0..<500 where watch != nil && watch?.faults == nil { usleep(1000) }
    update(driver)
  }

  func didConfigure(_ settings: ClusterSettings, for driver: NodeDriver) {
    stop()
    let programs: [NamedProgram] = settings.ownGroups.flatMap(\.programs)
    let both = NIOLoopBound((self, driver), eventLoop: driver.eventLoop)
    let changed: @Sendable () -> Void = { both.execute { $0.0.update($0.1) } }
    watch = programs.isEmpty ? nil : ProgramWatch(changed: changed)
    driver.eventLoop.retry { [weak watch] in watch?.start(programs) ?? true }
    if watch == nil, !faults.isEmpty { changed() }
  }

  func stop() { watch?.cancel() }

  func report(to snapshot: inout Snapshot) {
    let node: String = snapshot.settings.node.name
    for (program, fault) in faults {
      snapshot.programFaults[program.group, default: []].append(Self.text(program, fault, on: node))
    }
  }

  private func update(_ driver: NodeDriver) {
    guard let found: ProgramWatch.Faults = watch == nil ? [:] : watch?.faults else { return }
    var verdicts: [String: ProgramVerdict] = [:]
    for program in faults.keys { verdicts[program.group] = .sound }
    for (program, fault) in found {
      if faults[program] != fault {
        journal.note(.program(group: program.group, fault: Self.text(program, fault, on: driver.settings.node.name)))
      }
      if case .cannotRun = fault, program.isEssential { verdicts[program.group] = .cannotTakeOver }
      if verdicts[program.group] != .cannotTakeOver { verdicts[program.group] = .impaired }
    }
    faults = found
    for (group, verdict) in verdicts {
      if verdict == .sound { journal.note(.program(group: group, fault: nil)) }
      driver.handle(.host(.programs(group: WireID(name: group), verdict)))
    }
  }

  private static func text(_ program: NamedProgram, _ fault: ProgramFault, on node: String) -> String {
    switch fault {
    case .cannotRun(let cause): "\(program.name) cannot run on \(node): \(cause)"
    case .confined(let cause): "\(program.name) is kept in the helper's sandbox on \(node): \(cause)"
    }
  }
}
