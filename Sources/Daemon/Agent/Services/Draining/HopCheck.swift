// Checks that frames to a node's MAC address reach it. Between routed hosts, forwarding would lose every packet.
//
// The node is asked for its own addresses and for the VIPs, by ARP or neighbour discovery and by echo, since a
// firewall, a virtual MAC or a separate heartbeat link each defeat some of these. Every frame goes to that MAC address
// alone.

import Base
import Glibc
import LinuxNetwork
import System

/// A check that one node is reachable at its MAC address on one link.
struct HopCheck: Sendable {
  struct Target: Hashable {
    let hardwareAddress: HardwareAddress
    let interface: Int32
  }

  let node: String
  let hardwareAddress: HardwareAddress
  let interface: String
  let port: PingExchange.Port
  /// Addresses that the node may answer for.
  let addresses: [IPAddress]

  /// The timeout of each attempt. A reachable node answers the first attempt within a millisecond.
  private static let waits: [Duration] = [10, 20, 40, 80, 150].map { .milliseconds($0) }

  var target: Target { Target(hardwareAddress: hardwareAddress, interface: port.index) }

  func frames(token: UInt64) -> [[UInt8]] {
    addresses.flatMap { (address: IPAddress) -> [[UInt8]] in
      guard let source = port.source(for: address) else {
        // An ARP probe needs no address (RFC 5227).
        let nobody = PingFrame.Station(IPAddress(v4: 0), at: port.hardwareAddress)
        return address.family == .v4 ? [resolution(of: address, from: nobody)] : []
      }
      let echo: [UInt8] = PingFrame.echo(to: .init(address, at: hardwareAddress), from: source, token: token)
      return [resolution(of: address, from: source), echo]
    }
  }

  private func resolution(of address: IPAddress, from source: PingFrame.Station) -> [UInt8] {
    hardwareAddress.bytes + PingFrame.resolution(of: address, from: source).dropFirst(hardwareAddress.bytes.count)
  }

  func isAnswered(by reply: PingFrame.Reply, on index: Int32, token: UInt64) -> Bool {
    switch reply {
    case .resolved(let station): index == port.index && station.hardwareAddress == hardwareAddress
    // Only the token is compared, because an echo reply may come from a virtual MAC address or over another link.
    case .echoed(_, let echoed): echoed == token
    }
  }

  /// Sends the queries, and returns whether the node answered in time.
  func run(_ kernel: Kernel) throws(SystemError) -> Bool {
    let socket = try PingSocket()
    defer { if !SideThread.start({ socket.close() }) { socket.close() } }
    let token: UInt64 = .random(in: .min ... .max)
    for wait in Self.waits {
      for frame in frames(token: token) {
        // Only the first attempt may exceed the ARP budget.
        if wait == Self.waits.first || !ARPFrame.isARP(frame) || kernel.arp.hasRoom(for: .question, at: BootClock.now) {
          _ = kernel.transmit(frame, on: port.index)
        }
      }
      let end: Instant = BootClock.now + wait
      while true {
        let isLast: Bool = BootClock.now >= end
        if socket.read().contains(where: { isAnswered(by: $0.reply, on: $0.interface, token: token) }) { return true }
        if isLast { break }
        usleep(UInt32(wait.nanoseconds / 50_000))
      }
    }
    return false
  }
}
