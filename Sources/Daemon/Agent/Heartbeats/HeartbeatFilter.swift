// A program for the kernel (classic BPF, packet(7) and the kernel's Documentation/networking/filter.rst) that looks at
// each datagram for a heartbeat socket. What is no heartbeat to this node takes no room in the socket's queue and does
// not wake the agent, however much of it comes.
//
// One in sixteen of those gets through all the same: its cause is counted, and an operator who looks for a wrong
// cluster name finds it.

import Base
import CLinux
import Heartbeats
import Settings
import Wire

/// Drops what is not for a node.
struct HeartbeatFilter {
  let program: [sock_filter]

  /// What stands before the datagram as the filter sees it: the header of UDP (RFC 768).
  private static let headerSize = 8
  /// The bits of a random number that must all be 0 for a worthless datagram to get through.
  private static let sample: UInt32 = 15

  /// - Parameter clusters: Whose nodes are to get their heartbeats.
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

  /// Accepts a datagram that has all these marks, and goes on with anything else.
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

  /// Drops a datagram, but for a few.
  private static let worthless = [
    load(BPF_W | BPF_ABS, UInt32(bitPattern: SKF_AD_OFF + SKF_AD_RANDOM)),
    jump(BPF_JSET, sample, otherwise: 1),
    instruction(BPF_RET | BPF_K, 0),
    instruction(BPF_RET | BPF_K, .max),
  ]

  /// - Parameter skipping: How many instructions a comparison that holds skips.
  private static func instruction(_ code: Int32, _ value: UInt32, skipping: UInt8 = 0) -> sock_filter {
    sock_filter(code: UInt16(code), jt: skipping, jf: 0, k: value)
  }

  private static func load(_ what: Int32, _ offset: UInt32 = 0) -> sock_filter {
    instruction(BPF_LD | what, offset)
  }

  /// Goes on with the next instruction if the comparison holds, and skips so many if not.
  private static func jump(_ comparison: Int32, _ value: UInt32, otherwise: UInt8) -> sock_filter {
    sock_filter(code: UInt16(BPF_JMP | comparison | BPF_K), jt: 0, jf: otherwise, k: value)
  }
}
