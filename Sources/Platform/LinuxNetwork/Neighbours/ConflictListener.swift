// Detects another host's claim to a watched address: any ARP message with that address as its sender (RFC 5227, section
// 2.4), or a neighbour advertisement. A classic BPF filter drops all other packets cheaply in the kernel
// (Documentation/networking/filter.rst).

import Base
import CLinux
import Glibc
import System

/// Listens to ARP and neighbour discovery on all interfaces.
package struct ConflictListener: ~Copyable, Sendable {
  /// An IP address and the MAC address that a host announces for it.
  package struct Binding: Hashable, Sendable {
    package let address: IPAddress
    package let hardwareAddress: HardwareAddress
  }

  private let arp: OwnedDescriptor
  private let discovery: OwnedDescriptor

  /// Opens the sockets in the network namespace of the calling thread; needs CAP_NET_RAW. Nothing is heard before
  /// `listen(for:)`.
  package init() throws(SystemError) {
    do throws(Errno) {
      let arp = try OwnedDescriptor.socket(family: AF_PACKET, type: Int32(SOCK_DGRAM.rawValue), protocolNumber: 0)
      self.arp = arp
      discovery = Self.discoverySocket()
    } catch {
      throw SystemError("listen to neighbours", cause: error)
    }
  }

  /// Without IPv6 in the kernel the descriptor is -1, which poll(2) ignores.
  private static func discoverySocket() -> OwnedDescriptor {
    let type = Int32(SOCK_RAW.rawValue)
    guard let socket = try? OwnedDescriptor.socket(family: AF_INET6, type: type, protocolNumber: Int32(IPPROTO_ICMPV6))
    else { return OwnedDescriptor(owning: -1) }
    ConflictFilter.discovery(of: []).program.attach(to: socket.number)
    return socket
  }

  /// Replaces the set of watched addresses.
  package func listen(for addresses: [IPAddress]) throws(SystemError) {
    ConflictFilter.arp(of: addresses).program.attach(to: arp.number)
    ConflictFilter.discovery(of: addresses).program.attach(to: discovery.number)
    do throws(Errno) {
      let name = SocketName(linkLayer: .zero, interface: 0, protocol: UInt16(ETHERTYPE_ARP))
      try name.use(arp.number, bind)
    } catch {
      throw SystemError("listen to ARP", cause: error)
    }
  }

  /// Waits for address claims, and returns a bounded batch of them.
  ///
  /// - Parameter milliseconds: How long at most; -1 for ever.
  package func wait(atMost milliseconds: Int32 = -1) -> [Binding] {
    var watched = [arp.number, discovery.number].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    watched.wait(milliseconds: milliseconds)
    return read(arp.number, Self.arpBinding) + read(discovery.number, Self.discoveryBinding)
  }

  private func read(_ descriptor: Int32, _ binding: (ArraySlice<UInt8>) -> Binding?) -> [Binding] {
    var buffer = [UInt8](repeating: 0, count: 2048)
    var bindings: [Binding] = []
    for _ in 0..<64 {
      let count = recv(descriptor, &buffer, buffer.count, Int32(MSG_DONTWAIT))
      guard count >= 0 else { break }
      if let binding = binding(buffer[..<count]) { bindings.append(binding) }
    }
    return bindings
  }

  /// Reads an ARP message, from its own header on.
  package static func arpBinding(_ message: ArraySlice<UInt8>) -> Binding? {
    guard message.count >= 28, message.starts(with: [0, 1, 0x08, 0x00, 6, 4]),
      let hardwareAddress = HardwareAddress(bytes: message.dropFirst(8).prefix(6)),
      let address = IPAddress(bytes: message.dropFirst(14).prefix(4))
    else { return nil }
    return Binding(address: address, hardwareAddress: hardwareAddress)
  }

  /// Reads a neighbour advertisement, from the ICMPv6 header on; nil if it has no link-layer address.
  package static func discoveryBinding(_ message: ArraySlice<UInt8>) -> Binding? {
    var options = message.dropFirst(24)
    guard message.first == 136, let address = IPAddress(bytes: message.dropFirst(8).prefix(16)) else { return nil }
    while options.count >= 8, let type = options.first, let units = options.dropFirst().first, units > 0 {
      if type == 2, let hardwareAddress = HardwareAddress(bytes: options.dropFirst(2).prefix(6)) {
        return Binding(address: address, hardwareAddress: hardwareAddress)
      }
      options = options.dropFirst(8 * Int(units))
    }
    return nil
  }
}

/// A program that lets messages about some addresses pass.
struct ConflictFilter {
  private(set) var program: [sock_filter] = []

  // Loads of a word and a byte, comparisons with a constant, return.
  private static let word = UInt16(BPF_LD | BPF_W | BPF_ABS)
  private static let byte = UInt16(BPF_LD | BPF_B | BPF_ABS)
  private static let isEqual = UInt16(BPF_JMP | BPF_JEQ | BPF_K)
  private static let isAtLeast = UInt16(BPF_JMP | BPF_JGE | BPF_K)
  private static let isMore = UInt16(BPF_JMP | BPF_JGT | BPF_K)
  private static let end = UInt16(BPF_RET | BPF_K)
  /// Offsets added to this base are relative to the network header.
  private static let networkHeader = UInt32(bitPattern: SKF_NET_OFF)
  /// The most addresses that a BPF jump can skip. With more, the filter tests their range and the reader does the rest.
  private static let most = 200

  /// ARP messages of these senders. Drops frames for other hosts, of which a promiscuous interface may see many.
  static func arp(of addresses: [IPAddress]) -> ConflictFilter {
    var filter = ConflictFilter()
    filter.program.append(sock_filter(code: word, jt: 0, jf: 0, k: UInt32(bitPattern: SKF_AD_OFF + SKF_AD_PKTTYPE)))
    filter.program.append(sock_filter(code: isEqual, jt: 0, jf: 1, k: UInt32(PACKET_OTHERHOST)))
    filter.program.append(sock_filter(code: end, jt: 0, jf: 0, k: 0))
    filter.pass(wordAt: 14, addresses.filter { $0.family == .v4 }.map { UInt32(truncatingIfNeeded: $0.number) })
    return filter
  }

  /// Passes neighbour advertisements for these targets, compared by their last four bytes. A hop limit of 255 proves
  /// that they come from the link, because a router would have lowered it.
  static func discovery(of addresses: [IPAddress]) -> ConflictFilter {
    var filter = ConflictFilter()
    filter.require(byteAt: 0, 136)
    filter.require(byteAt: networkHeader + 7, 255)
    filter.pass(wordAt: 20, addresses.filter { $0.family == .v6 }.map { UInt32(truncatingIfNeeded: $0.number) })
    return filter
  }

  /// Whole frames on some interfaces: replies that are sent to this host, and requests for these targets.
  static func resolution(of targets: [IPAddress], _ family: IPAddress.Family, on interfaces: [Int32]) -> ConflictFilter
  {
    var filter = ConflictFilter()
    let isARP = family == .v4
    let typeOffset: UInt32 = isARP ? 21 : 54
    if !isARP { filter.require(byteAt: 20, 58) }
    filter.pass(wordAt: UInt32(bitPattern: SKF_AD_OFF + SKF_AD_IFINDEX), interfaces.map { UInt32(bitPattern: $0) })
    // Without the final return, a frame of these interfaces goes on to the next test.
    filter.program.removeLast()
    filter.program.append(sock_filter(code: word, jt: 0, jf: 0, k: UInt32(bitPattern: SKF_AD_OFF + SKF_AD_PKTTYPE)))
    filter.program.append(sock_filter(code: isEqual, jt: 0, jf: 1, k: UInt32(PACKET_OTHERHOST)))
    filter.program.append(sock_filter(code: end, jt: 0, jf: 0, k: 0))
    filter.program.append(sock_filter(code: isEqual, jt: 0, jf: 3, k: UInt32(PACKET_HOST)))
    filter.program.append(sock_filter(code: byte, jt: 0, jf: 0, k: typeOffset))
    filter.program.append(sock_filter(code: isEqual, jt: 0, jf: 1, k: isARP ? 2 : 136))
    filter.program.append(sock_filter(code: end, jt: 0, jf: 0, k: .max))
    filter.require(byteAt: typeOffset, isARP ? 1 : 135)
    filter.pass(wordAt: isARP ? 38 : 74, targets.map { UInt32(truncatingIfNeeded: $0.number) })
    return filter
  }

  private mutating func require(byteAt offset: UInt32, _ value: UInt32) {
    program.append(sock_filter(code: Self.byte, jt: 0, jf: 0, k: offset))
    program.append(sock_filter(code: Self.isEqual, jt: 1, jf: 0, k: value))
    program.append(sock_filter(code: Self.end, jt: 0, jf: 0, k: 0))
  }

  mutating func pass(wordAt offset: UInt32, _ wanted: [UInt32]) {
    let values = Set(wanted).sorted()
    program.append(sock_filter(code: Self.word, jt: 0, jf: 0, k: offset))
    if let first = values.first, let last = values.last, values.count > Self.most {
      program.append(sock_filter(code: Self.isAtLeast, jt: 0, jf: 1, k: first))
      program.append(sock_filter(code: Self.isMore, jt: 0, jf: 1, k: last))
    } else {
      for (number, value) in values.enumerated() {
        program.append(sock_filter(code: Self.isEqual, jt: UInt8(values.count - number), jf: 0, k: value))
      }
    }
    program.append(sock_filter(code: Self.end, jt: 0, jf: 0, k: 0))
    program.append(sock_filter(code: Self.end, jt: 0, jf: 0, k: .max))
  }
}
