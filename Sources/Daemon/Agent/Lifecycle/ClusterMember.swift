// Membership of one cluster: the node, its files, its control socket and, except on a witness, its host.

import Base
import ConfigFile
import Control
import ControlServer
import Election
import Journal
import NIOCore
import Settings
import System

/// A running node with its services. Used on the main thread.
final class ClusterMember {
  let services: Services
  private var loaded: LoadedConfiguration
  /// The file on disk that differs from the running configuration, if any.
  private(set) var unapplied: UnappliedFile?
  private let lock: InstanceLock
  private let server: SocketServer
  private let node: NIOLoopBound<LocalNode>
  /// Nil for a witness.
  private let host: RunningHost?
  private var ports: BoundHealthPorts

  /// Joins the cluster.
  ///
  /// - Parameters:
  ///   - startup: Nil if a reload joins the cluster.
  ///   - reloader: Handles `reload` requests from the control socket.
  ///   - didLeave: Called on some thread when the node has left.
  /// - Throws: If the node cannot start.
  init(
    _ loaded: LoadedConfiguration,
    _ process: ProcessContext,
    during startup: Startup?,
    reloader: @escaping Reloader,
    didLeave: @escaping @Sendable () -> Void
  ) throws {
    let (configuration, settings, options) = (loaded.configuration, loaded.configuration.settings, process.options)
    self.loaded = loaded
    let loader = StateLoader(configuration, process, startup)
    lock = try InstanceLock(settings, stateDirectory: loader.state, process.logger) { try loader.makeDirectories() }
    let memory: StateFile = try loader.load()
    let ports: BoundHealthPorts = try InstanceLock.bind(\.cause) { () throws(HealthPortError) in
      try BoundHealthPorts(settings)
    }
    self.ports = ports
    // A witness's disk may be a memory card that fifty clusters share.
    let signOfLife: TimeAmount = options.isWitness ? .minutes(1) : JournalService.signOfLife
    let services = Services(
      memory,
      stateDirectory: loader.state,
      log: .standardError,
      threads: process.threads,
      signOfLife: signOfLife
    )
    self.services = services
    services.show(loaded: loaded.path)
    services.router.connect(reloader: reloader)
    server = try Self.serve(loader.runtime, configuration, services)
    let opened: OpenedHost? = try process.guardian.map { try OpenedHost(configuration, memory, $0, services, process) }
    services.configure(settings)
    services.configure(actionToken: loaded.actionToken)
    let bootID = UInt64.random(in: 1...UInt64.max)
    let (node, isGated) = try process.heartbeats.submit { [loop = process.heartbeats, sockets = process.sockets] in
      let transport = try HeartbeatTransport(
        settings,
        loaded.keys,
        on: loop,
        sharing: sockets?.value
      )
      let effects: NodeEffects = Self.effects(settings, transport, opened, services, didLeave: didLeave)
      effects.host?.healthPorts.configure(ports)
      let node = LocalNode(Self.node(settings, bootID: bootID, memory, effects), effects, on: loop)
      node.start(on: opened)
      return (node.bound, node.driver.settings.isGated)
    }.wait()
    self.node = node
    host = opened.map { RunningHost($0, node, settings, isGated: isGated, services) }
    if let host {
      node.speak(settings, loaded.passwords)
      host.probe(configuration)
      services.store.keepAgent(bootID)
      services.arbiter.connect(host.probes, configuration, incarnation: bootID, after: memory.predecessor) { news in
        node.execute { $0.driver.handle([.arbiter(news)]) }
      }
    }
    services.connect(NodeHandle(node: node), host?.probes, host == nil ? nil : process.manager)
    services.journal.inform(
      options.isWitness
        ? "\(settings.node.name) votes in cluster \(settings.cluster)"
        : "\(settings.node.name) joined cluster \(settings.cluster)"
    )
  }

  /// Creates the node, with what the state file and a leftover gate reveal about the previous incarnation.
  private static func node(_ settings: ClusterSettings, bootID: UInt64, _ file: StateFile, _ effects: NodeEffects)
    -> Node
  {
    let now: Instant = BootClock.now
    var memory: Node.Memory = file.memory(at: now)
    memory.wasKilled = effects.host?.lease.wasLeftBehind ?? false
    return Node(settings: effects.gated(settings), bootID: bootID, memory: memory, at: now)
  }

  /// To be called on the heartbeat loop.
  private static func effects(
    _ settings: ClusterSettings,
    _ transport: HeartbeatTransport,
    _ opened: OpenedHost?,
    _ services: Services,
    didLeave: @escaping @Sendable () -> Void
  ) -> NodeEffects {
    let host: HostEffects? = opened.map { opened in
      // An earlier incarnation may have left its addresses, and an open gate.
      let lease = HostLease(settings, services.journal)
      return HostEffects(
        transport: transport,
        kernel: opened.kernel,
        lease: lease,
        guardian: opened.guardian,
        services: services
      )
    }
    return NodeEffects(
      of: settings.node.name,
      transport,
      host: host,
      services,
      didLeave: didLeave
    )
  }

  /// A witness shares its file with the nodes, but may lack their `control.group`, or the privilege to give the socket
  /// to it. That must not cost the cluster a vote.
  private static func serve(_ directory: String, _ configuration: NodeConfiguration, _ services: Services) throws
    -> SocketServer
  {
    do {
      return try serve(directory, to: configuration.controlGroup, services)
    } catch let error as ControlServerError {
      if case .alreadyServed = error { throw error }
      guard configuration.settings.node.isWitness, let group: String = configuration.controlGroup else { throw error }
      let server: SocketServer = try serve(directory, to: nil, services)
      services.journal.warn(
        "control.group: this witness cannot give \(ControlSocket.path(in: directory)) to group \(quoted(group)); "
          + "add readers to the socket's own group, normally baton"
      )
      return server
    }
  }

  /// The socket also locks the directory: a second daemon fails here, unless the first is just exiting.
  private static func serve(_ directory: String, to group: String?, _ services: Services) throws -> SocketServer {
    let isServed = { (error: any Error) in if case ControlServerError.alreadyServed = error { true } else { false } }
    return try InstanceLock.retry(until: BootClock.now + InstanceLock.timeout, while: isServed) {
      try SocketServer.start(
        runtimeDirectory: directory,
        group: group,
        handler: services.router,
        on: services.eventLoop
      ).wait()
    }
  }

  /// The path of the running configuration's file.
  var path: String { loaded.path }
  var fingerprint: String { loaded.configuration.fingerprint }

  /// Compares the files on disk with the running configuration, and shows the result in the status.
  ///
  /// - Parameter requester: Who asked for a reload; nil only compares. A reload applies everything, or logs why it
  ///   keeps the old configuration.
  /// - Returns: The file that remains unapplied, the errors or warnings, and the changes that were applied.
  func review(_ successor: ConfigurationSet.Successor, appliedBy requester: String?) -> (
    UnappliedFile?, [Diagnostic], changes: [String]?
  ) {
    var changes: [String]?
    var file: UnappliedFile?
    var onDisk: ClusterSettings?
    var diagnostics: [Diagnostic] = []
    switch successor {
    case .invalid(let mistakes): (file, diagnostics) = (UnappliedFile(path: path, mistakes: mistakes), mistakes)
    case .missing:
      // The node keeps running, because the file may be missing only while it is being replaced.
      let reason: String =
        "it is gone, or no longer makes this host a witness; restart the witness to leave the cluster"
      file = UnappliedFile(path: path, cause: .needsRestart, reason: reason)
    case .loaded(let new):
      let changed: String? = new.changedFile(from: loaded)
      if changed != nil { file = new.obstacle(inPlaceOf: loaded.configuration, node.heardNodes) }
      var ports: BoundHealthPorts = self.ports
      do throws(HealthPortError) {
        if file == nil { ports = try BoundHealthPorts(new.configuration.settings, after: ports) }
      } catch {
        file = UnappliedFile(path: new.path, cause: .unsafe, reason: "\(error)")
      }
      if file == nil, let requester {
        changes = new.changes(from: loaded)
        apply(new, ports, noting: .reloaded(by: requester, changes: changes ?? []))
        diagnostics = new.configuration.warnings
      } else {
        file = file ?? changed.map(UnappliedFile.init(changed:))
        if changed != nil { onDisk = new.configuration.settings }
      }
    }
    if requester != nil {
      for diagnostic in diagnostics { services.journal.warn("\(diagnostic.withoutValues)") }
      if let file { services.journal.warn("reload refused, keeping the old configuration: \(file.reason)") }
    }
    show(file, onDisk: onDisk)
    return (file, diagnostics, changes)
  }

  private func show(_ file: UnappliedFile?, onDisk: ClusterSettings?) {
    let isRefused: Bool = file?.isRefused ?? false
    if isRefused != (unapplied?.isRefused ?? false) {
      node.execute { $0.driver.handle(.host(.fileRefused(isRefused))) }
    }
    unapplied = file
    services.show(loaded: path, unapplied: file, onDisk: onDisk)
  }

  private func apply(_ new: LoadedConfiguration, _ ports: BoundHealthPorts, noting event: HostEvent) {
    let (configuration, settings) = (new.configuration, new.configuration.settings)
    (loaded, self.ports) = (new, ports)
    services.configure(settings)
    services.configure(actionToken: new.actionToken)
    if let host {
      services.arbiter.configure(configuration)
      host.prepare(for: settings)
    }
    node.reconfigure(settings, keys: new.keys, ports: ports) { [journal = services.journal] in journal.note(event) }
    node.speak(settings, new.passwords)
    host?.probe(configuration)
  }

  /// Hands all groups over and tells the peers that this node is leaving.
  ///
  /// - Parameter manager: The service manager, which is asked to extend its stop timeout for drains and hooks.
  func leave(_ manager: ServiceManager) {
    node.execute {
      $0.driver.handle(.leave)
      StopTimeout(manager: manager, driver: $0.driver.bound).begin()
    }
  }

  /// Ends the drains that a stop waits for.
  func leaveNow() { node.execute { $0.driver.handle(.leaveNow) } }

  /// Stops all services and flushes their files. Call it after the node has left the cluster.
  func close(_ manager: ServiceManager) throws {
    node.finishSessions()
    try host?.close()
    node.finishConnections()
    try services.close(manager)
    try server.stop().wait()
  }
}
