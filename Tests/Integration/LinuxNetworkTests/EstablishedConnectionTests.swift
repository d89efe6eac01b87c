// A service that has just stopped leaves sockets and conntrack entries behind, and these are no clients.

import Base
import CLinux
import LinuxNetwork
import System
import Testbed
import Testing

@Suite("Established connections", .enabled(if: geteuid() == 0, "needs root"))
struct EstablishedConnectionTests {
  @Test(arguments: [false, true])
  func `a connection that the service has closed is still listed, but not as established`(isTranslated: Bool) throws {
    let (vip, own) = (try #require(IPAddress("192.0.2.100")), try #require(IPAddress("192.0.2.1")))
    let namespace = try Namespace()
    try namespace.ip(["link set lo up", "address add \(own) dev lo", "address add \(vip) dev lo"])
    for step in isTranslated
      ? ["table t", "chain t c { type nat hook output priority 0 ; }", "rule t c dnat to \(own)"] : []
    {
      try namespace.command("nft add \(step)")
    }
    try namespace.run {
      func counts() throws -> [Int] {
        if isTranslated {
          var table = try Conntrack()
          let found = try table.translations(of: [vip])
          return [found.count, found.count(where: \.isEstablished)]
        }
        var table = try SocketTable()
        let all = try table.connections(of: [vip], withClients: false)
        return [all.count, try table.connections(of: [vip], withClients: false, isEstablishedOnly: true).count]
      }
      let pair = (0..<2).map { _ in socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0) }
      defer { for descriptor in pair { close(descriptor) } }
      try SocketName(isTranslated ? own : vip, port: 8000).use(pair[0], bind)
      listen(pair[0], 1)
      try SocketName(own).use(pair[1], bind)
      try #require(SocketName(vip, port: 8000).with { connect(pair[1], $0, $1) } == 0)
      let accepted = accept(pair[0], nil, nil)
      defer { close(accepted) }
      #expect(try counts() == [1, 1])
      shutdown(accepted, Int32(SHUT_WR))
      #expect(try counts() == [1, 0])
    }
  }

  @Test func `a handshake is dropped only once its answer has been repeated`() throws {
    let (vip, own) = (try #require(IPAddress("192.0.2.100")), try #require(IPAddress("192.0.2.1")))
    let namespace = try Namespace()
    try namespace.ip(["link set lo up", "address add \(own) dev lo", "address add \(vip) dev lo"])
    for step in ["table t", "chain t c { type filter hook input priority 0 ; }", "rule t c tcp sport 8000 drop"] {
      try namespace.command("nft add \(step)")
    }
    try namespace.run {
      func remaining() throws -> Int {
        var table = try SocketTable()
        try table.dropStalledHandshakes(of: [vip])
        let left = try table.connections(of: [vip], withClients: false, withHandshakes: true)
        return left.count
      }
      let pair = (0..<2).map { _ in socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue), 0) }
      defer { for descriptor in pair { close(descriptor) } }
      try SocketName(vip, port: 8000).use(pair[0], bind)
      listen(pair[0], 1)
      try SocketName(own).use(pair[1], bind)
      _ = SocketName(vip, port: 8000).with { connect(pair[1], $0, $1) }
      #expect(try remaining() == 1)
      // A repeated SYN would begin another handshake.
      shutdown(pair[1], Int32(SHUT_RDWR))
      for _ in 0..<100 where try remaining() > 0 { usleep(100_000) }
      #expect(try remaining() == 0)
    }
  }
}
