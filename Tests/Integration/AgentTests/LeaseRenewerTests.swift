// Renewal falls back to transactions by itself, and says why.

import Base
import Glibc
import LinuxNetwork
import NIOEmbedded
import System
import Testbed
import Testing

@testable import Agent
@testable import Journal

@Suite("Lease renewer", .enabled(if: geteuid() == 0, "needs root"))
struct LeaseRenewerTests {
  private let loop = EmbeddedEventLoop()

  @Test func `while lo is down transactions keep the lease, and the cause is named`() throws {
    let recorder = DiskWriter(logger: LogLines().logger(), stateDirectory: "/nowhere")
    let journal = JournalService(recorder, Archive(stateDirectory: "/nowhere") { _ in }, on: loop)
    // `lo` is down in a new namespace.
    let gate: LeaseGate = try Namespace().run { try LeaseGate(sendingPackets: true) }
    let long: Duration = .seconds(600)
    var addresses = GuardedAddresses([DriverStage.address])
    addresses.timeouts = RenewalTimeouts(longest: long, tick: LeaseGate.tick)
    let renewer = LeaseRenewer(journal)
    #expect(try renewer.install(gate, around: addresses) == addresses)
    try gate.begin(for: long / 2)
    for _ in 0..<3 { try renewer.renew(.node, of: gate, for: long) }
    #expect(renewer.problem == nil, "single misses are no fault")
    try renewer.renew(.node, of: gate, for: long)
    #expect(renewer.problem?.contains("ENETDOWN") == true)
    #expect(try #require(try gate.remainingTime()) > long / 2)
    try gate.end()
    #expect(throws: LeaseGateError.expired(.renew)) { try renewer.renew(.node, of: gate, for: long) }
  }

  @Test func `only an unknown expression is blamed on the module`() {
    #expect(LeaseRenewer.cause(ofRefusedRules: .refused(.install, Errno(code: ENOENT))).contains("nft_objref"))
    let other: String = LeaseRenewer.cause(ofRefusedRules: .refused(.install, Errno(code: ENOMEM)))
    #expect(other.contains("ENOMEM") && !other.contains("nft_objref"))
  }
}
