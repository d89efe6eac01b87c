// Which closed ports of a service `baton diagnose` reports.

import Base
import Testing

@testable import LinuxNetwork

@Suite struct ClientPortTests {
  private func blocked(_ ports: [UInt16], open: [UInt16] = [], intended: [UInt16] = []) -> [UInt16] {
    let tcp = { (number: UInt16) in ClientPort(number: number, transport: .tcp) }
    return ClientPort.blocked(among: ports.map(tcp), intended: Set(intended.map(tcp))) { !open.contains($0.number) }
      .map(\.number)
  }

  @Test func `a status page is neither reported nor taken for the service`() {
    #expect(blocked([1936, 6443], intended: [6443]) == [6443])
    #expect(blocked([1936, 6443], open: [1936], intended: [6443]) == [6443])
    #expect(blocked([80, 8404], open: [8404]) == [80])
    #expect(blocked([80, 8404], open: [80]) == [])
  }

  @Test func `ports of unknown use are reported only if all are closed`() {
    #expect(blocked([1936, 6443]) == [1936, 6443])
    #expect(blocked([143, 993], open: [993]) == [])
  }

  @Test func `HTTP may be closed beside HTTPS, but not the reverse`() {
    #expect(blocked([80, 443]) == [80, 443])
    #expect(blocked([80, 443], open: [80], intended: [80]) == [443])
    #expect(blocked([80, 443], open: [443]) == [])
  }
}
