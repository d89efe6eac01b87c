// /proc/net/tcp and tcp6 (proc_net(5)), which a process without netlink or privileges can read.

import Base
import Glibc

/// The TCP sockets in the calling thread's network namespace.
package enum TCPTable {
  package struct Row: Sendable {
    /// An IPv4 address on an IPv6 socket is given as IPv4.
    package let local: Endpoint
    package let remote: Endpoint
    /// The bytes that the peer has not acknowledged.
    package let sendQueue: Int
    /// The socket's inode number, by which its process is found in /proc.
    package let inode: UInt64
    private let state: Int

    package var isListening: Bool { state == Int(TCP_LISTEN) }
    package var isEstablished: Bool { state == Int(TCP_ESTABLISHED) }

    /// Nil for the heading.
    package init?(_ line: ArraySlice<UInt8>) {
      let fields: [String] = line.split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: ":") }.map {
        String(decoding: $0, as: UTF8.self)
      }
      guard fields.count > 13, let local = Self.endpoint(fields[1], port: fields[2]),
        let remote = Self.endpoint(fields[3], port: fields[4]), let state = Int(fields[5], radix: 16),
        let sendQueue = Int(fields[6], radix: 16), let inode = UInt64(fields[13])
      else { return nil }
      (self.local, self.remote, self.state, self.sendQueue, self.inode) = (local, remote, state, sendQueue, inode)
    }

    /// The address is printed as 32-bit words in the host's byte order.
    private static func endpoint(_ digits: String, port: String) -> Endpoint? {
      var bytes: [UInt8] = []
      for offset in stride(from: 0, to: digits.count, by: 8) {
        guard let word = UInt32(digits.dropFirst(offset).prefix(8), radix: 16) else { return nil }
        bytes += withUnsafeBytes(of: word) { Array($0) }
      }
      guard let address = IPAddress(bytes: bytes), let port = UInt16(port, radix: 16) else { return nil }
      return Endpoint(address: address.unmapped, port: port)
    }
  }

  /// Passes on the rows, listeners first, until `goesOn` returns false. A busy server has too many to keep in memory.
  package static func scan(_ family: IPAddress.Family, while goesOn: (Row) -> Bool) throws(Errno) {
    let descriptor: Int32 = open("/proc/thread-self/net/\(family == .v4 ? "tcp" : "tcp6")", O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw .current }
    defer { close(descriptor) }
    // The buffer is small, because the kernel walks its table of connections until it has filled it.
    var buffer = [UInt8](repeating: 0, count: 256)
    var pending: [UInt8] = []
    while true {
      let count: Int = read(descriptor, &buffer, buffer.count)
      guard count >= 0 else { throw .current }
      if count == 0 { return }
      pending += buffer[..<count]
      while let end = pending.firstIndex(of: UInt8(ascii: "\n")) {
        if let row = Row(pending[..<end]), !goesOn(row) { return }
        pending.removeFirst(end + 1)
      }
    }
  }
}
