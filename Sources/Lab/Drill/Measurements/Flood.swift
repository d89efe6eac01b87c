// A flood of datagrams, as an attacker without the key can send it: from one thread on a host of its own, at low
// priority, so that the agents are measured and not the sender.

import Base
import CLinux
import Election
import Glibc
import Settings
import Synchronization
import Testbed

package enum FloodKind: String, CaseIterable, Sendable {
  /// Nothing, for comparison: a busy machine loses leases by itself.
  case nothing = "no flood"
  /// Random bytes.
  case noise
  /// A right header that no heartbeat had before, and a wrong MAC.
  case forged
  /// Heartbeats of another cluster.
  case wrongCluster = "wrong cluster"
  /// A heartbeat that the host sent itself.
  case reflected
  /// A heartbeat that the host has received.
  case replay
  /// The same, from before the agents were started anew.
  case formerReplay = "replay of a former incarnation"

  /// So many different datagrams are sent in turns.
  private static let variety = 64

  /// The datagrams, made of a heartbeat. The places are those of the wire format.
  func datagrams(from heartbeat: [UInt8]) -> [[UInt8]] {
    (0..<Self.variety).map { number in
      var datagram = heartbeat
      switch self {
      case .noise: datagram = heartbeat.map { _ in UInt8.random(in: .min ... .max) }
      case .forged:
        // The sequence, a number that is far ahead.
        datagram[42] = 1
        datagram[47] = UInt8(number)
      case .wrongCluster: datagram[8] ^= 1
      case .nothing, .reflected, .replay, .formerReplay: break
      }
      return datagram
    }
  }
}

/// A flood that has been sent.
struct Flood {
  /// How many datagrams each host got in a second, as far as the sender came to it.
  let rate: Double

  /// Sends to each host as much as is wanted, for a while.
  ///
  /// - Parameter datagrams: What each host gets, by its address: some of one size.
  static func send(
    _ datagrams: [String: [[UInt8]]],
    rate: Int,
    for span: Duration,
    in lab: Lab
  ) throws(DrillError) -> Flood {
    let counter = Counter()
    let worker = try Worker(in: lab.clientNamespace) { () throws(DrillError) in
      // Of a thread, on Linux (setpriority(2)).
      setpriority(__priority_which_t(0), 0, 19)
      let targets = try datagrams.map { (address, datagrams) throws(DrillError) in
        (socket: try connect(to: address), bytes: Array(datagrams.joined()), count: datagrams.count)
      }
      defer { for target in targets { close(target.socket) } }
      let began = MonotonicClock.now
      var rounds = 0
      while MonotonicClock.now < began + span {
        let due = Int((MonotonicClock.now - began).milliseconds * Double(rate) / 1_000)
        // A sender that was held up does not make up for it at once: that would be another rate.
        rounds = max(rounds, due - rate / 100)
        while rounds < due {
          var count = min(due - rounds, MOST_DATAGRAMS)
          for target in targets { count = min(count, target.count - rounds % target.count) }
          for target in targets {
            let size = target.bytes.count / target.count
            let sent = target.bytes.dropFirst(rounds % target.count * size).withUnsafeBytes {
              send_datagrams(target.socket, $0.baseAddress, size, Int32(count))
            }
            counter.sent.add(max(Int(sent), 0), ordering: .relaxed)
          }
          rounds += count
        }
        MonotonicClock.sleep(for: .microseconds(200))
      }
    }
    try worker.join()
    return Flood(
      rate: Double(counter.sent.load(ordering: .relaxed)) / Double(datagrams.count) / (span.milliseconds / 1_000)
    )
  }

  /// What the thread hands back.
  private final class Counter: Sendable {
    let sent = Atomic<Int>(0)
  }

  private static func connect(to address: String) throws(DrillError) -> Int32 {
    let socket = socket(AF_INET, Int32(SOCK_DGRAM.rawValue) | O_CLOEXEC, 0)
    var name = sockaddr_in()
    name.sin_family = sa_family_t(AF_INET)
    name.sin_port = ClusterSettings.defaultPort.bigEndian
    inet_pton(AF_INET, address, &name.sin_addr)
    let result = withUnsafeBytes(of: &name) {
      Glibc.connect(socket, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
    }
    guard socket >= 0, result == 0 else { throw .system("send to", address) }
    return socket
  }
}
