// A request to the kernel, under construction: a header of its type, and attributes behind that.

import CNetlink
import Glibc
import System

/// A netlink message under construction, owned.
struct RouteRequest: ~Copyable {
  /// The `struct nl_msg`.
  let message: OpaquePointer

  /// Takes over a message that libnl allocated.
  init(owning message: OpaquePointer) {
    self.message = message
  }

  /// Begins a message with what follows the netlink header, in host layout.
  ///
  /// - Parameters:
  ///   - type: `RTM_…`
  ///   - flags: `NLM_F_…`; that it is a request and to be acknowledged is added when it is sent.
  init(_ type: Int32, _ flags: Int32, _ payload: ArraySlice<UInt8>) throws(Errno) {
    guard let message = nlmsg_alloc_simple(type, flags) else { throw Errno(code: ENOMEM) }
    var bytes = Array(payload)
    guard nlmsg_append(message, &bytes, bytes.count, Int32(NLMSG_ALIGNTO)) == 0 else {
      nlmsg_free(message)
      throw Errno(code: ENOMEM)
    }
    self.message = message
  }

  /// Begins a message with its type's fixed header.
  init<Header: BitwiseCopyable>(_ type: Int32, _ flags: Int32, _ header: Header) throws(Errno) {
    let bytes = withUnsafeBytes(of: header) { Array($0) }
    try self.init(type, flags, bytes[...])
  }

  deinit {
    nlmsg_free(message)
  }

  /// Adds an attribute; whether there was room.
  func put(_ type: Int32, _ bytes: [UInt8]) -> Bool { nla_put(message, type, Int32(bytes.count), bytes) == 0 }

  /// Adds an attribute; whether there was room.
  func put(_ type: Int32, _ number: UInt32) -> Bool { nla_put_u32(message, type, number) == 0 }
}

// MARK: Attributes within others

/// An attribute as bytes: length, type and value, up to a multiple of 4.
func attribute(_ type: Int, _ value: [UInt8]) -> [UInt8] {
  var bytes: [UInt8] = []
  // A table of virtual services takes a hundred thousand of these.
  bytes.reserveCapacity(NetlinkMessage.aligned(value.count) + 4)
  withUnsafeBytes(of: (UInt16(value.count + 4), UInt16(type))) { bytes.append(contentsOf: $0) }
  bytes.append(contentsOf: value)
  bytes.append(contentsOf: repeatElement(0, count: NetlinkMessage.aligned(value.count) - value.count))
  return bytes
}

/// A number in the host's order.
func bytes(of number: some FixedWidthInteger) -> [UInt8] { withUnsafeBytes(of: number) { Array($0) } }
