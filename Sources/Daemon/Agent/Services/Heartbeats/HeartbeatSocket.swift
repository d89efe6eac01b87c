// One end of a path: a UDP socket that is bound to one of this node's addresses, so that a heartbeat of the n-th path
// leaves from the n-th address, whatever the routing table would prefer.
//
// NIO is used only for reading. Its datagram channels close for good at the first failed write, and writes fail
// whenever a cable is out or a firewall refuses them. Here a failed write is only a lost heartbeat.

import Base
import CLinux
import Glibc
import NIOCore
import NIOPosix
import System

/// A bound socket. Read on the heartbeat loop only, and never closed: it lives as long as the agent.
struct HeartbeatSocket: Sendable {
  private let descriptor: Int32
  private let address: IPAddress

  /// Room for thousands of heartbeats: an agent that was away for a moment, or is flooded, loses none of its peers'.
  private static let receiveBuffer: Int32 = 2 << 20
  /// The read buffer's size in bytes, which exceeds any heartbeat.
  private static let largestDatagram = 2048

  /// Binds a socket to an endpoint that may appear on the host only later (ip(7), IP_FREEBIND), with the precedence of
  /// network control (RFC 4594, CS6).
  ///
  /// - Throws: If binding fails, for example because another agent uses the endpoint.
  init(_ endpoint: Endpoint, _ filter: HeartbeatFilter) throws(SystemError) {
    address = endpoint.address
    do throws(Errno) {
      let socket = try Self.open(endpoint.address.family)
      setReceiveBuffer(socket.number, bytes: Self.receiveBuffer)
      filter.program.attach(to: socket.number)
      try SocketName(endpoint.address, port: endpoint.port).use(socket.number, bind)
      descriptor = socket.release()
    } catch {
      throw SystemError("bind the heartbeat socket to \(endpoint)", cause: error)
    }
  }

  private static func open(_ family: IPAddress.Family) throws(Errno) -> OwnedDescriptor {
    let isV4 = family == .v4
    let socket = try OwnedDescriptor.socket(
      family: isV4 ? AF_INET : AF_INET6,
      type: Int32(SOCK_DGRAM.rawValue),
      protocolNumber: 0
    )
    sendAsNetworkControl(socket.number, family)
    for option in isV4 ? [IP_FREEBIND] : [IPV6_FREEBIND, IPV6_V6ONLY] {
      setSocketOption(socket.number, level: Int32(isV4 ? IPPROTO_IP : IPPROTO_IPV6), option, to: 1)
    }
    // The DF bit is cleared, so that a router fragments an oversized heartbeat instead of dropping it.
    if isV4 { setSocketOption(socket.number, level: Int32(IPPROTO_IP), IP_MTU_DISCOVER, to: IP_PMTUDISC_DONT) }
    return socket
  }

  /// Replaces the socket's BPF filter.
  func attach(_ filter: HeartbeatFilter) { filter.program.attach(to: descriptor) }

  /// Closes the socket. Used only when the agent fails to start.
  func close() { Glibc.close(descriptor) }

  /// Sends a datagram.
  ///
  /// - Parameter isConfirmed: Whether the peer is known to hear us, so that the kernel may keep its neighbour entry
  ///   without asking (send(2), MSG_CONFIRM): under heavy loss its few ARP probes fail together, and a link that still
  ///   carries half of the heartbeats would fall silent for seconds.
  /// - Returns: The error if sending failed, or nil on success.
  func send(_ datagram: [UInt8], to peer: SocketName, isConfirmed: Bool) -> Errno? {
    let flags = Int32(MSG_NOSIGNAL) | (isConfirmed ? Int32(MSG_CONFIRM) : 0)
    func send(over socket: Int32) -> Errno? {
      peer.with { sendto(socket, datagram, datagram.count, flags, $0, $1) } < 0 ? .current : nil
    }
    let cause = send(over: descriptor)
    guard cause?.code == EAGAIN else { return cause }
    // The send buffer is full of datagrams for hosts that are down: a witness has many peers, and may not enlarge the
    // buffer. A spare socket has its own buffer, and peers ignore a heartbeat's source port.
    do throws(Errno) {
      let spare = try Self.open(address.family)
      try SocketName(address).use(spare.number, bind)
      return withExtendedLifetime(spare) { send(over: spare.number) }
    } catch {
      return error
    }
  }

  /// How many datagrams the kernel has dropped, because they were not for this node or found no room (SO_MEMINFO).
  var dropped: UInt32 {
    var values = [UInt32](repeating: 0, count: Int(SK_MEMINFO_VARS))
    var size = socklen_t(values.count * MemoryLayout<UInt32>.size)
    getsockopt(descriptor, SOL_SOCKET, SO_MEMINFO, &values, &size)
    return values[Int(SK_MEMINFO_DROPS)]
  }

  // MARK: Receiving

  /// Passes each incoming datagram to `receive`, for ever. NIO gets a duplicate descriptor, so that the original stays
  /// valid for sending. If NIO closes the duplicate after a read error, it gets a new one.
  func listen(on loop: any EventLoop, _ receive: @escaping @Sendable (UnsafeRawBufferPointer) -> Void) {
    DatagramBootstrap(group: loop)
      // NIO reads only the first datagram. `PendingDatagramReader` reads the rest without allocating for each.
      .channelOption(.maxMessagesPerRead, value: 1)
      .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Self.largestDatagram))
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandlers(
            DatagramReceiver(receive),
            PendingDatagramReader(readPending: { readPending(receive) })
          )
        }
      }
      .withBoundSocket(fcntl(descriptor, F_DUPFD_CLOEXEC, 0))
      .flatMap(\.closeFuture)
      .whenComplete { _ in loop.scheduleTask(in: .milliseconds(100)) { listen(on: loop, receive) } }
  }

  /// Reads the pending datagrams, so that the node sees them before its timer fires. Returns their number.
  @discardableResult
  func readPending(_ receive: (UnsafeRawBufferPointer) -> Void) -> Int {
    readDatagrams(from: descriptor, upTo: Self.largestDatagram) { datagram, _ in receive(datagram) }
  }
}

private final class DatagramReceiver: ChannelInboundHandler {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>

  private let receive: @Sendable (UnsafeRawBufferPointer) -> Void

  init(_ receive: @escaping @Sendable (UnsafeRawBufferPointer) -> Void) { self.receive = receive }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    Self.unwrapInboundIn(data).data.withUnsafeReadableBytes(receive)
  }
}
