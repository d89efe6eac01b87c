// Socket code that all probes share: opening connections, and translating errors into probe outcomes.

import Base
import CLinux
import Glibc
import Health
import NIOCore
import NIOPosix
import Protocols
import System

/// Opens connections and tells why one failed.
enum Connecting {
  /// The size of each connection's receive buffer. Responses are parsed incrementally, so they need not fit.
  static let receiveBufferSize = 4096
  /// How long a service may take to close its side of a connection after ours.
  static let lingerTime = TimeAmount.seconds(1)

  /// Connects to the target after `configure` has set up the channel's pipeline. Any error is passed to `failed`.
  static func open(
    to target: Target,
    on loop: any EventLoop,
    timeout: TimeAmount,
    configure: @escaping (ChannelPipeline.SynchronousOperations) throws -> Void,
    failed: @escaping (any Error) -> Void
  ) {
    let configure = NIOLoopBound(configure, eventLoop: loop)
    do {
      let bootstrap = ClientBootstrap(group: loop)
        .connectTimeout(timeout)
        .channelInitializer { channel in
          channel.eventLoop.makeCompletedFuture {
            try setOptions(of: channel, to: target, timeout: timeout)
            try configure.value(channel.pipeline.syncOperations)
          }
        }
      let connection =
        if let socket = try socketByHelper(target) {
          bootstrap.withConnectedSocket(socket)
        } else {
          bootstrap.connect(to: try socketAddress(target))
        }
      connection.assumeIsolated().whenFailure(failed)
    } catch {
      failed(error)
    }
  }

  /// Returns a connection made by the root helper if this process lacks permission for the Unix socket, and otherwise
  /// nil.
  private static func socketByHelper(_ target: Target) throws(IOError) -> Int32? {
    guard case .socket(let path) = target, HelperLink.isThere, access(path, W_OK) != 0, errno == EACCES else {
      return nil
    }
    do throws(Errno) {
      return try HelperLink.ask(.connect(path)).first
    } catch {
      throw IOError(errnoCode: error.code, reason: "connect to \(path)")
    }
  }

  /// Writes and flushes data, and passes the result of the write to `completion`.
  static func send(_ data: NIOAny, on channel: any Channel, _ completion: @escaping (Result<Void, any Error>) -> Void) {
    let sent = channel.eventLoop.makePromise(of: Void.self)
    sent.futureResult.assumeIsolated().whenComplete(completion)
    channel.pipeline.syncOperations.writeAndFlush(data, promise: sent)
  }

  /// Sets a small receive buffer, and for TCP sets keepalive and TCP_USER_TIMEOUT so that an unresponsive peer is dropped
  /// after about `timeout` (tcp(7)). The bootstrap would make a chain of futures for that, which costs several times as
  /// much as the system calls.
  private static func setOptions(of channel: any Channel, to target: Target, timeout: TimeAmount) throws {
    guard let options: any NIOSynchronousChannelOptions = channel.syncOptions else {
      throw ChannelError.operationUnsupported
    }
    try options.setOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: receiveBufferSize))
    guard case .endpoint = target else { return }
    let milliseconds = min(max(timeout.nanoseconds / 1_000_000, 1), Int64(CInt.max))
    // TCP_KEEPIDLE and TCP_KEEPINTVL take whole seconds, at most 32767.
    let seconds = min((milliseconds + 999) / 1000, 32_767)
    try options.setOption(.socketOption(.so_keepalive), value: 1)
    try options.setOption(.tcpOption(.init(rawValue: TCP_KEEPIDLE)), value: .init(seconds))
    try options.setOption(.tcpOption(.init(rawValue: TCP_KEEPINTVL)), value: .init(seconds))
    try options.setOption(.tcpOption(.init(rawValue: TCP_KEEPCNT)), value: 2)
    try options.setOption(.tcpOption(.init(rawValue: TCP_USER_TIMEOUT)), value: .init(milliseconds))
  }

  static func socketAddress(_ target: Target) throws -> SocketAddress {
    switch target {
    case .endpoint(let endpoint):
      try SocketAddress(packedIPAddress: ByteBuffer(bytes: endpoint.address.bytes), port: Int(endpoint.port))
    case .socket(let path):
      try SocketAddress(unixDomainSocketPath: path)
    }
  }

  /// Whether the kernel connected the socket to itself. That is what TCP's simultaneous open makes of a connection to
  /// a local port where nothing listens, when the kernel happens to choose that very port as the source.
  static func isConnectedToItself(_ channel: any Channel) -> Bool {
    channel.localAddress != nil && channel.localAddress == channel.remoteAddress
  }

  /// Translates a connection error into a probe outcome.
  ///
  /// - Parameter stage: The stage that the attempt had reached, which is reported for ETIMEDOUT.
  static func outcome(
    of error: any Error,
    on target: Target,
    at stage: ProbeOutcome.Stage = .connecting
  ) -> ProbeOutcome {
    switch error {
    case let error as IOError:
      switch error.errnoCode {
      case ECONNREFUSED: .refused
      // A service removes its Unix socket when it stops, so a missing path means that nothing listens.
      case ENOENT: .refused
      // A non-blocking connect to a Unix socket fails instead of waiting when the backlog is full (unix(7)).
      case EAGAIN where target.isSocket: .unreachable("connect to \(target): its listen backlog is full")
      case ECONNRESET: .reset
      case ETIMEDOUT: .timeout(stage)
      case EPIPE, ENOTCONN, ESHUTDOWN: .closed
      // All local ports are taken (connect(2)).
      case EADDRNOTAVAIL where target.isIPv4: .notAsked("\(Errno(code: error.errnoCode))")
      default: .denied("connect to \(target)", Errno(code: error.errnoCode)) { .unreachable($0) }
      }
    case ChannelError.connectTimeout: .timeout(.connecting)
    case is ChannelError: .closed
    // The errors of a protocol's library may quote what the server has sent.
    default: .unreachable("connect to \(target): \(ReceivedText.shown("\(error)", atMost: 160))")
    }
  }
}

extension ProbeOutcome {
  /// Returns the outcome for a failed system call. A local resource shortage gives `notAsked`, which is no failure.
  ///
  /// - Parameter other: Builds the outcome from the error message for any other error.
  static func denied(_ operation: String, _ cause: Errno, _ other: (String) -> ProbeOutcome) -> ProbeOutcome {
    cause.isShortage ? .notAsked("\(cause)") : other("\(operation): \(cause)")
  }

  /// Returns the outcome for a failed system call while watching the host: `notAsked` for a shortage, otherwise
  /// `unmet`.
  static func unseen(_ operation: String, _ cause: Errno = .current) -> ProbeOutcome {
    denied(operation, cause) { .unmet($0) }
  }
}

extension Target {
  fileprivate var isSocket: Bool {
    if case .socket = self { true } else { false }
  }

  fileprivate var isIPv4: Bool {
    if case .endpoint(let endpoint) = self { endpoint.address.family == .v4 } else { false }
  }
}
