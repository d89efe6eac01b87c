// Hears of changes to interfaces and addresses within microseconds, over a netlink socket that an event loop can watch.
//
// A lost carrier has a catch: the kernel knows it at once but holds its event back for up to a second when there was
// another carrier event within the last one, and a bridge over a dead port always comes second (net/core/link_watch.c;
// measured: 1.0 s for the bridge, 0.1 ms for the port). And no message about a link says that IPv6 was switched on or
// off. So the kernel is asked about the few interfaces that a message casts doubt on.

import CLinux
import CNetlink
import Glibc
import System

/// A subscription to changes of interfaces and addresses.
package struct NetworkMonitor: ~Copyable, Sendable {
  private var socket: OwnedDescriptor
  private var tables: NetlinkSocket
  private var decoder: ScopedDecoder
  private var buffer = [UInt8](repeating: 0, count: Self.largestDatagram)
  /// The events that are decoded and not yet returned. They outlast an error, since the decoder would not repeat them.
  private var pending: [NetworkEvent] = []
  private let receiveBuffer: Int32

  /// Subscribes in the network namespace of the calling thread. Whatever changes from then on is heard of; read the
  /// addresses after this, not before, to miss nothing in between.
  ///
  /// - Parameter receiveBuffer: How many bytes of events may wait, the kernel's overhead included (about 1 KiB for an
  ///   address, 2 to 4 KiB for an interface); memory is used only while they wait. More than that is an overflow.
  package init(_ scope: NetworkScope, receiveBuffer: Int32 = defaultReceiveBuffer) throws(SystemError) {
    do throws(Errno) {
      let subscription = try Self.subscribe(receiveBuffer: receiveBuffer)
      var tables = try NetlinkSocket()
      var decoder = ScopedDecoder(scope)
      _ = try Self.read(&tables, into: &decoder)
      self.receiveBuffer = receiveBuffer
      self.decoder = decoder
      self.tables = tables
      socket = subscription
    } catch {
      throw SystemError("watch interfaces and addresses", cause: error)
    }
  }

  /// The socket, non-blocking, readable when there are events.
  package var descriptor: Int32 { socket.number }

  /// The interfaces in the scope, as of the events returned so far.
  package var links: [Link] { decoder.links }

  /// The events that wait, in their order; none when there are none. Returns after a bounded number of datagrams: the
  /// descriptor stays readable when there are more. After a loss the last event is `overflow`.
  ///
  /// - Throws: Only what makes the socket useless, so `reopen` it afterwards.
  package mutating func readEvents() throws(SystemError) -> [NetworkEvent] {
    for _ in 0..<Self.datagramsAtOnce {
      let received: Result<Int?, Errno> = receiveNetlink(socket.number, into: &buffer)
      if case .failure(let error) = received {
        if error.code == EAGAIN { break }
        guard error.code == ENOBUFS else { throw SystemError("read network events", cause: error) }
        discardPending()
        return try catchUp()
      }
      guard case .success(let count?) = received else { continue }
      for message in NetlinkMessage.all(in: buffer[..<count]) { pending += decoder.events(in: message) }
    }
    for index in decoder.takeDoubtful() {
      // The removal of an interface is left to its own event, which follows.
      if let link = try? tables.link(at: index) { pending += decoder.take(link) }
    }
    return exchange(&pending, with: [])
  }

  /// Replaces the socket, and with it the descriptor. The last event is `overflow`.
  package mutating func reopen() throws(SystemError) -> [NetworkEvent] {
    do throws(Errno) {
      socket = try Self.subscribe(receiveBuffer: receiveBuffer)
    } catch {
      throw SystemError("watch interfaces and addresses", cause: error)
    }
    return try catchUp()
  }

  /// Changes the scope, and returns the events of the interfaces that enter it.
  package mutating func follow(_ scope: NetworkScope) -> [NetworkEvent] {
    // A few changes have no event, such as a new alternative name of an interface that is down.
    pending += (try? Self.read(&tables, into: &decoder)) ?? []
    pending += decoder.follow(scope)
    return exchange(&pending, with: [])
  }

  private mutating func catchUp() throws(SystemError) -> [NetworkEvent] {
    do throws(Errno) {
      pending += try Self.read(&tables, into: &decoder)
    } catch {
      throw SystemError("list interfaces and addresses", cause: error)
    }
    return exchange(&pending, with: []) + [.overflow]
  }

  private static func read(_ tables: inout NetlinkSocket, into decoder: inout ScopedDecoder) throws(Errno)
    -> [NetworkEvent]
  {
    var links: [Link] = try tables.links()
    // An interface that the listing has skipped must not count as deleted.
    for index in decoder.shown.subtracting(links.map(\.index)) {
      if let link = try tables.link(at: index) { links.append(link) }
    }
    return decoder.take(links: links, addresses: try tables.addresses())
  }

  /// Room for several thousand events.
  package static let defaultReceiveBuffer: Int32 = 4 << 20
  /// No event comes near this size.
  private static let largestDatagram = 65_536
  private static let datagramsAtOnce = 256
  /// More than any receive buffer holds, so that discarding ends even while events keep coming.
  private static let mostDiscarded = 65_536

  /// Drops everything that waits, further notices of loss included.
  private mutating func discardPending() {
    for _ in 0..<Self.mostDiscarded {
      if case .failure(let error) = receiveNetlink(socket.number, into: &buffer), error.code != ENOBUFS { return }
    }
  }

  private static func subscribe(receiveBuffer: Int32) throws(Errno) -> OwnedDescriptor {
    let socket = try OwnedDescriptor.socket(
      family: AF_NETLINK,
      type: Int32(SOCK_RAW.rawValue),
      protocolNumber: NETLINK_ROUTE
    )
    setReceiveBuffer(socket.number, bytes: receiveBuffer)
    var address = sockaddr_nl()
    address.nl_family = UInt16(AF_NETLINK)
    address.nl_groups = UInt32(
      RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_IFINFO | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE
        | RTMGRP_IPV4_RULE | RouteConstants.ipv6Rules
    )
    RoutingFilter.program.attach(to: socket.number)
    let result = withUnsafeBytes(of: &address) {
      bind(socket.number, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
    }
    guard result == 0 else { throw .current }
    return socket
  }
}
