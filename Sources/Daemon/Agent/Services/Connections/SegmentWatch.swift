// Saves the routine listing of sockets while the VIPs are idle. The kernel walks the whole host's hash table for a listing,
// which takes milliseconds even if it finds nothing.
//
// No connection is established without a segment to the VIP, and the kernel gives a raw socket, raw(7), a copy of each
// segment to its address just before TCP gets it. So an empty list stays true while that socket receives nothing.
// Whenever this cannot be known, the sockets are listed.

import Base
import Connections
import Glibc
import System

/// Knows whether TCP segments have arrived for VIPs without connections. Used on the connections' thread only.
final class SegmentWatch {
  private var watched: Set<IPAddress> = []
  /// A raw socket for each watched address.
  private var sockets: [Int32] = []
  /// Whether the last listing was empty, and no segment has arrived since the look before it. One listing right after a
  /// segment proves nothing, since TCP may not have handled that segment yet.
  private var isIdle: Bool = false

  /// The kernel compares each segment that the host receives with each raw socket, so more VIPs are always listed.
  static let mostAddresses: Int = 16
  /// More than the smallest receive buffer holds.
  private static let mostQueued: Int = 8

  deinit { stop() }

  /// Returns the connections of these VIPs, and calls `list` for them unless there can be none.
  func connections(of addresses: Set<IPAddress>, list: () throws(SystemError) -> [LocalConnection]) throws(SystemError)
    -> [LocalConnection]
  {
    if addresses != watched || Self.isBlindToVRFs { stop() }
    let isQuiet: Bool = !sockets.isEmpty && !takeSegments()
    if isQuiet, isIdle { return [] }
    isIdle = false
    let found: [LocalConnection] = try list()
    if !found.isEmpty {
      // The sockets are closed, so that the kernel does not copy the segments of a busy VIP.
      stop()
    } else if sockets.isEmpty {
      start(addresses)
    } else {
      isIdle = isQuiet
    }
    return found
  }

  /// Closes the raw sockets until a listing is empty again.
  func stop() {
    for socket in sockets { close(socket) }
    (watched, sockets, isIdle) = ([], [], false)
  }

  /// Watches all addresses or none. It fails without CAP_NET_RAW, and for an address that is link-local or not here yet.
  private func start(_ addresses: Set<IPAddress>) {
    guard addresses.count <= Self.mostAddresses, !Self.isBlindToVRFs else { return }
    do throws(Errno) {
      for address in addresses { sockets.append(try Self.open(address)) }
      watched = addresses
    } catch {
      stop()
    }
  }

  private static func open(_ address: IPAddress) throws(Errno) -> Int32 {
    let socket = try OwnedDescriptor.socket(
      family: address.family == .v4 ? AF_INET : AF_INET6,
      type: Int32(SOCK_RAW.rawValue),
      protocolNumber: Int32(IPPROTO_TCP)
    )
    // The kernel raises this to its minimum, and an empty buffer takes a segment of any size.
    setSocketOption(socket.number, level: SOL_SOCKET, SO_RCVBUF, to: 0)
    try SocketName(address).use(socket.number, bind)
    return socket.release()
  }

  /// Discards the queued segments, and returns whether there were any. An error counts as a segment.
  private func takeSegments() -> Bool {
    var hasSegments: Bool = false
    var byte: UInt8 = 0
    for socket in sockets {
      for _ in 0..<Self.mostQueued {
        if recv(socket, &byte, 1, 0) < 0, errno == EAGAIN { break }
        hasSegments = true
      }
    }
    return hasSegments
  }

  /// Whether segments that arrive in a VRF are kept from raw sockets outside it. A kernel without VRFs lacks the file.
  private static var isBlindToVRFs: Bool {
    (try? FileContent(path: "/proc/sys/net/ipv4/raw_l3mdev_accept", limit: 64))?.bytes.first == UInt8(ascii: "0")
  }
}
