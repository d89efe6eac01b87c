// Programs with which the kernel looks at what comes to a socket before it costs anything (classic BPF, the kernel's
// Documentation/networking/filter.rst).

import CLinux
import Glibc

extension [sock_filter] {
  /// Has the kernel apply the program to a socket. Where it does not, the socket gets everything, so its reader looks, too.
  package func attach(to socket: Int32) {
    var program = self
    program.withUnsafeMutableBufferPointer { instructions in
      var whole = sock_fprog(len: UInt16(instructions.count), filter: instructions.baseAddress)
      setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &whole, socklen_t(MemoryLayout<sock_fprog>.size))
    }
  }
}
