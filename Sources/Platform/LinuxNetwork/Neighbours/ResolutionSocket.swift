// Sends ARP requests and neighbour solicitations, and receives the replies and other hosts' requests for VIPs. Unlike
// `PingSocket` it is bound to ethertypes, so it costs IPv4 traffic nothing and can stay open.

import Base
import CLinux
import Glibc
import System

/// A message of ARP or neighbour discovery.
package enum ResolutionMessage: Hashable, Sendable {
  case request(from: PingFrame.Station, target: IPAddress)
  /// An ARP reply or a solicited neighbour advertisement.
  case reply(PingFrame.Station)

  /// Reads an Ethernet frame; nil for all other frames.
  package init?(frame: [UInt8]) {
    guard frame.count >= 42 else { return nil }
    if frame[12] == 0x08, frame[13] == 0x06 {
      guard let binding = ConflictListener.arpBinding(frame[14...]), let target = IPAddress(bytes: frame[38..<42]),
        frame[21] == 1 || frame[21] == 2
      else { return nil }
      let sender = PingFrame.Station(binding.address, at: binding.hardwareAddress)
      self = frame[21] == 1 ? .request(from: sender, target: target) : .reply(sender)
      return
    }
    // The MAC address is the frame's, since the reply to a unicast solicitation need not contain one.
    guard frame.count >= 78, frame[12] == 0x86, frame[13] == 0xdd, frame[20] == 58, frame[21] == 255,
      let sender = HardwareAddress(bytes: frame[6..<12]), let source = IPAddress(bytes: frame[22..<38]),
      let target = IPAddress(bytes: frame[62..<78])
    else { return nil }
    let isSolicited: Bool = frame[58] & 0x40 != 0
    switch frame[54] {
    case 135: self = .request(from: PingFrame.Station(source, at: sender), target: target)
    case 136 where isSolicited: self = .reply(PingFrame.Station(target, at: sender))
    default: return nil
    }
  }
}

/// A packet socket for each family. The owner must call `close`.
package struct ResolutionSocket: Sendable {
  private let descriptors: [IPAddress.Family: Int32]

  /// TC_PRIO_CONTROL
  private static let controlPriority: Int32 = 7

  /// Opens it in the network namespace of the calling thread; needs CAP_NET_RAW. Nothing arrives before `listen`.
  package init() throws(SystemError) {
    do throws(Errno) {
      let type = Int32(SOCK_RAW.rawValue)
      let arp = try OwnedDescriptor.socket(family: AF_PACKET, type: type, protocolNumber: 0)
      let discovery = try OwnedDescriptor.socket(family: AF_PACKET, type: type, protocolNumber: 0)
      descriptors = [.v4: arp.release(), .v6: discovery.release()]
    } catch {
      throw SystemError("open packet socket", cause: error)
    }
    for descriptor in descriptors.values {
      setSocketOption(descriptor, level: SOL_SOCKET, SO_PRIORITY, to: Self.controlPriority)
      // Frames that are stuck in one interface's queue must leave room for the other interfaces.
      setSendBuffer(descriptor, bytes: 8 << 20)
    }
  }

  /// The kernel takes some milliseconds for this.
  package func close() {
    for descriptor in descriptors.values { Glibc.close(descriptor) }
  }

  /// Receives requests for these addresses, and replies in their families.
  package func listen(for addresses: [IPAddress], on interfaces: [Int32]) throws(SystemError) {
    for (family, descriptor) in descriptors {
      let wanted: [IPAddress] = addresses.filter { $0.family == family }
      ConflictFilter.resolution(of: wanted, family, on: wanted.isEmpty ? [] : interfaces).program.attach(to: descriptor)
      guard !wanted.isEmpty else { continue }
      do throws(Errno) {
        try Self.name(family, interface: 0).use(descriptor, bind)
      } catch {
        throw SystemError("bind packet socket", cause: error)
      }
    }
  }

  /// Sends a frame. A failure is not reported, since it means the same as a lost frame.
  package func send(_ frame: [UInt8], _ family: IPAddress.Family, on interface: Int32) {
    guard let descriptor = descriptors[family] else { return }
    _ = Self.name(family, interface: interface).with { sendto(descriptor, frame, frame.count, 0, $0, $1) }
  }

  /// Waits for messages, and returns a bounded batch, each with the index of its interface.
  package func read(within milliseconds: Int32) -> [(message: ResolutionMessage, interface: Int32)] {
    var watched: [pollfd] = descriptors.values.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    watched.wait(milliseconds: milliseconds)
    var messages: [(message: ResolutionMessage, interface: Int32)] = []
    for entry in watched where entry.revents != 0 {
      PingSocket.receive(from: entry.fd) { frame, interface in
        if let message = ResolutionMessage(frame: Array(frame)) { messages.append((message, interface)) }
      }
    }
    return messages
  }

  private static func name(_ family: IPAddress.Family, interface: Int32) -> SocketName {
    SocketName(linkLayer: .zero, interface: interface, protocol: family == .v4 ? 0x0806 : 0x86dd)
  }
}
