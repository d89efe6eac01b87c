// Where the kernel believes other hosts to be (RTM_GETNEIGH, rtnetlink(7)).

import Base
import CLinux
import CNetlink
import Glibc
import System

/// The kernel's ARP and neighbour tables.
package enum NeighbourTable {
  package struct Entry: Hashable, Sendable {
    package let address: IPAddress
    package let interface: Int32
    /// Hundredths of a second since the host was confirmed; the maximum if it may never have existed.
    let age: UInt32
  }

  /// By default the kernel creates an entry as if it had been confirmed a minute ago.
  private static let initialAge: UInt32 = 6000

  /// All unicast neighbours, the most recently confirmed first. Failed ones are included, since a dead link fails them.
  package static func entries() -> [Entry] {
    do throws(Errno) {
      var socket = try NetlinkSocket()
      let all: [Entry] = try socket.dump(Int(RTM_GETNEIGH)) { entry(in: $0) }
      return all.sorted { $0.age < $1.age }
    } catch {
      return []
    }
  }

  private static func entry(in message: NetlinkMessage) -> Entry? {
    var address: IPAddress?
    var age: UInt32 = .max
    // NDA_DST and NDA_CACHEINFO.
    for (type, value) in message.attributes(after: 12) {
      if type == 1 { address = IPAddress(bytes: value) }
      if type == 3 { age = value.read(UInt32.self, at: 0) ?? .max }
    }
    guard let address, !address.isUnspecified, let interface = message.payload.read(Int32.self, at: 4),
      let state = message.payload.read(UInt16.self, at: 8), state & UInt16(NUD_NOARP) == 0
    else { return nil }
    let isUnresolved: Bool = state & UInt16(NUD_INCOMPLETE | NUD_FAILED) != 0
    return Entry(address: address, interface: interface, age: isUnresolved && age >= initialAge ? .max : age)
  }

  /// The MAC addresses at which some hosts are known, in the calling thread's network namespace; none that cannot be read.
  package static func hardwareAddresses(of hosts: Set<IPAddress>) -> Set<HardwareAddress> {
    read { message in
      // struct ndmsg has 12 bytes. NDA_DST and NDA_LLADDR follow.
      var address: IPAddress?
      var hardwareAddress: HardwareAddress?
      for (type, value) in message.attributes(after: 12) {
        switch type {
        case 1: address = IPAddress(bytes: value)
        case 2: hardwareAddress = HardwareAddress(bytes: value)
        default: break
        }
      }
      return address.map(hosts.contains) == true ? hardwareAddress : nil
    }
  }

  /// The MAC addresses of this host's own interfaces.
  package static func ownHardwareAddresses() -> Set<HardwareAddress> {
    Set(((try? Link.all()) ?? []).compactMap(\.hardwareAddress))
  }

  /// Has the kernel ask at once for those behind an interface that have not answered. By itself it asks again after a second,
  /// and a switch port that has just come up drops the first question.
  package static func askAnew(on interface: Int32) {
    do throws(Errno) {
      var socket = try NetlinkSocket()
      let unanswered = try socket.dump(Int(RTM_GETNEIGH)) { message in
        let state = message.payload.read(UInt16.self, at: 8) ?? 0
        let isOpen = state & UInt16(NUD_INCOMPLETE | NUD_FAILED) != 0
        return isOpen && message.payload.read(Int32.self, at: 4) == interface ? message.payload : nil
      }
      // After the deletion, the next datagram triggers a new resolution.
      _ = socket.perform(count: unanswered.count) { number throws(Errno) in
        try RouteRequest(Int32(RTM_DELNEIGH), 0, unanswered[number])
      }
    } catch {
      // Then it is a second later.
    }
  }

  private static func read(_ read: (NetlinkMessage) -> HardwareAddress?) -> Set<HardwareAddress> {
    do throws(Errno) {
      var socket = try NetlinkSocket()
      return Set(try socket.dump(Int(RTM_GETNEIGH), read))
    } catch {
      return []
    }
  }
}
