// Finds the hosts that answer for a VIP, wherever the route leads: every 5 ms the router pings the VIP through each
// host.
//
// It asks all hosts and then all again. An address that moves in between lets two hosts answer, but not both of them both times.

import Base
import CLinux
import Glibc
import Synchronization
import System
import Testbed

/// The counterpart of `ARPWatch` for a routed lab.
package final class HolderWatch: Sendable {
  /// For each question, a bit for each host that answered in the first round, and in the second.
  private let rounds = Mutex<[(time: Instant, answers: [UInt8])]>([])
  private let background = Background()
  private static let period: Duration = .milliseconds(5)
  /// The firewall mark and the routing table that lead to the first host.
  private static let firstMark: Int = 100

  /// Starts asking.
  package init(of text: String, in lab: RoutedLab) throws(DrillError) {
    guard let address = IPAddress(text) else { throw DrillError("watch", text, "not an address") }
    let (option, index): (String, Int) = address.family == .v4 ? ("-4", 0) : ("-6", 1)
    let script: [String] = lab.hosts.map { host in
      let mark: Int = Self.firstMark + host.number
      return """
        ip \(option) route replace default via \(host.addresses[index]) table \(mark)
        ip \(option) rule del fwmark \(mark) || true
        ip \(option) rule add fwmark \(mark) table \(mark)
        """
    }
    try lab.shell(on: lab.router, script.joined(separator: "\n"))
    let count: Int = lab.hosts.count
    try background.start(in: lab.router.namespace, realtimePriority: Precedence.bystander) {
      [self] () throws(DrillError) in try watch(address, hosts: count)
    }
  }

  /// Stops asking.
  package func stop() throws(DrillError) -> AnswerLog {
    try background.stop()
    let questions: [AnswerLog.Question] = rounds.withLock { $0 }.map { time, answers in
      AnswerLog.Question(time: time, answered: answers[0] | answers[1], prompt: answers[0] & answers[1])
    }
    return AnswerLog(questions: questions, period: Self.period)
  }

  private func watch(_ address: IPAddress, hosts: Int) throws(DrillError) {
    let isIPv4: Bool = address.family == .v4
    let type = Int32(SOCK_RAW.rawValue) | O_CLOEXEC | O_NONBLOCK
    let descriptor: Int32 = socket(isIPv4 ? AF_INET : AF_INET6, type, Int32(isIPv4 ? IPPROTO_ICMP : IPPROTO_ICMPV6))
    guard descriptor >= 0 else { throw .system("open", "an ICMP socket") }
    defer { close(descriptor) }
    let name = SocketName(address)
    var buffer = [UInt8](repeating: 0, count: 256)
    while !background.isStopping {
      let now: Instant = MonotonicClock.now
      let number: Int = rounds.withLock { rounds in
        rounds.append((now, [0, 0]))
        return rounds.count - 1
      }
      for turn in 0..<2 * hosts {
        setSocketOption(descriptor, level: SOL_SOCKET, SO_MARK, to: Int32(Self.firstMark + turn % hosts))
        let request: [UInt8] = Self.request(number, round: turn / hosts, host: turn % hosts, isIPv4: isIPv4)
        _ = name.with { sendto(descriptor, request, request.count, 0, $0, $1) }
      }
      MonotonicClock.sleep(until: now + Self.period)
      while case let count = recv(descriptor, &buffer, buffer.count, 0), count > 0 {
        // Only an IPv4 socket delivers the IP header.
        let reply: [UInt8] = Array(buffer[..<count].dropFirst(isIPv4 ? 20 : 0))
        if reply.count == 12, reply[0] == (isIPv4 ? 0 : 129) { record(reply) }
      }
    }
  }

  private func record(_ reply: [UInt8]) {
    let number: Int = reply[8...].reduce(0) { $0 << 8 | Int($1) }
    rounds.withLock { rounds in
      if rounds.indices.contains(number), reply[6] < 2 { rounds[number].answers[Int(reply[6])] |= 1 << reply[7] }
    }
  }

  /// An echo request whose sequence number has the round and the host, and whose data is the question's number.
  private static func request(_ number: Int, round: Int, host: Int, isIPv4: Bool) -> [UInt8] {
    var bytes: [UInt8] = [isIPv4 ? 8 : 128, 0, 0, 0, 0, 0, UInt8(round), UInt8(host)]
    bytes += UInt32(number).bigEndianBytes
    // The kernel replaces the checksum for IPv6.
    let sum: UInt16 = InternetChecksum.of(bytes)
    (bytes[2], bytes[3]) = (UInt8(sum >> 8), UInt8(sum & 0xff))
    return bytes
  }
}
