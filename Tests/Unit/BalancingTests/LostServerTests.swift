// Which entries of the IPVS connection table lead to a lost server.

import Base
import Testing

@testable import Balancing

private let vip = IPAddress(v4: 0xc000_020a)
private let address = IPAddress(v4: 0x0a00_0016)
private let web = ServiceTraffic.port(80, of: vip, over: .tcp)
private let lost = LostServer(Endpoint(address: address, port: 8080), of: web)

private func entry(_ line: String) -> BalancedConnection? { BalancedConnection(line: Array(line.utf8)[...]) }

@Test func `entries of both families are read`() {
  let four = entry("TCP C0000201 9C40 C000020A 0050 0A000016 1F90 ESTABLISHED     899")
  #expect(
    four.map { "\($0.client) \($0.virtual) \($0.server) \($0.seconds)" }
      == "192.0.2.1:40000 192.0.2.10:80 10.0.0.22:8080 899"
  )
  let prefix = "2001:0db8:0000:0000:0000:0000:0000"
  let six = entry("UDP \(prefix):0001 9C40 \(prefix):0010 0035 \(prefix):0022 0035 UDP             299")
  #expect(six?.transport == .udp && six?.server.description == "[2001:db8::22]:53")
}

@Test(arguments: [
  "Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Expires PEName PEData", "",
  "TCP C0000201 0000 C000020A 0050 0A000016 1F90 ASSURED          50",
  "TCP C0000201 9C40 C000020A 0050 0A000016 1F90 TIME_WAIT       100",
  "TCP C0000201 9C40 C000020B 0050 0A000016 1F90 ESTABLISHED     899",
  "TCP C0000201 9C40 C000020A 0051 0A000016 1F90 ESTABLISHED     899",
  "TCP C0000201 9C40 C000020A 0050 0A000015 1F90 ESTABLISHED     899",
  "TCP C0000201 9C40 C000020A 0050 0A000016 1F91 ESTABLISHED     899",
  "UDP C0000201 9C40 C000020A 0050 0A000016 1F90 UDP             299",
])
func `templates, closed connections and those of other services or servers are spared`(line: String) {
  #expect(entry(line)?.isStranded(by: [lost], beside: []) != true)
}

@Test func `a connection is spared while a service that may own it has the server`() throws {
  let connection = try #require(entry("TCP C0000201 9C40 C000020A 0050 0A000016 1F90 ESTABLISHED     899"))
  let byMark = LostServer(Endpoint(address: address, port: 0), of: .mark(1, .v4))
  func isStranded(beside traffic: ServiceTraffic) -> [Bool] {
    let server = RealServer(address, port: 8080, forwarding: .nat, weight: 0)
    let installed = [VirtualService(traffic, scheduler: .rr, servers: [server])]
    return [lost, byMark].map { connection.isStranded(by: [$0], beside: installed) }
  }
  #expect(isStranded(beside: .port(443, of: vip, over: .tcp)) == [true, true])
  #expect(isStranded(beside: web) == [false, false])
  #expect(isStranded(beside: .mark(2, .v4)) == [false, false])
}
