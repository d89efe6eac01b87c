// A classic BPF filter for the heartbeat socket (packet(7) and the kernel's Documentation/networking/filter.rst).
// Datagrams that are not for this node take no room in the socket's queue and do not wake the agent, however many
// arrive.
//
// One in sixteen of them is let through, so that the agent can count why they are refused, and an operator can spot a
// wrong cluster name.

import Base
import CLinux
import Heartbeats
import Settings
import Wire

/// A socket filter that drops datagrams which are not addressed to this node.
struct HeartbeatFilter {
  let program: [sock_filter]

  /// The size of the UDP header (RFC 768), which precedes the payload that the filter inspects.
  private static let headerSize = 8
  /// An unwanted datagram is let through as a sample if these bits of a random number are all 0.
  private static let sample: UInt32 = 15

  /// - Parameter clusters: The clusters whose heartbeats the filter accepts.
  init(_ clusters: [ClusterSettings]) {
    // Drop datagrams that are too short to inspect.
    let length = [
      Self.load(BPF_W | BPF_LEN),
      Self.instruction(BPF_JMP | BPF_JGE | BPF_K, UInt32(Self.headerSize + Heartbeat.emptySize), skipping: 4),
    ]
    let heartbeats: [sock_filter] = clusters.flatMap {
      Self.accepting(HeartbeatCodec.marks(cluster: $0.clusterID, receiver: WireID(name: $0.node.name)))
    }
    // Connection lists may be shorter than any heartbeat. A load beyond the end would drop a datagram uncounted.
    let lists: [sock_filter] =
      clusters.first { !$0.node.isWitness }.map {
        Self.accepting(ListCodec.marks(cluster: $0.clusterID, receiver: WireID(name: $0.node.name)))
      } ?? []
    let isLongEnough: [sock_filter] = [
      Self.load(BPF_W | BPF_LEN),
      Self.jump(BPF_JGE, UInt32(Self.headerSize + ListCodec.shortest), otherwise: UInt8(lists.count)),
    ]
    program = isLongEnough + lists + length + Self.worthless + heartbeats + Self.worthless
  }

  /// Returns BPF instructions that accept a datagram with all these marks, and fall through for any other.
  private static func accepting(_ marks: [HeartbeatMark]) -> [sock_filter] {
    // Three instructions for each mark, and one that accepts.
    let end = 3 * marks.count + 1
    let checks = marks.enumerated().flatMap { index, mark in
      [
        load(BPF_W | BPF_ABS, UInt32(headerSize + mark.offset)),
        instruction(BPF_ALU | BPF_AND | BPF_K, mark.mask),
        jump(BPF_JEQ, mark.value, otherwise: UInt8(end - 3 * (index + 1))),
      ]
    }
    return checks + [instruction(BPF_RET | BPF_K, .max)]
  }

  /// BPF instructions that drop a datagram, except for a random one in sixteen.
  private static let worthless = [
    load(BPF_W | BPF_ABS, UInt32(bitPattern: SKF_AD_OFF + SKF_AD_RANDOM)),
    jump(BPF_JSET, sample, otherwise: 1),
    instruction(BPF_RET | BPF_K, 0),
    instruction(BPF_RET | BPF_K, .max),
  ]

  /// - Parameter skipping: How many instructions to skip if the comparison is true.
  private static func instruction(_ code: Int32, _ value: UInt32, skipping: UInt8 = 0) -> sock_filter {
    sock_filter(code: UInt16(code), jt: skipping, jf: 0, k: value)
  }

  private static func load(_ what: Int32, _ offset: UInt32 = 0) -> sock_filter {
    instruction(BPF_LD | what, offset)
  }

  /// Returns a BPF jump that falls through if the comparison is true, and skips `otherwise` instructions if not.
  private static func jump(_ comparison: Int32, _ value: UInt32, otherwise: UInt8) -> sock_filter {
    sock_filter(code: UInt16(BPF_JMP | comparison | BPF_K), jt: 0, jf: otherwise, k: value)
  }
}
