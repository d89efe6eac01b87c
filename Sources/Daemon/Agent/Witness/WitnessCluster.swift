// One of the clusters in which a witness votes: a node, its files and its control socket. They are apart from those of the others.

import Base
import Control
import ControlServer
import Election
import Journal
import Logging
import NIOCore
import System

/// What all clusters of a witness share.
struct WitnessCommons {
  let heartbeats: any EventLoop
  let threads: ServiceThreads
  let sockets: NIOLoopBound<SharedSockets>
  let options: AgentOptions
  let logger: Logger
}

/// A cluster in which this host only votes. Used on the main thread.
final class WitnessCluster {
  private(set) var loaded: LoadedConfiguration
  private let services: Services
  private let claim: InstanceLock
  private let server: SocketServer
  private let node: NIOLoopBound<WitnessNode>

  /// Begins to vote.
  ///
  /// - Parameter didLeave: Called on some thread when the node has said goodbye.
  /// - Throws: Why it could not begin.
  init(_ loaded: LoadedConfiguration, _ commons: WitnessCommons, didLeave: @escaping @Sendable () -> Void) throws {
    self.loaded = loaded
    let settings = loaded.configuration.settings
    let logger = commons.logger
    let state = "\(commons.options.stateDirectory)/\(settings.cluster)"
    let runtime = "\(commons.options.runtimeDirectory)/\(settings.cluster)"
    let directories = [commons.options.runtimeDirectory, commons.options.stateDirectory, runtime, state]
    claim = try InstanceLock(settings, directories: directories, logger)
    let memory = StateFile.remembered(in: state, logger)
    // It answers for nothing, and its disk may be a memory card that fifty clusters share.
    let services = Services(
      memory,
      stateDirectory: state,
      logger: logger,
      threads: commons.threads,
      signOfLife: .minutes(1)
    )
    services.configure(settings)
    self.services = services
    server = try SocketServer.start(
      runtimeDirectory: runtime,
      group: loaded.configuration.controlGroup,
      handler: services.router,
      on: services.eventLoop
    ).wait()
    let (loop, sockets, keys) = (commons.heartbeats, commons.sockets, loaded.keys)
    node = try loop.submit {
      let now = BootClock.now
      let node = WitnessNode(
        Node(
          settings: settings,
          bootID: UInt64.random(in: 1...UInt64.max),
          memory: memory.memory(at: now),
          at: now
        ),
        host: WitnessEffects(
          transport: try HeartbeatTransport(settings, keys, on: loop, sharing: sockets.value),
          services: services,
          didLeave: didLeave
        ),
        on: loop
      )
      node.start()
      return NIOLoopBound(node, eventLoop: loop)
    }.wait()
    services.connect(NodeHandle(node: node))
    services.journal.inform("\(settings.node.name) votes in cluster \(settings.cluster)")
  }

  /// Applies a new configuration, or says why the old one goes on.
  func reload(_ new: LoadedConfiguration) {
    if let obstacle = new.obstacle(inPlaceOf: loaded.configuration, node.heardNodes) {
      return services.journal.warn("the new configuration is refused, the old one goes on: \(obstacle)")
    }
    let settings = new.configuration.settings
    services.configure(settings)
    node.execute { $0.reconfigure(settings, keys: new.keys) }
    loaded = new
  }

  /// Says goodbye.
  func leave() { node.execute { $0.driver.handle(.leave) } }

  /// Has everything written. To be called when the node has left.
  func close() throws {
    try services.close()
    try server.stop().wait()
  }
}
