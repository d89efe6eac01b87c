// Startup of a serving node: reports and removes the last agent's leftovers, and reads the kernel's tables.

import Base
import ConfigFile
import Journal
import LinuxNetwork
import Logging
import NIOCore
import Settings
import System

extension OpenedHost {
  /// - Parameter memory: The state file of the previous incarnation.
  init(
    _ configuration: NodeConfiguration,
    _ memory: StateFile,
    _ guardian: GuardianLink,
    _ services: Services,
    _ process: ProcessContext
  ) throws {
    self.guardian = guardian
    Self.watch(guardian, services, process.manager)
    isRealtime = configuration.realtime && Self.raise(process.heartbeats, process.logger)
    kernel = try Kernel { [journal = services.journal] in journal.note(.routing($0)) }
    services.balancing.connect(kernel)
    if isRealtime { kernel.perform { _ = Realtime.raiseThread() } }
    Self.removeRouting(configuration.settings, memory, kernel, process.logger)
    try Self.removeForgotten(configuration.settings, memory, kernel, process.logger)
    // The monitor is opened before the addresses are read, so that no change in between is missed.
    let monitor = try NetworkMonitor(configuration.settings.networkScope)
    links = monitor.links
    addresses = try kernel.addresses(on: Set(links.map(\.index)))
    news = NetworkWatch(consume monitor)
  }

  private static func watch(_ guardian: GuardianLink, _ services: Services, _ manager: ServiceManager) {
    let journal = services.journal
    if let memory = guardian.program.memory, let flight = FlightMemory.flight(in: memory) {
      SideThread.insist { [flights = services.flights] in _ = try? flights.keep(flight, because: "the agent died") }
    }
    if let report = guardian.crashReport { journal.note(.agentDied(report)) }
    guardian.begin(under: manager) { news in
      journal.note(.guardian(news))
      if case .replaced(_, _, let pid, _) = news { manager.mainProcess(pid) }
    }
  }

  /// Gives the heartbeat loop real-time priority. Returns whether that was permitted, and memory is locked.
  private static func raise(_ loop: any EventLoop, _ logger: Logger) -> Bool {
    let refusals = [
      (try? loop.submit { Realtime.raiseThread() }.wait()) ?? nil,
      Memory.problem.map { "lock memory: \($0); raise LimitMEMLOCK or grant CAP_IPC_LOCK" },
    ].compactMap { $0 }
    for refusal in refusals { logger.warning("real-time scheduling is configured but not permitted: \(refusal)") }
    return refusals.isEmpty
  }

  /// Removes an earlier incarnation's VIPs that are no longer configured; the groups remove the configured ones. Only
  /// addresses with Baton's tag are touched.
  private static func removeForgotten(
    _ settings: ClusterSettings,
    _ memory: StateFile,
    _ kernel: Kernel,
    _ logger: Logger
  ) throws {
    let configured = Set(settings.groups.flatMap(\.virtualAddresses).map(\.identity))
    let here = Set(try kernel.addresses(where: { $0.isOurs }).map(\.address))
    let stale = memory.addresses.compactMap { VirtualAddress($0) }.filter { former in
      here.contains(former.address) && !configured.contains(former.identity)
    }
    guard !stale.isEmpty else { return }
    logger.warning("removing leftovers of a previous run: \(stale.map { "\($0)" }.joined(separator: ", "))")
    kernel.change(stale, present: false, for: .zero) { failure in
      if let failure { logger.error("\(failure)") }
    }
  }

  /// Removes routes, rules and interfaces left by an earlier incarnation. The next master adds them again.
  private static func removeRouting(
    _ settings: ClusterSettings,
    _ memory: StateFile,
    _ kernel: Kernel,
    _ logger: Logger
  ) {
    let entries = Set(memory.routing.compactMap { RoutingEntry($0) } + settings.resources)
    guard !entries.isEmpty else { return }
    for (entry, cause) in kernel.withdraw(Array(entries)) {
      if let cause {
        logger.error("remove \(entry): \(cause)")
      } else {
        logger.warning("removed a leftover of a previous run: \(entry)")
      }
    }
  }
}
