// A fast path for the most common probe: a connect-only TCP check of a service on this host.
//
// Over loopback the handshake is normally complete when connect(2) returns, so a plain socket is enough; a NIO channel
// costs three times the kernel's work. If the listen backlog is full, the kernel retries after a second, so polling
// every few milliseconds is enough. The connection is closed gracefully, as in StreamConnection.

import Glibc
import Health
import NIOCore
import System

/// Connects to a local service and closes without sending data. Confined to one event loop.
final class Handshake: ProbeConnection {
  /// The interval at which a pending connect(2) is polled.
  private static let lookSpacing = TimeAmount.milliseconds(10)

  let faultSoFar: ProbeOutcome? = nil
  let stage = ProbeOutcome.Stage.connecting
  private(set) var answers = 0
  var lastAnswerWasGood: Bool { answers > 0 }
  let warning: String? = nil
  var onStep: ((String) -> Void)?
  private let target: Target
  private let address: Result<SocketAddress, any Error>
  private weak var owner: (any ProbeConnectionOwner)?
  private var socket: OpenSocket?
  private var look: Scheduled<Void>?

  /// - Parameter address: The target as a NIO socket address, converted once for all attempts.
  init(with target: Target, at address: Result<SocketAddress, any Error>, owner: any ProbeConnectionOwner) {
    self.target = target
    self.address = address
    self.owner = owner
  }

  /// Returns whether connect(2) to this target normally completes at once: on loopback or an accessible Unix socket.
  static func isImmediate(with target: Target) -> Bool {
    switch target {
    case .endpoint(let endpoint): endpoint.address.isLoopback
    // A Unix socket that this process may not open must be connected through the root helper instead.
    case .socket(let path): !HelperLink.isThere || access(path, W_OK) == 0
    }
  }

  func open(on loop: any EventLoop, timeout: TimeAmount) {
    do {
      let address = try address.get()
      let socket = try OpenSocket(for: address)
      self.socket = socket
      proceed(socket, address, on: loop)
    } catch {
      fail(error)
    }
  }

  /// Does nothing, because this probe only connects and sends no request.
  func ask() {}

  func sign(hasEnded: Bool) -> Fullness.Sign? { hasEnded ? .closedUnread : .connecting }

  func close() {
    look?.cancel()
    socket = nil
  }

  private func proceed(_ socket: OpenSocket, _ address: SocketAddress, on loop: any EventLoop) {
    do {
      guard try socket.connect(to: address) else {
        look = loop.assumeIsolated().scheduleTask(in: Self.lookSpacing) { [weak self] in
          if let self, self.socket === socket { proceed(socket, address, on: loop) }
        }
        return
      }
      if socket.isConnectedToItself(at: address) { return end(with: .refused) }
    } catch {
      return fail(error)
    }
    onStep?("connected")
    answers += 1
    self.socket = nil
    socket.sayGoodbye(on: loop)
    owner?.connection(self, answeredWith: nil, isStanding: false)
  }

  private func fail(_ error: any Error) { end(with: Connecting.outcome(of: error, on: target)) }

  private func end(with outcome: ProbeOutcome) {
    close()
    owner?.connection(self, failedWith: outcome)
  }
}

/// A raw non-blocking socket, closed when the last reference to it is released.
private final class OpenSocket {
  /// The delay before first checking whether the service has closed its side. It doubles after each check.
  private static let lookSpacing = TimeAmount.milliseconds(10)

  private let socket: OwnedDescriptor
  private var heard = 0
  private var number: CInt { socket.number }

  init(for address: SocketAddress) throws(IOError) {
    do throws(Errno) {
      socket = try OwnedDescriptor.socket(family: CInt(address.protocol.rawValue), type: Int32(SOCK_STREAM.rawValue))
    } catch {
      throw IOError(errnoCode: error.code, reason: "socket")
    }
  }

  /// Starts or polls a non-blocking connect. Returns true once connected, and false while it is in progress.
  func connect(to address: SocketAddress) throws(IOError) -> Bool {
    func attempt() -> CInt {
      address.withSockAddr { Glibc.connect(number, $0, socklen_t($1)) == 0 ? 0 : errno }
    }
    var code = attempt()
    // The kernel returns EINPROGRESS even if the loopback handshake completed during the call, so a second call checks.
    if code == EINPROGRESS { code = attempt() }
    switch code {
    case 0: return true
    case EALREADY, EINPROGRESS: return false
    default: throw IOError(errnoCode: code, reason: "connect")
    }
  }

  /// Returns whether the kernel connected the socket to itself; see `Connecting.isConnectedToItself`.
  func isConnectedToItself(at address: SocketAddress) -> Bool {
    switch address {
    case .v4: name(as: sockaddr_in()).map { SocketAddress($0) } == address
    case .v6: name(as: sockaddr_in6()).map { SocketAddress($0) } == address
    case .unixDomainSocket: false
    }
  }

  /// Returns the socket's local address, or nil if getsockname(2) fails.
  private func name<Name>(as empty: Name) -> Name? {
    var name = empty
    var length = socklen_t(MemoryLayout<Name>.size)
    let code = withUnsafeMutableBytes(of: &name) { bytes in
      bytes.baseAddress.map { getsockname(number, $0.assumingMemoryBound(to: sockaddr.self), &length) }
    }
    return code == 0 ? name : nil
  }

  /// Shuts down the write side, and closes the socket when the service has closed its side or the linger time is over.
  func sayGoodbye(on loop: any EventLoop) {
    shutdown(number, CInt(SHUT_WR))
    awaitEnd(after: Self.lookSpacing, until: .now() + Connecting.lingerTime, on: loop)
  }

  private func awaitEnd(after pause: TimeAmount, until end: NIODeadline, on loop: any EventLoop) {
    loop.assumeIsolated().scheduleTask(in: pause) { [self] in
      if !hasEnded(), .now() < end { awaitEnd(after: pause * 2, until: end, on: loop) }
    }
  }

  /// Discards pending input. Returns true at end of file, on an error, or once the service has sent too much.
  private func hasEnded() -> Bool {
    withUnsafeTemporaryAllocation(byteCount: Connecting.receiveBufferSize, alignment: 1) { buffer in
      while heard <= StreamConnection.maximumAnswer {
        let count = recv(number, buffer.baseAddress, buffer.count, 0)
        guard count > 0 else { return count == 0 || errno != EAGAIN }
        heard += count
      }
      return true
    }
  }
}
