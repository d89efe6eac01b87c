// Responses of name servers that do not fit into 512 bytes.

import Base
import Health
import Protocols
import Testing

@testable import Probes

extension ProbeTests {
  @Suite struct LongDNSAnswerTests {
    private func outcome(_ endpoint: Endpoint, _ name: String, expecting address: String? = nil) async throws
      -> ProbeOutcome
    {
      let addresses: [IPAddress] = address.flatMap { IPAddress($0) }.map { [$0] } ?? []
      let kind = DNSProbe(endpoint: endpoint, name: try #require(DNSName(name)), expectedAddresses: addresses)
      var found: ProbeOutcome = .closed
      try await withProbes([probe(.dns(kind))]) { _, results in found = plain(try await results.next().outcome) }
      return found
    }

    /// 40 addresses need EDNS, and 200 need TCP.
    @Test(arguments: ["yes", "no"]) func aRealServerIsAskedUntilTheAnswerFits(_ hasTCP: String) async throws {
      let records: [String] = [40, 200].flatMap { (count: Int) -> [String] in
        (1...count).map { "local-data: \"pool\(count).example.org. A 192.0.2.\($0)\"" }
      }
      let server = try await RealServer.unbound(records + ["do-tcp: \(hasTCP)"])
      let name: DNSName = try #require(DNSName("www.example.org"))
      try await server.isReady(for: probe(.dns(DNSProbe(endpoint: server.endpoint, name: name))))
      let medium: ProbeOutcome = try await outcome(server.endpoint, "pool40.example.org", expecting: "192.0.2.40")
      #expect(medium == .passed(.zero))
      let long: ProbeOutcome = try await outcome(server.endpoint, "pool200.example.org", expecting: "192.0.2.200")
      let refusal: ProbeOutcome = .unexpected("truncated over UDP, and over TCP: connection refused")
      #expect(long == (hasTCP == "yes" ? .passed(.zero) : refusal))
      let wrong: ProbeOutcome = try await outcome(server.endpoint, "pool200.example.org", expecting: "192.0.2.201")
      #expect(!wrong.isSuccess)
      withExtendedLifetime(server) {}
    }

    @Test func aServerThatRefusesEDNSIsAskedOverTCP() async throws {
      let server = try await DatagramServer { (query: [UInt8]) -> [[UInt8]] in
        // FORMERR to a query with an additional record, and else TC; both without the question.
        let flags: [UInt8] = query[11] == 1 ? [0x80, 1] : [0x82, 0]
        return [Array(query.prefix(2)) + flags + [UInt8](repeating: 0, count: 8)]
      }
      let found: ProbeOutcome = try await outcome(server.endpoint, "www.example.org")
      #expect(found == .unexpected("truncated over UDP, and over TCP: connection refused"))
      await server.stop()
    }
  }
}
