// Times a move without any traffic of its own: from the kernel's event that the old master's VIP is gone to the
// arrival of the new master's gratuitous ARP at the switch.

import Base
import CLinux
import Glibc
import Testbed

/// Watches the hosts of a lab with one VIP.
final class MoveWatch {
  /// A subscription to the IPv4 addresses of each host.
  private var monitors: [Int32] = []
  private let frames: PacketSocket
  private static let timeout: Duration = .seconds(10)

  init(in lab: Lab) throws(DrillError) {
    frames = try Self.open(in: lab.networkSwitch.namespace) { () throws(DrillError) in
      try PacketSocket(interface: Switch.watchInterface, protocol: PacketSocket.arp)
    }
    _ = frames.arrival
    for host in lab.hosts { monitors.append(try Self.open(in: host.namespace, Self.subscribe)) }
  }

  deinit {
    frames.close()
    for monitor in monitors { close(monitor) }
  }

  /// - Parameter cause: Starts the move, and does not wait for it.
  func gap(from old: Host, to new: Host, cause: () throws(DrillError) -> Void) throws(DrillError) -> Duration {
    let monitor: Int32 = monitors[old.number]
    var header = nlmsghdr()
    while recv(monitor, &header, MemoryLayout<nlmsghdr>.size, 0) > 0 || errno == ENOBUFS {}
    while frames.receive() != nil {}
    try cause()
    // Netlink events have no timestamp, so this thread must wake before the agents do.
    Precedence.take(Precedence.bystander)
    defer { Precedence.take(Precedence.hosts) }
    let released: Instant = try wait(for: "the release by \(old.name)", on: monitor) {
      let count: Int = recv(monitor, &header, MemoryLayout<nlmsghdr>.size, 0)
      return count > 0 && Int(header.nlmsg_type) == Int(RTM_DELADDR) ? PacketSocket.wallClock : nil
    }
    let announced: Instant = try wait(for: "the announcement by \(new.name)", on: frames.descriptor) {
      // A gratuitous ARP has the same address as sender and as target.
      guard let frame = frames.receive(), frame.count >= 42, frame[28..<32] == frame[38..<42] else { return nil }
      return HardwareAddress(bytes: frame[22..<28]) == new.hardwareAddress ? frames.arrival : nil
    }
    return announced - released
  }

  private func wait(for event: String, on descriptor: Int32, read: () -> Instant?) throws(DrillError) -> Instant {
    let deadline: Instant = MonotonicClock.now + Self.timeout
    var polled = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    while MonotonicClock.now < deadline {
      if poll(&polled, 1, 100) > 0, let time = read() { return time }
    }
    throw DrillError("wait for", event, "none within \(Self.timeout.readable)")
  }

  private static func open<Socket>(in namespace: String, _ make: @escaping @Sendable () throws(DrillError) -> Socket)
    throws(DrillError) -> Socket
  {
    // Safe, since this thread only waits until the other has ended.
    nonisolated(unsafe) var made: Socket?
    try Worker(in: namespace) { () throws(DrillError) in made = try make() }.join()
    guard let socket = made else { throw DrillError("open a socket in", namespace, "the thread did no work") }
    return socket
  }

  private static func subscribe() throws(DrillError) -> Int32 {
    let descriptor: Int32 = socket(AF_NETLINK, Int32(SOCK_RAW.rawValue) | O_NONBLOCK | O_CLOEXEC, NETLINK_ROUTE)
    var address = sockaddr_nl()
    (address.nl_family, address.nl_groups) = (UInt16(AF_NETLINK), UInt32(RTMGRP_IPV4_IFADDR))
    let result: Int32 = withUnsafeBytes(of: &address) {
      bind(descriptor, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
    }
    guard result != 0 else { return descriptor }
    defer { close(descriptor) }
    throw .system("watch", "the addresses of a host")
  }
}
