// Routers choose among equal routes by a hash of the addresses, so one flow may miss a dead path that others take.

import Base
import CLinux
import Glibc
import Synchronization
import System
import Testbed

/// Pings the VIP of its family from each address of a client.
final class Flows: Sendable {
  static let period: Duration = .milliseconds(5)

  private let logs = Mutex<[[Attempt]]>([])
  private let background = Background()

  /// Starts pinging.
  init(from client: Host, in topology: Topology) throws(DrillError) {
    try topology.shell(on: client, "echo 0 0 > /proc/sys/net/ipv4/ping_group_range")
    let sources: [IPAddress] = client.addresses.compactMap { IPAddress($0) }
    try background.start(in: client.namespace, realtimePriority: Precedence.client) {
      [self] () throws(DrillError) in try ping(from: sources)
    }
  }

  /// Stops pinging, and returns one log for each flow.
  func stop() throws(DrillError) -> [ClientLog] {
    try background.stop()
    return logs.withLock { $0 }.map { ClientLog($0) }
  }

  private func ping(from sources: [IPAddress]) throws(DrillError) {
    var flows: [Flow] = []
    defer { for flow in flows { close(flow.descriptor) } }
    for source in sources { flows.append(try Flow(from: source)) }
    // The round is the sequence number.
    for round in 0...UInt16.max {
      if background.isStopping { break }
      let now: Instant = MonotonicClock.now
      for index in flows.indices { flows[index].ping(round, at: now) }
      MonotonicClock.sleep(until: now + Self.period)
    }
    let attempts: [[Attempt]] = flows.map(\.attempts)
    logs.withLock { $0 = attempts }
  }
}

/// A ping socket (icmp(7)), for which the kernel fills in identifier and checksum.
private struct Flow {
  let descriptor: Int32
  private(set) var attempts: [Attempt] = []
  private let target: SocketName
  private let echoRequest: UInt8

  init(from source: IPAddress) throws(DrillError) {
    let isIPv4: Bool = source.family == .v4
    let vip: String = RoutedLab.virtualAddresses[isIPv4 ? 0 : 1]
    guard let address = IPAddress(vip) else { throw DrillError("ping", vip, "not an address") }
    let type = Int32(SOCK_DGRAM.rawValue) | O_CLOEXEC | O_NONBLOCK
    let opened: Int32 = socket(isIPv4 ? AF_INET : AF_INET6, type, Int32(isIPv4 ? IPPROTO_ICMP : IPPROTO_ICMPV6))
    guard opened >= 0 else { throw .system("open", "a ping socket") }
    guard SocketName(source).with({ bind(opened, $0, $1) }) == 0 else {
      defer { close(opened) }
      throw .system("bind", "a ping socket to \(source)")
    }
    descriptor = opened
    target = SocketName(address)
    echoRequest = isIPv4 ? 8 : 128
  }

  /// Sends a request, and notes the replies that have arrived.
  mutating func ping(_ round: UInt16, at now: Instant) {
    attempts.append(Attempt(start: now, latency: nil, host: nil))
    var packet: [UInt8] = [echoRequest, 0, 0, 0, 0, 0, UInt8(round >> 8), UInt8(round & 0xff)]
    _ = target.with { sendto(descriptor, packet, 8, 0, $0, $1) }
    while recv(descriptor, &packet, 8, 0) == 8 {
      let number: Int = Int(packet[6]) << 8 | Int(packet[7])
      guard number < attempts.count else { continue }
      let start: Instant = attempts[number].start
      attempts[number] = Attempt(start: start, latency: now - start, host: nil)
    }
  }
}
