// Receives `TransitProbe`s on all interfaces, before the host's firewall. Its filter runs for every frame of the host, so it is open
// only around a handover.

import Base
import CLinux
import Glibc
import System

/// A packet socket for probes. Closing it takes the kernel some milliseconds.
package final class TransitSocket: Sendable {
  private let socket: OwnedDescriptor

  /// ETH_P_ALL
  private static let allProtocols: UInt16 = 3
  private static let mostAtOnce: Int = 256

  /// Opens it in the network namespace of the calling thread; needs CAP_NET_RAW.
  package init() throws(SystemError) { socket = try Self.open() }

  private static func open() throws(SystemError) -> OwnedDescriptor {
    do throws(Errno) {
      // With protocol 0 nothing arrives before the filter is attached.
      let socket = try OwnedDescriptor.socket(family: AF_PACKET, type: Int32(SOCK_RAW.rawValue), protocolNumber: 0)
      filter.attach(to: socket.number)
      try SocketName(linkLayer: .zero, interface: 0, protocol: allProtocols).use(socket.number, bind)
      return socket
    } catch {
      throw SystemError("open packet socket", cause: error)
    }
  }

  /// Waits until something has arrived, and returns it, each with the index of its interface.
  package func read(within time: Duration) -> [(probe: TransitProbe, interface: Int32)] {
    let descriptor: Int32 = socket.number
    waitForEvent(on: descriptor, milliseconds: Int32(clamping: (max(time.nanoseconds, 0) + 999_999) / 1_000_000))
    var buffer = [UInt8](repeating: 0, count: TransitProbe.longest)
    var probes: [(probe: TransitProbe, interface: Int32)] = []
    for _ in 0..<Self.mostAtOnce {
      var name = sockaddr_ll()
      var length = socklen_t(MemoryLayout<sockaddr_ll>.size)
      let count: Int = withUnsafeMutableBytes(of: &name) { name in
        let address: UnsafeMutablePointer<sockaddr>? = name.baseAddress?.assumingMemoryBound(to: sockaddr.self)
        return recvfrom(descriptor, &buffer, TransitProbe.longest, 0, address, &length)
      }
      guard count >= 0 else { break }
      if let probe = TransitProbe(frame: Array(buffer[..<count])) { probes.append((probe, name.sll_ifindex)) }
    }
    return probes
  }

  /// Classic BPF that passes arriving IP packets with the probes' ports. A jump counts the instructions that it skips.
  private static var filter: [sock_filter] {
    func step(_ code: Int32, _ value: UInt32, ifEqual: UInt8 = 0, else other: UInt8 = 0) -> sock_filter {
      sock_filter(code: UInt16(code), jt: ifEqual, jf: other, k: value)
    }
    let word: Int32 = BPF_LD | BPF_W | BPF_ABS
    let half: Int32 = BPF_LD | BPF_H | BPF_ABS
    let jump: Int32 = BPF_JMP | BPF_JEQ | BPF_K
    let pass: Int32 = BPF_RET | BPF_K
    let direction = UInt32(bitPattern: SKF_AD_OFF + SKF_AD_PKTTYPE)
    return [
      step(word, direction), step(jump, UInt32(PACKET_OUTGOING), ifEqual: 8), step(half, 12),
      step(jump, 0x0800, else: 2), step(word, 34), step(jump, TransitProbe.ports, ifEqual: 3, else: 4),
      step(jump, 0x86dd, else: 3), step(word, 54), step(jump, TransitProbe.ports, else: 1),
      step(pass, UInt32(TransitProbe.longest)), step(pass, 0),
    ]
  }
}
