// The socket of the virtual routers of a link: raw IP packets of protocol 112 on one interface, from the host's own
// address there. It needs CAP_NET_RAW, which the agent has for announcements anyway.

import Base
import CLinux
import Glibc
import NIOCore
import NIOPosix
import System
import VRRP

/// A raw socket for advertisements. Used on the heartbeat loop only.
final class RouterSocket {
  /// The interface and addresses that a VRRP socket is bound to.
  struct Binding: Hashable, Sendable {
    let interface: String
    let index: Int32
    /// The host's own address on the interface, which is the source of advertisements.
    let own: IPAddress
    /// Whether advertisements are sent to each peer by unicast.
    let isUnicast: Bool
    /// The multicast group for advertisements; unused with unicast.
    let group: IPAddress
  }

  /// A received VRRP packet, without its IP header.
  struct Packet: Sendable {
    let message: [UInt8]
    let source: IPAddress
    let destination: IPAddress
  }

  let place: Binding
  private let descriptor: Int32
  private var channel: (any Channel)?
  private var isClosed = false

  /// Room for several rounds of all 255 routers that a link can have.
  private static let receiveBuffer: Int32 = 1 << 20
  /// The read buffer's size in bytes, which fits an advertisement of 255 IPv6 addresses.
  private static let largestPacket = 4200

  /// - Throws: If the socket cannot be set up, for example EPERM without CAP_NET_RAW.
  init(_ place: Binding) throws(SystemError) {
    self.place = place
    do throws(Errno) {
      let isV4 = place.own.family == .v4
      let socket = try OwnedDescriptor.socket(
        family: isV4 ? AF_INET : AF_INET6,
        type: Int32(SOCK_RAW.rawValue),
        protocolNumber: Int32(Advertisement.ipProtocol)
      )
      let name = Array(place.interface.utf8)
      guard setsockopt(socket.number, SOL_SOCKET, SO_BINDTODEVICE, name, socklen_t(name.count)) == 0 else {
        throw .current
      }
      if isV4 { try Self.setUpV4(socket.number, place) } else { try Self.setUpV6(socket.number, place) }
      setReceiveBuffer(socket.number, bytes: Self.receiveBuffer)
      descriptor = socket.release()
    } catch {
      throw SystemError("open a socket for VRRP on \(place.interface)", cause: error)
    }
  }

  func close() {
    isClosed = true
    channel?.close(promise: nil)
    Glibc.close(descriptor)
  }

  /// Sends a VRRP message. Returns the error, or nil on success.
  func send(_ message: [UInt8], to destination: IPAddress) -> Errno? {
    let name = SocketName(destination, interface: place.index)
    let sent = name.with { sendto(descriptor, message, message.count, Int32(MSG_NOSIGNAL), $0, $1) }
    return sent < 0 ? .current : nil
  }

  // MARK: Options

  private static func setUpV4(_ socket: Int32, _ place: Binding) throws(Errno) {
    let level = Int32(IPPROTO_IP)
    sendAsNetworkControl(socket, .v4, hopLimit: Advertisement.timeToLive)
    setSocketOption(socket, level: level, IP_MULTICAST_LOOP, to: 0)
    // Only a unicast socket is bound to an address, because a bound socket would not receive multicast.
    if place.isUnicast { return try SocketName(place.own).use(socket, bind) }
    // By default the socket would receive all groups that any socket joined, where a foreign router may use the same
    // VRID.
    setSocketOption(socket, level: level, IP_MULTICAST_ALL, to: 0)
    var request = ip_mreqn()
    request.imr_multiaddr.s_addr = UInt32(truncatingIfNeeded: place.group.number).bigEndian
    request.imr_address.s_addr = UInt32(truncatingIfNeeded: place.own.number).bigEndian
    request.imr_ifindex = place.index
    let size = socklen_t(MemoryLayout<ip_mreqn>.size)
    for option in [IP_MULTICAST_IF, IP_ADD_MEMBERSHIP] {
      guard setsockopt(socket, level, option, &request, size) == 0 else { throw .current }
    }
  }

  private static func setUpV6(_ socket: Int32, _ place: Binding) throws(Errno) {
    let level = Int32(IPPROTO_IPV6)
    sendAsNetworkControl(socket, .v6, hopLimit: Advertisement.timeToLive)
    setSocketOption(socket, level: level, IPV6_MULTICAST_LOOP, to: 0)
    setSocketOption(socket, level: level, IPV6_MULTICAST_IF, to: place.index)
    try SocketName(place.own, interface: place.index).use(socket, bind)
    guard !place.isUnicast else { return }
    setSocketOption(socket, level: level, IPV6_MULTICAST_ALL, to: 0)
    hopLimitFilter.attach(to: socket)
    var request = ipv6_mreq()
    withUnsafeMutableBytes(of: &request.ipv6mr_multiaddr) { $0.copyBytes(from: place.group.bytes) }
    request.ipv6mr_interface = UInt32(place.index)
    guard setsockopt(socket, level, IPV6_JOIN_GROUP, &request, socklen_t(MemoryLayout<ipv6_mreq>.size)) == 0 else {
      throw .current
    }
  }

  /// A BPF filter that checks the hop limit, the IPv6 header's eighth byte, since a raw IPv6 socket gets no header.
  private static let hopLimitFilter = [
    sock_filter(code: UInt16(BPF_LD | BPF_B | BPF_ABS), jt: 0, jf: 0, k: UInt32(bitPattern: SKF_NET_OFF + 7)),
    sock_filter(code: UInt16(BPF_JMP | BPF_JEQ | BPF_K), jt: 0, jf: 1, k: UInt32(Advertisement.timeToLive)),
    sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: .max),
    sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: 0),
  ]

  // MARK: Receiving

  /// Passes each incoming packet to `receive` until the socket is closed.
  func listen(on loop: any EventLoop, _ receive: @escaping @Sendable (Packet) -> Void) {
    let bound = NIOLoopBound(self, eventLoop: loop)
    DatagramBootstrap(group: loop)
      .channelOption(.maxMessagesPerRead, value: 1)
      .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Self.largestPacket))
      .channelInitializer { [place] channel in
        channel.eventLoop.makeCompletedFuture {
          let reader = PendingDatagramReader(readPending: { bound.value.readPending(receive) })
          try channel.pipeline.syncOperations.addHandlers(PacketReceiver(place, receive), reader)
        }
      }
      .withBoundSocket(fcntl(descriptor, F_DUPFD_CLOEXEC, 0))
      .flatMap { channel in
        bound.value.channel = channel
        if bound.value.isClosed { channel.close(promise: nil) }
        return channel.closeFuture
      }
      .whenComplete { _ in
        loop.scheduleTask(in: .milliseconds(100)) { if !bound.value.isClosed { bound.value.listen(on: loop, receive) } }
      }
  }

  /// Reads the pending packets immediately, and returns their number.
  @discardableResult
  func readPending(_ receive: (Packet) -> Void) -> Int {
    guard !isClosed else { return 0 }
    return readDatagrams(from: descriptor, upTo: Self.largestPacket) { bytes, sender in
      if let packet = place.packet(in: Array(bytes), from: sender) { receive(packet) }
    }
  }
}

private final class PacketReceiver: ChannelInboundHandler {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>

  private let place: RouterSocket.Binding
  private let receive: @Sendable (RouterSocket.Packet) -> Void

  init(_ place: RouterSocket.Binding, _ receive: @escaping @Sendable (RouterSocket.Packet) -> Void) {
    (self.place, self.receive) = (place, receive)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let envelope = Self.unwrapInboundIn(data)
    let bytes = Array(envelope.data.readableBytesView)
    if let packet = envelope.remoteAddress.withSockAddr({ name, _ in place.packet(in: bytes, from: name) }) {
      receive(packet)
    }
  }
}

extension RouterSocket.Binding {
  /// Returns the received packet without its IP header, or nil if it did not originate on this link.
  fileprivate func packet(in bytes: [UInt8], from sender: UnsafePointer<sockaddr>) -> RouterSocket.Packet? {
    guard own.family == .v6 else { return packetV4(bytes) }
    let destination = isUnicast ? own : group
    return IPAddress(sender).map { RouterSocket.Packet(message: bytes, source: $0, destination: destination) }
  }

  /// Strips the IP header, which a raw IPv4 socket receives with the payload.
  private func packetV4(_ bytes: [UInt8]) -> RouterSocket.Packet? {
    // A lower TTL means that the packet was routed here from another link.
    guard let packet = IPv4Packet(bytes), isUnicast || packet.timeToLive == Advertisement.timeToLive else { return nil }
    return RouterSocket.Packet(message: packet.payload, source: packet.source, destination: packet.destination)
  }
}
