// The router's own delay: from an UPDATE's arrival on the router to the route in its kernel. No speaker can shorten it.

import Base
import CLinux
import Glibc
import Synchronization
import Testbed

/// Notes when BGP segments reach the router over IPv4, and when its routes change.
final class RouterWatch: Sendable {
  private struct Message {
    let time: Instant
    let isRoute: Bool
    let bytes: [UInt8]

    func has(_ part: [UInt8]) -> Bool { bytes.firstRange(of: part) != nil }
  }

  private let messages = Mutex<[Message]>([])
  private let background = Background()

  /// Starts watching.
  init(on router: Host) throws(DrillError) {
    try background.start(in: router.namespace, realtimePriority: Precedence.bystander) {
      [self] () throws(DrillError) in try watch()
    }
  }

  /// Stops watching.
  func stop() throws(DrillError) {
    try background.stop()
  }

  /// From a host's first announcement of a VIP to the first route for it through that host; nil unless both were seen.
  func delay(of text: String, to host: Host) -> Duration? {
    guard let address = IPAddress(text), let nextHop = IPAddress(host.addresses[address.family == .v4 ? 0 : 1]),
      let update: Instant = announcement(of: address, by: host)
    else { return nil }
    let route: Message? = messages.withLock { $0 }.first {
      $0.isRoute && $0.has(address.bytes) && $0.has(nextHop.bytes)
    }
    return route.map { max($0.time - update, .zero) }
  }

  /// The arrival of a host's first UPDATE with a VIP.
  func announcement(of address: IPAddress, by host: Host) -> Instant? {
    guard let source = IPAddress(host.addresses[0]) else { return nil }
    let prefix: [UInt8] = [UInt8(address.bytes.count * 8)] + address.bytes
    let all: [Message] = messages.withLock { $0 }
    return all.first { !$0.isRoute && $0.bytes.dropFirst(12).starts(with: source.bytes) && $0.has(prefix) }?.time
  }

  /// The moments at which the kernel's route to a VIP changed.
  func routeChanges(of address: IPAddress) -> [Instant] {
    messages.withLock { $0 }.filter { $0.isRoute && $0.has(address.bytes) }.map(\.time)
  }

  private func watch() throws(DrillError) {
    let type = Int32(SOCK_RAW.rawValue) | O_CLOEXEC | O_NONBLOCK
    // A raw socket gets only what is for the router itself, not what it forwards.
    let sockets: [Int32] = [socket(AF_INET, type, Int32(IPPROTO_TCP)), socket(AF_NETLINK, type, 0)]
    defer { for descriptor in sockets { close(descriptor) } }
    guard sockets.allSatisfy({ $0 >= 0 }) else { throw .system("open", "a socket on the router") }
    // A `sockaddr_nl` with RTMGRP_IPV4_ROUTE and RTMGRP_IPV6_ROUTE.
    let name: (sa_family_t, UInt16, UInt32, UInt32) = (sa_family_t(AF_NETLINK), 0, 0, 0x440)
    let bound: Int32 = withUnsafeBytes(of: name) {
      bind(sockets[1], $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
    }
    guard bound == 0 else { throw .system("listen to", "the router's routes") }
    var polled: [pollfd] = sockets.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    var buffer = [UInt8](repeating: 0, count: 65_536)
    while !background.isStopping {
      guard poll(&polled, 2, 20) > 0 else { continue }
      for descriptor in sockets {
        while case let count = recv(descriptor, &buffer, buffer.count, 0), count > 0 {
          let message = Message(
            time: MonotonicClock.now,
            isRoute: descriptor == sockets[1],
            bytes: Array(buffer[..<count])
          )
          messages.withLock { $0.append(message) }
        }
      }
    }
  }
}
