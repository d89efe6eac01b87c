// Whether a UDP server knows which address a datagram was sent to. sock_diag(7) does not report these socket options, so they are read
// from a copy of the server's descriptor.

import Base
import CLinux
import Glibc
import System

/// IP_PKTINFO and its relatives, ip(7) and ipv6(7).
package enum PacketInfo {
  /// Whether a socket receives the destination address of datagrams in a family, which a server needs to reply from that address.
  ///
  /// - Returns: Nil if that cannot be read, which needs Linux 5.6 and the permission to trace the owner.
  package static func isOn(for family: IPAddress.Family, at listener: Listener, of owner: RunningProcess) -> Bool? {
    guard let copy = duplicate(listener, of: owner) else { return nil }
    // An IPv6 socket gets the destination of IPv4 datagrams with either level's option.
    let options: [(level: Int32, name: Int32)] = ipv6Options + (family == .v4 ? ipv4Options : [])
    for option in options {
      var value: Int32 = 0
      var size = socklen_t(MemoryLayout<Int32>.size)
      if getsockopt(copy.number, option.level, option.name, &value, &size) == 0, value != 0 { return true }
    }
    return false
  }

  private static let ipv4Options = [IP_PKTINFO, IP_RECVORIGDSTADDR].map { (level: Int32(IPPROTO_IP), name: $0) }
  private static let ipv6Options = [IPV6_RECVPKTINFO, IPV6_2292PKTINFO, IPV6_RECVORIGDSTADDR].map {
    (level: Int32(IPPROTO_IPV6), name: $0)
  }

  private static func duplicate(_ listener: Listener, of owner: RunningProcess) -> OwnedDescriptor? {
    let directory = "/proc/\(owner.id)/fd"
    let name = Directories.names(in: directory).first { name in
      var status = stat()
      return stat("\(directory)/\(name)", &status) == 0 && status.st_mode & S_IFMT == S_IFSOCK
        && status.st_ino == listener.socket
    }
    guard let number = name.flatMap({ Int32($0) }) else { return nil }
    let process = open_process(owner.id)
    guard process >= 0 else { return nil }
    defer { close(process) }
    let copy = copy_process_descriptor(process, number)
    guard copy >= 0 else { return nil }
    return OwnedDescriptor(owning: copy)
  }
}
