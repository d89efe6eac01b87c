// Socket addresses of several families as one type, for calls that take any.

import Base
import CLinux
import Glibc

/// A socket address of any family.
package struct SocketName {
  private var storage = sockaddr_storage()
  private let length: socklen_t

  /// An address of an interface's link layer, packet(7).
  package init(linkLayer address: HardwareAddress, interface: Int32, protocol number: UInt16) {
    var name = sockaddr_ll()
    name.sll_family = UInt16(AF_PACKET)
    name.sll_protocol = number.bigEndian
    name.sll_ifindex = interface
    name.sll_halen = 6
    withUnsafeMutableBytes(of: &name.sll_addr) { $0.copyBytes(from: address.bytes) }
    length = socklen_t(MemoryLayout<sockaddr_ll>.size)
    Self.copy(name, to: &storage)
  }

  /// An IP address; the interface matters for link-local ones only.
  package init(_ address: IPAddress, port: UInt16 = 0, interface: Int32 = 0) {
    switch address.family {
    case .v4:
      var name = sockaddr_in()
      name.sin_family = sa_family_t(AF_INET)
      name.sin_port = port.bigEndian
      name.sin_addr.s_addr = UInt32(truncatingIfNeeded: address.number).bigEndian
      length = socklen_t(MemoryLayout<sockaddr_in>.size)
      Self.copy(name, to: &storage)
    case .v6:
      var name = sockaddr_in6()
      name.sin6_family = sa_family_t(AF_INET6)
      name.sin6_port = port.bigEndian
      name.sin6_scope_id = UInt32(bitPattern: interface)
      withUnsafeMutableBytes(of: &name.sin6_addr) { $0.copyBytes(from: address.bytes) }
      length = socklen_t(MemoryLayout<sockaddr_in6>.size)
      Self.copy(name, to: &storage)
    }
  }

  /// A Unix socket in the file system, or one without a file, whose name is written with an @; nil when the name is longer than
  /// Linux allows (unix(7)).
  package init?(path: String) {
    var name = sockaddr_un()
    name.sun_family = sa_family_t(AF_UNIX)
    let bytes = Array(path.utf8)
    // With a zero byte at its end.
    guard bytes.count < MemoryLayout.size(ofValue: name.sun_path) else { return nil }
    let hasNoFile = bytes.first == UInt8(ascii: "@")
    withUnsafeMutableBytes(of: &name.sun_path) { $0.copyBytes(from: hasNoFile ? [0] + bytes.dropFirst() : bytes) }
    length = socklen_t(MemoryLayout<sa_family_t>.size + bytes.count + (hasNoFile ? 0 : 1))
    Self.copy(name, to: &storage)
  }

  package func with<Result>(_ body: (UnsafePointer<sockaddr>?, socklen_t) -> Result) -> Result {
    withUnsafeBytes(of: storage) { body($0.baseAddress?.assumingMemoryBound(to: sockaddr.self), length) }
  }

  /// bind(2) or connect(2).
  package func use(_ socket: Int32, _ call: (Int32, UnsafePointer<sockaddr>?, socklen_t) -> Int32) throws(Errno) {
    guard with({ call(socket, $0, $1) }) == 0 else { throw .current }
  }

  private static func copy<Name>(_ name: Name, to storage: inout sockaddr_storage) {
    withUnsafeMutableBytes(of: &storage) { target in withUnsafeBytes(of: name) { target.copyMemory(from: $0) } }
  }
}

extension IPAddress {
  /// The address in a socket address; nil for one of another family.
  package init?(_ name: UnsafePointer<sockaddr>?) {
    guard let name else { return nil }
    switch Int32(name.pointee.sa_family) {
    case AF_INET:
      let address = UnsafeRawPointer(name).loadUnaligned(as: sockaddr_in.self)
      self.init(v4: UInt32(bigEndian: address.sin_addr.s_addr))
    case AF_INET6:
      let address = UnsafeRawPointer(name).loadUnaligned(as: sockaddr_in6.self)
      self.init(v6: withUnsafeBytes(of: address.sin6_addr) { UInt128(bigEndian: $0.loadUnaligned(as: UInt128.self)) })
    default: return nil
    }
  }
}
