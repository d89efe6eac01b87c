// Counts the frames that show that other hosts reach this one. An interface's own counters include what a switch sends
// to a blocked port, and some drivers refresh them only once a second.
//
// A packet socket sees frames before tc and netfilter do. This one is never read: once a few frames have filled its
// buffer, the kernel only counts the others, without a copy or a wake-up (packet(7), PACKET_STATISTICS).

import Base
import CLinux
import Glibc
import Synchronization
import System

/// Counts received frames in the network namespace of the calling thread; needs CAP_NET_RAW.
package final class ReceptionCounter: Sendable {
  private struct State {
    var socket: Int32?
    var filter: ReceptionFilter?
    var total: UInt64 = 0
  }

  private let state = Mutex(State())

  /// PACKET_IGNORE_OUTGOING of Linux 4.20, without which the kernel clones each frame that the host sends.
  private static let ignoreOutgoing: Int32 = 23

  package init() {}

  deinit { stop() }

  /// Returns a number that stays the same only while nothing arrives on these interfaces; nil if that is unknown.
  /// Counting begins with the first call, and lasts until `stop`. `lo` does not count, since it receives also on a host
  /// that is cut off.
  package func count(on interfaces: Set<String>, virtualMACs: Set<HardwareAddress> = []) -> UInt64? {
    try? state.withLock { state throws(Errno) -> UInt64 in
      let names: Set<String> = interfaces.subtracting(["lo"])
      guard !names.isEmpty else { throw Errno(code: ENODEV) }
      let socket: Int32 = try Self.open(&state)
      var filter = ReceptionFilter(interfaces: [], virtualMACs: virtualMACs)
      for name in names { filter.interfaces.insert(try InterfaceQuery(socket: socket).index(of: name)) }
      if state.filter != filter { filter.program.attach(to: socket) }
      if state.filter == nil {
        try SocketName(linkLayer: .zero, interface: 0, protocol: UInt16(ETH_P_ALL)).use(socket, bind)
      }
      state.filter = filter
      state.total += try Self.takeCount(of: socket)
      return state.total
    }
  }

  /// Closes the socket, which takes the kernel some milliseconds.
  package func stop() {
    state.withLock { state in
      guard let socket = state.socket else { return }
      close(socket)
      // Frames may arrive unseen from now on, so the next count must differ.
      state = State(total: state.total + 1)
    }
  }

  /// Returns these interfaces and all others that may lead to other hosts. A port's frames count on its bridge or bond,
  /// and a bridge of containers is left out.
  package static func outwardInterfaces(including interfaces: Set<String>) -> Set<String>? {
    guard let links = try? Link.all() else { return nil }
    let containers = ContainerLinks(among: links, except: interfaces)
    let outward: [Link] = links.filter { $0.master == nil && !($0.kind == "bridge" && containers.contains($0.index)) }
    return interfaces.union(outward.map(\.name))
  }

  private static func open(_ state: inout State) throws(Errno) -> Int32 {
    if let socket = state.socket { return socket }
    let socket: Int32 = try OwnedDescriptor.socket(family: AF_PACKET, type: Int32(SOCK_DGRAM.rawValue)).release()
    setReceiveBuffer(socket, bytes: 0)
    setSocketOption(socket, level: SOL_PACKET, ignoreOutgoing, to: 1)
    state.socket = socket
    return socket
  }

  /// Returns how many frames have passed the filter since the last call, whether or not the buffer had room.
  private static func takeCount(of socket: Int32) throws(Errno) -> UInt64 {
    var statistics = tpacket_stats()
    var length = socklen_t(MemoryLayout<tpacket_stats>.size)
    guard getsockopt(socket, SOL_PACKET, PACKET_STATISTICS, &statistics, &length) == 0 else { throw .current }
    return UInt64(statistics.tp_packets)
  }
}

/// Passes ARP, neighbour discovery, and frames to this host's or a virtual MAC address.
private struct ReceptionFilter: Equatable {
  var interfaces: Set<Int32>
  let virtualMACs: Set<HardwareAddress>

  private static let word = UInt16(BPF_LD | BPF_W | BPF_ABS)
  private static let byte = UInt16(BPF_LD | BPF_B | BPF_ABS)
  private static let accept: [sock_filter] = [sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: 1)]
  private static let reject: [sock_filter] = [sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: 0)]

  /// Offsets are those of the network header, so the program also suits interfaces that are not Ethernet.
  var program: [sock_filter] {
    let (kind, etherType): (Int32, Int32) = (SKF_AD_OFF + SKF_AD_PKTTYPE, SKF_AD_OFF + SKF_AD_PROTOCOL)
    var program: [sock_filter] = Self.require(SKF_AD_OFF + SKF_AD_IFINDEX, interfaces.map { UInt32(bitPattern: $0) })
    program += Self.when(kind, is: PACKET_OUTGOING, Self.reject)
    program += Self.when(SKF_AD_OFF + SKF_AD_VLAN_TAG_PRESENT, is: 1, Self.otherVLANs)
    program += Self.when(etherType, is: ETH_P_ARP, Self.accept)
    // A port that 802.1X blocks may send its requests to the host's own MAC address.
    program += Self.when(etherType, is: ETH_P_PAE, Self.reject)
    program += Self.when(kind, is: PACKET_HOST, Self.accept)
    program += Self.when(etherType, is: ETH_P_IPV6, Self.when(Self.byte, 6, is: 58, Self.neighbourDiscovery))
    // The interface of a virtual MAC address comes and goes, so its frames are counted on its parent.
    let tails: [UInt32] = virtualMACs.map { mac in mac.bytes.suffix(4).reduce(UInt32(0)) { $0 << 8 | UInt32($1) } }
    return program + Self.require(SKF_LL_OFF + 2, tails) + Self.accept
  }

  /// Spanning tree may forward one VLAN and block another. A tagged frame counts on the interface of its own VLAN.
  private static var otherVLANs: [sock_filter] {
    let tag = sock_filter(code: word, jt: 0, jf: 0, k: UInt32(bitPattern: SKF_AD_OFF + SKF_AD_VLAN_TAG))
    return [tag, sock_filter(code: UInt16(BPF_JMP | BPF_JSET | BPF_K), jt: 0, jf: 1, k: 0xfff)] + reject
  }

  /// A solicitation without a source is duplicate address detection, which a Linux switch also does on a blocked port.
  private static var neighbourDiscovery: [sock_filter] {
    when(byte, 40, is: 135, when(8, is: 0, reject) + accept) + when(byte, 40, is: 136, accept)
  }

  private static func when(_ offset: Int32, is value: Int32, _ body: [sock_filter]) -> [sock_filter] {
    when(word, offset, is: value, body)
  }

  private static func when(_ load: UInt16, _ offset: Int32, is value: Int32, _ body: [sock_filter]) -> [sock_filter] {
    let field = sock_filter(code: load, jt: 0, jf: 0, k: UInt32(bitPattern: offset))
    let isEqual = UInt16(BPF_JMP | BPF_JEQ | BPF_K)
    return [field, sock_filter(code: isEqual, jt: 0, jf: UInt8(body.count), k: UInt32(value))] + body
  }

  /// Rejects a frame unless the word has one of the values.
  private static func require(_ offset: Int32, _ values: [UInt32]) -> [sock_filter] {
    var filter = ConflictFilter()
    filter.pass(wordAt: UInt32(bitPattern: offset), values)
    return Array(filter.program.dropLast())
  }
}
