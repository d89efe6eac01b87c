// Opens the state directory before a node joins its cluster. A node that cannot read its state knows neither its
// maintenance nor what it has promised as a voter, so it waits, and tells whoever asks why.

import Base
import ConfigFile
import Control
import ControlServer
import Glibc
import Journal
import Logging
import NIOCore
import Settings
import System

/// The directories of one cluster. Used on the main thread, which never waits for the state's disk itself.
struct StateLoader {
  let runtime: String
  let state: String
  private let configuration: NodeConfiguration
  private let process: ProcessContext
  private let startup: Startup?

  /// - Parameter startup: Nil at a reload, which fails instead of waiting for a disk that hangs.
  init(_ configuration: NodeConfiguration, _ process: ProcessContext, _ startup: Startup?) {
    (self.configuration, self.process, self.startup) = (configuration, process, startup)
    // A witness has a subdirectory for each of its clusters.
    let suffix: String = process.options.isWitness ? "/\(configuration.settings.cluster)" : ""
    (runtime, state) = (process.options.runtimeDirectory + suffix, process.options.stateDirectory + suffix)
  }

  /// Creates the directories if needed, and checks who may write to them.
  func makeDirectories() throws {
    try Self.make([process.options.runtimeDirectory, runtime], process.logger)
    let (root, state, logger): (String, String, Logger) = (process.options.stateDirectory, self.state, process.logger)
    let outcome: Result<Void, any Error> = try wait {
      Result<Void, any Error> {
        try Self.make([root, state], logger)
        // The main thread opens the directory next, to lock it. If that hangs, it must do so here.
        close(open(state, O_RDONLY | O_DIRECTORY | O_CLOEXEC))
      }
    }
    try outcome.get()
  }

  private static func make(_ paths: [String], _ logger: Logger) throws {
    for path in paths.uniqued() {
      for warning in try SafeDirectory.make(path) { logger.warning("\(warning)") }
    }
  }

  /// Reads the state file. The caller must have locked the directory.
  func load() throws -> StateFile {
    let order = WriteOrder(directory: process.options.stateDirectory)
    return try wait { [state, logger = process.logger] in StateFile.remembered(in: state, after: order, logger) }
  }

  private func wait<Value: Sendable>(for job: @escaping @Sendable () -> Value) throws -> Value {
    let result = LateResult<Value>()
    let body: @Sendable () -> Void = {
      FileTable.unshare()
      result.provide(job())
    }
    if startup != nil {
      SideThread.insist(body)
    } else if !SideThread.start(body) {
      throw SystemError("read \(state)", cause: .noThread)
    }
    let deadline: Instant = BootClock.now + DiskThread.patience
    if let value: Value = result.wait(while: { BootClock.now < deadline }) { return value }
    let problem: String = "cannot read \(state): the disk does not answer"
    guard let startup else { throw AgentError.system(problem) }
    let message: String = "\(problem); \(configuration.settings.node.name) neither votes nor serves until it does"
    let server: SocketServer? = try? SocketServer.start(
      runtimeDirectory: runtime,
      group: configuration.controlGroup,
      handler: WaitingHandler(failure: Failure(.busy, message, hint: "look for errors of the disk in `dmesg`")),
      on: process.threads.control
    ).wait()
    defer { try? server?.stop().wait() }
    return try startup.wait(for: result, because: message)
  }
}

/// Answers every request with the reason why the node has not started.
private struct WaitingHandler: ControlHandler {
  let failure: Failure

  func handle(_ request: Request, from peer: ControlPeer, reply: @escaping @Sendable (Response) -> Void) {
    reply(.failure(failure))
  }

  func subscribe(
    _ request: Request,
    from peer: ControlPeer,
    send: @escaping @Sendable (EncodedResponse) -> Void
  ) -> @Sendable () -> Void {
    send(EncodedResponse(.failure(failure)))
    return {}
  }

  func refusal(of command: Command, token: String, from peer: ControlPeer) -> Failure? { failure }
}
