// Where the kernel believes other hosts to be (RTM_GETNEIGH, rtnetlink(7)).

import Base
import CLinux
import CNetlink
import Glibc
import System

/// The kernel's ARP and neighbour tables.
package enum NeighbourTable {
  /// The MAC addresses at which some hosts are known, in the calling thread's network namespace; none that cannot be read.
  package static func hardwareAddresses(of hosts: Set<IPAddress>) -> Set<HardwareAddress> {
    read(Int(RTM_GETNEIGH)) { message in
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
    read(Int(RTM_GETLINK)) { Link($0)?.hardwareAddress }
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

  private static func read(_ type: Int, _ read: (NetlinkMessage) -> HardwareAddress?) -> Set<HardwareAddress> {
    do throws(Errno) {
      var socket = try NetlinkSocket()
      return Set(try socket.dump(type, read))
    } catch {
      return []
    }
  }
}
