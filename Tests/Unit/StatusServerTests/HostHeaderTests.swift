// Under which names the server answers.

import Base
import ConfigFile
import Testing

@testable import StatusServer

@Suite("Host header")
struct HostHeaderTests {
  private let check = HostHeaderCheck(names: ["Status.example.org"])

  @Test(arguments: [
    nil, "localhost", "localhost:8000", "LOCALHOST.:1", "127.0.0.1:7113", "192.0.2.1", "[::1]", "[2001:db8::1]:80",
    "status.example.org", "status.example.org:443",
  ])
  func `localhost, literals and configured names are answered on any port`(host: String?) throws {
    try check.check(host)
  }

  @Test(arguments: [
    "example.org", "localhost.example.org", "127.0.0.1.example.org:7113", "a.status.example.org", "localhost:x",
    "localhost:1@example.org", "[localhost]", "[", ":",
  ])
  func `other names are refused, with the way out`(host: String) {
    let refusal: Refusal? = #expect(throws: Refusal.self) { try check.check(host) }
    #expect(refusal?.status.code == 421 && refusal?.failure.hint?.contains("`host-names`") == true)
  }

  @Test func `beyond loopback it is checked only where names are configured`() {
    var configuration = WebConfiguration()
    #expect(HostHeaderCheck(configuration) != nil)
    configuration.listen = Endpoint(address: IPAddress(v4: 0xc000_0201), port: 7113)
    #expect(HostHeaderCheck(configuration) == nil)
    configuration.hostNames = ["alpha"]
    #expect(HostHeaderCheck(configuration) != nil)
  }
}
