// Receives the replies to `PingFrame`s on all interfaces. Its filter runs for every frame of the host, so it is open
// only during pings.

import Base
import CLinux
import Glibc
import System

/// A packet socket for replies. The owner must call `close`.
package struct PingSocket: Sendable {
  private let descriptor: Int32

  /// Opens it in the network namespace of the calling thread; needs CAP_NET_RAW.
  package init() throws(SystemError) {
    // With protocol 0 nothing arrives before the filter is attached.
    let socket = try OwnedDescriptor.socket(to: "open packet socket", family: AF_PACKET, type: Int32(SOCK_RAW.rawValue))
    Self.filter.attach(to: socket.number)
    do throws(Errno) {
      try SocketName(linkLayer: .zero, interface: 0, protocol: Self.allProtocols).use(socket.number, bind)
    } catch {
      throw SystemError("bind packet socket", cause: error)
    }
    descriptor = socket.release()
  }

  /// The kernel takes some milliseconds for this.
  package func close() { Glibc.close(descriptor) }

  /// Blocks until there is something to read, or the time is over.
  package func wait(atMost span: Duration) {
    waitForEvent(on: descriptor, milliseconds: Int32(clamping: (max(span, .zero).nanoseconds + 999_999) / 1_000_000))
  }

  /// Returns a bounded batch of replies, each with the index of its interface.
  package func read() -> [(reply: PingFrame.Reply, interface: Int32)] {
    var replies: [(reply: PingFrame.Reply, interface: Int32)] = []
    Self.receive(from: descriptor) { frame, interface in
      if let reply = PingFrame.reply(in: frame) { replies.append((reply, interface)) }
    }
    return replies
  }

  /// Reads a bounded number of frames from a non-blocking packet socket.
  static func receive(from descriptor: Int32, _ take: (ArraySlice<UInt8>, _ interface: Int32) -> Void) {
    var buffer = [UInt8](repeating: 0, count: PingFrame.longest)
    for _ in 0..<256 {
      var name = sockaddr_ll()
      var length = socklen_t(MemoryLayout<sockaddr_ll>.size)
      let count: Int = withUnsafeMutableBytes(of: &name) { name in
        recvfrom(
          descriptor,
          &buffer,
          PingFrame.longest,
          0,
          name.baseAddress?.assumingMemoryBound(to: sockaddr.self),
          &length
        )
      }
      guard count >= 0 else { break }
      take(buffer[..<count], name.sll_ifindex)
    }
  }

  /// ETH_P_ALL
  private static let allProtocols: UInt16 = 3

  /// Classic BPF that passes what is sent to this host and may be a reply. A jump counts the instructions that it skips.
  private static var filter: [sock_filter] {
    func load(_ size: Int32, at offset: UInt32) -> sock_filter {
      sock_filter(code: UInt16(BPF_LD | size | BPF_ABS), jt: 0, jf: 0, k: offset)
    }
    func jump(if value: UInt32, _ equal: UInt8, else other: UInt8) -> sock_filter {
      sock_filter(code: UInt16(BPF_JMP | BPF_JEQ | BPF_K), jt: equal, jf: other, k: value)
    }
    func pass(_ length: Int) -> sock_filter {
      sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: UInt32(length))
    }
    let identifier = UInt32(PingFrame.identifier)
    return [
      load(BPF_W, at: UInt32(bitPattern: SKF_AD_OFF + SKF_AD_PKTTYPE)), jump(if: UInt32(PACKET_HOST), 0, else: 17),
      // An ARP reply.
      load(BPF_H, at: 12), jump(if: 0x0806, 0, else: 2), load(BPF_H, at: 20), jump(if: 2, 12, else: 13),
      // ICMP with the identifier.
      jump(if: 0x0800, 0, else: 4), load(BPF_B, at: 23), jump(if: 1, 0, else: 10),
      load(BPF_H, at: 38), jump(if: identifier, 7, else: 8),
      // ICMPv6: a neighbour advertisement, or with the identifier.
      jump(if: 0x86dd, 0, else: 7), load(BPF_B, at: 20), jump(if: 58, 0, else: 5),
      load(BPF_B, at: 54), jump(if: 136, 2, else: 0), load(BPF_H, at: 58), jump(if: identifier, 0, else: 1),
      pass(PingFrame.longest), pass(0),
    ]
  }
}
