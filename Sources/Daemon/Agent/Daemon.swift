// The daemon from its start to its end: `run` names the stages.
//
// Threads: the heartbeat loop owns the node, its sockets and its timers, and does nothing that could block; the kernel's thread
// works on netlink; one loop probes, and has helpers where something is watched; one serves the control socket and the journal,
// and another one runs hooks; one thread writes log and state file; one waits for news from the kernel, one for the guardian's
// end; each command that runs has one; the main thread waits for signals.

import Base
import Configuration
import Control
import ControlServer
import Election
import Guardian
import Health
import Journal
import LinuxNetwork
import Logging
import NIOCore
import NIOPosix
import Probes
import Settings
import System

/// A running daemon. Used on the main thread.
package final class Daemon {
  private let options: AgentOptions
  private let logger: Logger
  private let guardian: GuardianLink
  private let manager: ServiceManager
  private let heartbeats = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  /// What an earlier incarnation left.
  private let memory: StateFile
  private let services: Services
  private let claim: InstanceLock

  /// Runs the daemon until it has to stop; to be called on the main thread, before any other thread exists.
  ///
  /// - Parameter guardian: The connection to the guardian that started this process.
  /// - Throws: Why it could not begin. Nothing was changed then.
  package static func run(_ options: AgentOptions, guardian: GuardianLink) throws(AgentError) {
    let logger = Logger(label: "batond") { _ in StandardErrorLog() }
    FileLimit.raise()
    let signals = Signals.block()
    let manager = ServiceManager()
    let beginning = Startup(
      path: options.configuration,
      logger: logger,
      signals: signals,
      manager: manager,
      guardian: guardian
    )
    let read = { (name: String) throws(ConfigurationErrors) in
      try LoadedConfiguration.load(path: options.configuration, hostName: name)
    }
    guard let loaded = try beginning.load(read) else { return }
    let configuration = loaded.configuration
    for warning in configuration.warnings { logger.warning("\(warning)") }
    for lack in Platform.current.shortfalls(isWitness: false) { logger.warning("\(lack.message); \(lack.suggestion)") }
    do {
      let daemon = try Daemon(options, configuration.settings, guardian, manager, logger)
      let server = try daemon.openControlSocket(for: configuration.controlGroup)
      daemon.watchGuardian()
      let host = try daemon.openHost(configuration)
      let node = try daemon.startNode(loaded, on: host)
      let probes = daemon.startProbes(configuration, for: node)
      daemon.reportReady(configuration.settings, node)
      try daemon.obey(signals, configuration, node, probes)
      host.kernel.finish()
      try daemon.close(probes, server)
    } catch {
      throw .system("\(error)")
    }
  }

  // MARK: Before anything is touched

  private init(
    _ options: AgentOptions,
    _ settings: ClusterSettings,
    _ guardian: GuardianLink,
    _ manager: ServiceManager,
    _ logger: Logger
  ) throws {
    (self.options, self.guardian, self.manager, self.logger) = (options, guardian, manager, logger)
    claim = try InstanceLock(settings, directories: [options.runtimeDirectory, options.stateDirectory], logger)
    memory = StateFile.remembered(in: options.stateDirectory, logger)
    services = Services(memory, stateDirectory: options.stateDirectory, logger: logger)
  }

  /// Whoever has the socket has the directory: a second daemon fails here, unless the first is just ending.
  private func openControlSocket(for group: String?) throws -> SocketServer {
    let isServed = { (error: any Error) in if case ControlServerError.alreadyServed = error { true } else { false } }
    return try InstanceLock.retry(until: BootClock.now + InstanceLock.patience, while: isServed) {
      try SocketServer.start(
        runtimeDirectory: options.runtimeDirectory,
        group: group,
        handler: services.router,
        on: services.eventLoop
      ).wait()
    }
  }

  private func watchGuardian() {
    let journal = services.journal
    if let memory = guardian.program.memory, let flight = FlightMemory.flight(in: memory) {
      SideThread.start { [flights = services.flights] in _ = try? flights.keep(flight, because: "the agent died") }
    }
    if let report = guardian.crashReport { journal.note(.agentDied(report)) }
    guardian.begin { [manager] news in
      journal.note(.guardian(news))
      if case .replaced(_, _, let pid, _) = news { manager.mainProcess(pid) }
    }
  }

  // MARK: The host

  /// The kernel's tables as the node begins with them, and the news since.
  private struct OpenedHost {
    let kernel: Kernel
    let news: NetworkWatch
    let links: [Link]
    let addresses: [InstalledAddress]
    let isRealtime: Bool
  }

  private func openHost(_ configuration: NodeConfiguration) throws -> OpenedHost {
    let isRealtime = configuration.realtime && raise(heartbeats.next())
    let kernel = try Kernel { [journal = services.journal] in journal.note(.routing($0)) }
    services.balancing.connect(kernel)
    if isRealtime { kernel.perform { _ = Realtime.raiseThread() } }
    try removeForgotten(configuration.settings, kernel)
    // Before the tables are read, so that nothing is missed in between.
    let news = NetworkWatch(try NetworkMonitor())
    return OpenedHost(
      kernel: kernel,
      news: news,
      links: try kernel.links(),
      addresses: try kernel.addresses(),
      isRealtime: isRealtime
    )
  }

  /// Has the heartbeat loop run before ordinary threads. Whether that is permitted.
  private func raise(_ loop: any EventLoop) -> Bool {
    let refusals = [
      (try? loop.submit { Realtime.raiseThread() }.wait()) ?? nil, Realtime.lockMemory(),
    ].compactMap { $0 }
    for refusal in refusals { logger.warning("realtime was asked for and is not permitted: \(refusal)") }
    return refusals.isEmpty
  }

  /// Takes away what an earlier incarnation may have left and the configuration does not mention any more; what it does
  /// mention, the groups themselves take away. Only addresses with Baton's tag are touched.
  private func removeForgotten(_ settings: ClusterSettings, _ kernel: Kernel) throws {
    removeRouting(settings, kernel)
    let configured = Set(settings.groups.flatMap(\.virtualAddresses).map(\.identity))
    let here = Set(try kernel.addresses().filter(\.isOurs).map(\.address))
    let stale = memory.addresses.compactMap { VirtualAddress($0) }.filter { former in
      here.contains(former.address) && !configured.contains(former.identity)
    }
    guard !stale.isEmpty else { return }
    logger.warning("removing what an earlier incarnation left behind: \(stale.map { "\($0)" }.joined(separator: ", "))")
    kernel.change(stale, present: false, for: .zero) { [logger] failure in
      if let failure { logger.error("\(failure)") }
    }
  }

  /// Takes away the routes, rules and interfaces that an earlier incarnation may have left. Whoever gets the addresses adds them anew.
  private func removeRouting(_ settings: ClusterSettings, _ kernel: Kernel) {
    let entries = Set(memory.routing.compactMap { RoutingEntry($0) } + settings.resources)
    guard !entries.isEmpty else { return }
    for (entry, cause) in kernel.withdraw(Array(entries)) {
      if let cause {
        logger.error("remove \(entry): \(cause)")
      } else {
        logger.warning("removed what an earlier incarnation left behind: \(entry)")
      }
    }
  }

  // MARK: The node

  private func startNode(_ loaded: LoadedConfiguration, on host: OpenedHost) throws -> RunningNode {
    let settings = loaded.configuration.settings
    services.configure(settings)
    let loop = heartbeats.next()
    let running = try loop.submit { [services, guardian, manager, memory, settings] in
      let transport = try HeartbeatTransport(settings, loaded.keys, on: loop)
      // An earlier incarnation may have left its addresses, and an open gate.
      let lease = HostLease(settings, services.journal)
      var gated = settings
      gated.isGated = lease.state.isOn
      let bootID = UInt64.random(in: 1...UInt64.max)
      let now = BootClock.now
      let node = LocalNode(
        Node(settings: gated, bootID: bootID, memory: memory.memory(at: now), at: now),
        host: HostEffects(
          transport: transport,
          kernel: host.kernel,
          lease: lease,
          guardian: guardian,
          services: services,
          didLeave: { Signals.finish() }
        ),
        isRealtime: host.isRealtime,
        memory: guardian.program.memory,
        on: loop
      )
      node.start(links: host.links, addresses: host.addresses, manager: manager)
      return RunningNode(node: node.bound, bootID: bootID, isGated: lease.state.isOn, isRealtime: host.isRealtime)
    }.wait()
    // Not before: an agent that could not begin is not to be started again.
    guardian.setDuties(running.duties(settings))
    host.news.start(services.journal) { events in running.node.execute { $0.networkChanged(events) } }
    return running
  }

  private func startProbes(_ configuration: NodeConfiguration, for running: RunningNode) -> ProbeRunner {
    let start: @Sendable () throws(Errno) -> StartedProber = { [program = guardian.program] () throws(Errno) in
      try program.startProber()
    }
    let warnings: ProbeWarnings = ProbeWarnings()
    let probes = ProbeRunner(watching: Trackers.client, prober: start) {
      [journal = services.journal, balancing = services.balancing] results in
      let own = results.filter { $0.key.server == nil }
      if !own.isEmpty { running.node.execute { $0.probed(own) } }
      balancing.take(results)
      for line in warnings.news(in: results) { journal.warn(line) }
      for (_, result) in results { if case .notAsked(let cause) = result.outcome { journal.note(.shortage(cause)) } }
    }
    probes.update(configuration.settings.probeSpecifications, atOnce: configuration.probesAtOnce)
    services.store.keepAgent(running.bootID)
    services.arbiter.connect(probes, configuration, incarnation: running.bootID, after: memory.predecessor) { news in
      running.node.execute { node in node.driver.handle([.arbiter(news)]) }
    }
    services.connect(NodeHandle(node: running.node), probes, manager)
    return probes
  }

  private func reportReady(_ settings: ClusterSettings, _ running: RunningNode) {
    // The guardian may be another one than the service manager started.
    manager.mainProcess(guardian.pid)
    manager.ready()
    // By then the first heartbeats and verdicts have passed, and what they need is known.
    if !running.isRealtime { services.eventLoop.scheduleTask(in: .seconds(1)) { Memory.releaseProgramText() } }
    services.journal.inform("\(settings.node.name) takes part in cluster \(settings.cluster)")
  }

  // MARK: Until the end

  /// Obeys signals until the node has left.
  private func obey(
    _ signals: Signals,
    _ configuration: NodeConfiguration,
    _ running: RunningNode,
    _ probes: ProbeRunner
  ) throws {
    let load = ProbeLoadWatch(probes, services)
    let reload = Reload(
      path: options.configuration,
      services: services,
      guardian: guardian,
      running: running,
      probes: probes
    )
    var configuration = configuration
    signals.obey { signal in
      switch signal {
      case .reload:
        manager.reloading()
        configuration = reload.perform(from: configuration)
        manager.ready()
      case .stop:
        manager.stopping()
        running.node.execute { $0.leave() }
      }
    }
    guardian.rest()
    try load.stop()
  }

  private func close(_ probes: ProbeRunner, _ server: SocketServer) throws {
    if let memory = guardian.program.memory { FlightMemory.clear(memory) }
    probes.stop()
    try services.close()
    try server.stop().wait()
  }
}
