// A connection from a port that is in TIME_WAIT on the next master would hang, and be blamed on the cluster.

import Base
import Glibc
import System
import Testing

@testable import Rehearsal

struct SamplerTests {
  @Test func `idle connections use no port of the samples`() throws {
    let loopback = IPAddress(v4: 0x7f00_0001)
    let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    defer { close(listener) }
    try SocketName(loopback).use(listener, bind)
    // A full queue leaves the connections in SYN_SENT, so that closing them frees their ports.
    try #require(listen(listener, 0) == 0)
    let target = ClientTarget(group: "web", address: loopback, kind: .tcp(port(of: listener)))
    let ports = try [false, true].map { isIdle in
      try (0..<5000).map { _ in
        let client = try #require(Sampler.connect(to: target, avoidsSampledPorts: isIdle))
        defer { close(client) }
        return port(of: client)
      }
    }
    #expect(Set(ports[0]).intersection(ports[1]).count == 0)
  }

  private func port(of socket: Int32) -> UInt16 {
    var name = sockaddr()
    var length = socklen_t(MemoryLayout<sockaddr>.size)
    getsockname(socket, &name, &length)
    return UInt16(bigEndian: unsafeBitCast(name, to: sockaddr_in.self).sin_port)
  }
}
