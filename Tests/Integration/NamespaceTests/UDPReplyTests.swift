// `baton diagnose` names the UDP servers that would reply to clients of a VIP from another address, and no others.

import Base
import Drill
import Glibc
import Synchronization
import System
import Testbed
import Testing

@Suite("UDP servers", .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct UDPReplyTests {
  private struct Server {
    let address: String
    let port: UInt16
    var option: (level: Int, name: Int32)?
  }

  private func open(_ server: Server, on host: Host) throws -> Int32 {
    let address = try #require(IPAddress(server.address))
    let family = address.family == .v4 ? AF_INET : AF_INET6
    let made = Atomic<Int32>(-1)
    try Worker(in: host.namespace) {
      made.store(socket(family, Int32(SOCK_DGRAM.rawValue) | O_CLOEXEC, 0), ordering: .relaxed)
    }.join()
    let descriptor = made.load(ordering: .relaxed)
    setSocketOption(descriptor, level: SOL_SOCKET, SO_REUSEADDR, to: 1)
    if let option = server.option { setSocketOption(descriptor, level: Int32(option.level), option.name, to: 1) }
    try SocketName(address, port: server.port).use(descriptor, bind)
    return descriptor
  }

  @Test("Master and standby warn of wildcard sockets without IP_PKTINFO only")
  func warnings() throws {
    let (v4, v6) = (Lab.virtualAddress, Lab.virtualAddress6)
    let freeBind = (level: IPPROTO_IP, name: IP_FREEBIND)
    let servers = [
      Server(address: "0.0.0.0", port: 5001),
      Server(address: "::", port: 5002),
      Server(address: "::", port: 5003, option: (IPPROTO_IPV6, IPV6_V6ONLY)),
      Server(address: "::", port: 5004, option: (IPPROTO_IP, IP_PKTINFO)),
      // These reply from the right address.
      Server(address: "0.0.0.0", port: 5005, option: (IPPROTO_IP, IP_PKTINFO)),
      Server(address: "::", port: 5006, option: (IPPROTO_IPV6, IPV6_RECVPKTINFO)),
      Server(address: v4, port: 5007, option: freeBind),
      Server(address: "0.0.0.0", port: 5008), Server(address: v4, port: 5008, option: freeBind),
      // These are not for clients of the VIP: a local server, a DHCP client, and a client with an ephemeral port.
      Server(address: "127.0.0.1", port: 5009), Server(address: "0.0.0.0", port: 68),
      Server(address: "0.0.0.0", port: 0),
      // DNAT takes the clients past this one.
      Server(address: "0.0.0.0", port: 5010),
    ]
    let expected = [(5001, v4), (5002, "\(v4), \(v6)"), (5003, v6), (5004, v6)]
    var plan = DaemonPlan()
    plan.virtualAddresses.append(v6 + "/64")
    try Cluster.inLab { pair in
      try pair.lab.enableIPv6()
      var descriptors: [Int32] = []
      defer { for descriptor in descriptors { close(descriptor) } }
      for host in pair.hosts {
        for server in servers { descriptors.append(try open(server, on: host)) }
        try pair.nft(
          host,
          "add table ip engine; add chain ip engine ports { type nat hook prerouting priority -100; }; "
            + "add rule ip engine ports udp dport 5010 dnat to 172.17.0.2"
        )
        try pair.write(plan, on: host)
        try pair.start(on: host)
      }
      try pair.waitUntilSettled(master: pair.alpha)
      for host in pair.hosts {
        let output = try pair.diagnose(on: host).output
        let warnings = output.split(separator: "\n").filter { $0.contains("wildcard address") }
        #expect(warnings.count == expected.count, "\(output)")
        for (warning, (port, addresses)) in zip(warnings, expected) {
          #expect(warning.hasPrefix("WARN") && warning.contains("(process \(getpid())) listens on UDP port \(port) "))
          #expect(warning.contains("clients of \(addresses) would"))
        }
      }
    }
  }
}
