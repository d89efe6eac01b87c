// What there is to know about one interface by its name, asked of the kernel at the moment it is needed.
//
// The questions go through a socket that the caller already has (netdevice(7) allows any), so that the answer comes
// from that socket's network namespace and costs no further descriptor.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// Questions about an interface, answered by the kernel through an existing socket.
struct InterfaceQuery {
  /// Any open socket in the network namespace that is asked about.
  let socket: Int32

  /// The index of the interface with this name; ENODEV where there is none. An alternative name will do.
  func index(of name: String) throws(Errno) -> Int32 {
    // Only netlink knows names that are too long for the field.
    guard name.utf8.count < Int(IF_NAMESIZE) else { return try Self.link(named: name).index }
    return try ask(SIOCGIFINDEX, name).ifr_ifru.ifru_ivalue
  }

  private static func link(named name: String) throws(Errno) -> Link {
    var socket = try NetlinkSocket()
    guard let link = try socket.link(named: name) else { throw Errno(code: ENODEV) }
    return link
  }

  /// The name by which the kernel itself calls an interface.
  func name(of index: Int32) throws(Errno) -> String {
    var question = ifreq()
    question.ifr_ifru.ifru_ivalue = index
    guard ioctl(socket, UInt(SIOCGIFNAME), &question) == 0 else { throw .current }
    return withUnsafeBytes(of: question.ifr_ifrn.ifrn_name) { Array($0)[...].text }
  }

  /// The interface's flags, `IFF_…` of netdevice(7).
  func flags(of name: String) throws(Errno) -> Int32 {
    Int32(UInt16(bitPattern: try ask(SIOCGIFFLAGS, name).ifr_ifru.ifru_flags))
  }

  /// The interface's hardware type (`ARPHRD_…`) and the first six octets of its hardware address.
  func hardware(of name: String) throws(Errno) -> (type: Int32, address: HardwareAddress) {
    let answer = try ask(SIOCGIFHWADDR, name).ifr_ifru.ifru_hwaddr
    let octets = withUnsafeBytes(of: answer.sa_data) { Array($0.prefix(6)) }
    guard let address = HardwareAddress(bytes: octets) else { throw Errno(code: EINVAL) }
    return (Int32(answer.sa_family), address)
  }

  private func ask(_ request: Int32, _ name: String) throws(Errno) -> ifreq {
    var question = ifreq()
    let fits = withUnsafeMutableBytes(of: &question.ifr_ifrn.ifrn_name) { field in
      // The kernel wants a terminating zero; a name too long for the field can belong to no interface.
      guard !name.isEmpty, name.utf8.count < field.count else { return false }
      field.copyBytes(from: name.utf8)
      return true
    }
    guard fits else { throw Errno(code: ENODEV) }
    guard ioctl(socket, UInt(request), &question) == 0 else { throw .current }
    return question
  }
}
