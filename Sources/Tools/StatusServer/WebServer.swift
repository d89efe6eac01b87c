// Serves the status over HTTP as an unprivileged client of the control socket. Failover does not depend on it.

import ConfigFile
import HummingbirdCore
import HummingbirdTLS
import Listening
import Logging
import NIOCore
import NIOPosix
import NIOSSL
import System

package struct WebServer: Sendable {
  /// The most sockets at once, with those of clients that are being refused. It fits into 1,024 descriptors.
  private static let socketLimit: Int = ConnectionGuard.connectionLimit + 256
  /// How long a connection may wait for a request, or for the whole head of one.
  private static let idleLimit = TimeAmount.seconds(30)

  private let configuration: WebConfiguration
  private let socket: String
  private let agent: AgentWatch
  private let logger: Logger

  /// - Parameter socket: The agent's control socket.
  package init(_ configuration: WebConfiguration, socket: String, logger: Logger) {
    self.configuration = configuration
    self.logger = logger
    self.socket = socket
    // Without a token, every local user is a client.
    agent = AgentWatch(path: socket, hidesOutput: configuration.token == nil)
  }

  /// Serves until the task is cancelled.
  ///
  /// - Parameter began: Called with the port once it listens.
  /// - Throws: Why it cannot listen, or what is wrong with the files for TLS.
  package func run(began: @escaping @Sendable (Int?) -> Void = { _ in }) async throws {
    agent.begin()
    let reports = AgentReports(agent)
    let live = LivePage()
    let responder = Responder(
      look: { await reports.view(for: $0) },
      live: live,
      metrics: MetricsSource(path: socket),
      token: configuration.token.map(TokenCheck.init),
      hosts: HostHeaderCheck(configuration)
    )
    let connections = ConnectionCount()
    let channel = HTTP1Channel(
      responder: { request, writer, _ in
        let response = await responder.respond(to: request)
        try await writer.write(response: response.head, body: response.body)
      },
      configuration: HTTP1Channel.Configuration(
        additionalChannelHandlers: [ConnectionGuard(connections)],
        idleTimeout: Self.idleLimit,
        httpDecoderConfiguration: .init(
          maxHeaderFieldSize: ConnectionGuard.sizeLimit,
          maxHeaderListSize: ConnectionGuard.sizeLimit,
          maxHeaderFieldCount: ConnectionGuard.fieldLimit
        )
      )
    )
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { await live.run { await reports.view(for: .page) } }
      if let files = configuration.tls {
        let tls = try TLSConfiguration(files)
        group.addTask { try await serve(try TLSChannel(channel, tlsConfiguration: tls), began) }
      } else {
        group.addTask { try await serve(channel, began) }
      }
      defer { group.cancelAll() }
      try await group.next()
    }
  }

  private func serve(_ channel: some ServerChildChannel, _ began: @escaping @Sendable (Int?) -> Void) async throws {
    let listen = configuration.listen
    // The library tells of its steps, too.
    var logger = logger
    logger.logLevel = .notice
    let server = Server(
      childChannelSetup: channel,
      configuration: ServerConfiguration(
        address: .hostname("\(listen.address)", port: Int(listen.port)),
        availableConnectionsDelegate: MaximumAvailableConnections(Self.socketLimit, logger: logger)
      ),
      onServerRunning: { (listener: any Channel) in
        try? await listener.eventLoop.submit {
          try listener.pipeline.syncOperations.addHandler(AcceptPause(), position: .first)
        }.get()
        began(listener.localAddress?.port)
      },
      eventLoopGroup: MultiThreadedEventLoopGroup.singleton,
      logger: logger
    )
    do {
      try await server.run()
    } catch let error as IOError {
      throw SystemError("listen on \(listen)", code: error.errnoCode)
    }
  }
}

extension TLSConfiguration {
  fileprivate init(_ files: WebConfiguration.TLSFiles) throws(UnusableFile) {
    let chain = try UnusableFile.name(files.certificate) { try NIOSSLCertificate.fromPEMFile(files.certificate) }
    let key = try UnusableFile.name(files.key) { try NIOSSLPrivateKey(file: files.key, format: .pem) }
    self = .makeServerConfiguration(
      certificateChain: chain.map { .certificate($0) },
      privateKey: .privateKey(key)
    )
    minimumTLSVersion = .tlsv12
  }
}

/// That a file for TLS is not what it should be, or cannot be read.
private struct UnusableFile: Error, CustomStringConvertible {
  let path: String
  let cause: any Error

  var description: String { "use \(path) for TLS: \(cause)" }

  /// Does something with a file, and names the file when it fails.
  static func name<Value>(_ path: String, _ body: () throws -> Value) throws(UnusableFile) -> Value {
    do {
      return try body()
    } catch {
      throw UnusableFile(path: path, cause: error)
    }
  }
}
