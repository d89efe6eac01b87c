// Reading past NIO, which reads no socket for as long as some timer is due.

import Glibc

/// So many datagrams are read before timers get their turn.
private let datagramsAtOnce = 256

/// Hands on the datagrams that have arrived, each cut to a size in bytes, with its sender. A socket that is flooded does not keep the
/// timers waiting, though, and lets the processor go for a moment: a real-time thread that never sleeps is ended (`Realtime.longestRun`).
func readDatagrams(
  from socket: Int32,
  upTo size: Int,
  _ receive: (UnsafeRawBufferPointer, _ sender: UnsafePointer<sockaddr>) -> Void
) {
  var name = sockaddr_in6()
  withUnsafeMutablePointer(to: &name) { name in
    let sender = UnsafeMutableRawPointer(name).assumingMemoryBound(to: sockaddr.self)
    withUnsafeTemporaryAllocation(byteCount: size, alignment: 8) { buffer in
      for _ in 0..<datagramsAtOnce {
        var length = socklen_t(MemoryLayout<sockaddr_in6>.size)
        let count = recvfrom(socket, buffer.baseAddress, buffer.count, Int32(MSG_DONTWAIT), sender, &length)
        guard count >= 0 else { return }
        receive(UnsafeRawBufferPointer(rebasing: buffer[..<count]), sender)
      }
      usleep(50)
    }
  }
}
