// A long cable. Not every kernel has netem, so a thread holds the frames back.
//
//     host ── "far" ┄┄ thread ┄┄ "near" ── the switch's port

import Base
import CLinux
import Glibc
import Testbed

/// Delays the frames of one switch port in both directions. A switch can have one.
final class DelayLine: Sendable {
  private struct Frame {
    let due: Instant
    let bytes: [UInt8]
    let exit: PacketSocket
  }

  private let background = Background()

  /// The length of `struct virtio_net_hdr`, which precedes each frame.
  private static let headerLength = 10

  /// Cuts the line into a host's cable. The port keeps its name, so faults still apply to it.
  init(at port: String, of networkSwitch: Switch, oneWay delay: Duration) throws(DrillError) {
    let links = """
      link set \(port) down nomaster
      link set \(port) name far up
      link add \(port) type veth peer name near
      link set \(port) master br0 up
      link set near up
      """
    try SurroundedLab.ip(links, in: networkSwitch.namespace)
    // `ARPWatch` counts only prompt answers, so the kernel passes its frames on at once.
    let bypass = """
      table netdev bypass {
        chain questions {
          type filter hook ingress device near priority 0
          ether saddr \(HardwareAddress.request(.max)) fwd to far
        }
        chain answers {
          type filter hook ingress device far priority 0
          ether daddr & ff:ff:00:00:00:00 == \(HardwareAddress.request(0)) fwd to near
        }
      }
      """
    try SurroundedLab.nft(bypass, in: networkSwitch.namespace)
    try background.start(in: networkSwitch.namespace, realtimePriority: Precedence.client) {
      [self] () throws(DrillError) in
      let near: PacketSocket = try Self.open("near")
      defer { near.close() }
      let far: PacketSocket = try Self.open("far")
      defer { far.close() }
      relay(between: near, and: far, after: delay)
    }
  }

  func stop() {
    try? background.stop()
  }

  /// A veth leaves TCP's checksum unfinished. The header of `PACKET_VNET_HDR` carries that fact to the other side.
  private static func open(_ interface: String) throws(DrillError) -> PacketSocket {
    let socket = try PacketSocket(interface: interface, protocol: PacketSocket.all)
    var yes: Int32 = 1
    guard setsockopt(socket.descriptor, SOL_PACKET, PACKET_VNET_HDR, &yes, socklen_t(MemoryLayout<Int32>.size)) == 0
    else {
      defer { socket.close() }
      throw .system("set PACKET_VNET_HDR on", interface)
    }
    return socket
  }

  private func relay(between near: PacketSocket, and far: PacketSocket, after delay: Duration) {
    var polled: [pollfd] = [near, far].map { pollfd(fd: $0.descriptor, events: Int16(POLLIN), revents: 0) }
    var queue: [Frame] = []
    while !background.isStopping {
      let pause: Duration = queue.first.map { max($0.due - MonotonicClock.now, .zero) } ?? .milliseconds(50)
      poll(&polled, 2, Int32(pause.milliseconds.rounded(.up)))
      for (entry, exit) in [(near, far), (far, near)] {
        while let bytes = entry.receive() {
          if !Self.isBypassed(bytes) { queue.append(Frame(due: MonotonicClock.now + delay, bytes: bytes, exit: exit)) }
        }
      }
      while let frame = queue.first, frame.due <= MonotonicClock.now {
        frame.exit.send(frame.bytes)
        queue.removeFirst()
      }
    }
  }

  private static let watchPrefix = Array(HardwareAddress.request(0).bytes.prefix(2))

  private static func isBypassed(_ bytes: [UInt8]) -> Bool {
    [headerLength, headerLength + 6].contains { bytes.dropFirst($0).starts(with: watchPrefix) }
  }
}
