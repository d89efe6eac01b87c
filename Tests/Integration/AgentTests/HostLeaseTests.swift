// The lease as the kernel keeps it, and as the clock alone does where there is no gate.

import Base
import CLinux
import Election
import Glibc
import LinuxNetwork
import NIOEmbedded
import System
import Testbed
import Testing

@testable import Agent
@testable import Journal

@Suite("Host lease")
struct HostLeaseTests {
  private let lines = LogLines()
  private let loop = EmbeddedEventLoop()
  private let journal: JournalService
  private static let address = DriverStage.address

  init() {
    let recorder = DiskWriter(logger: lines.logger(), stateDirectory: "/nowhere")
    journal = JournalService(recorder, Archive(stateDirectory: "/nowhere") { _ in }, on: loop)
  }

  /// A gate in a network namespace that belongs to it alone.
  private static func gateOfItsOwn() throws -> LeaseGate { try Namespace().run { try LeaseGate() } }

  @Test(arguments: [true, false])
  func `without a gate a lease ends by the clock`(isWanted: Bool) {
    var settings = DriverStage.settings()
    settings.isGated = isWanted
    let lease = HostLease(settings, journal) { _ throws(LeaseGateError) in throw .unavailable(Errno(code: EPERM)) }
    #expect(lease.state == (isWanted ? .unavailable("open nf_tables: EPERM (Operation not permitted)") : .off))
    #expect(lease.begin(until: BootClock.now + .seconds(60)) == nil)
    #expect(lease.open([Self.address], until: BootClock.now + .seconds(60)) == nil)
    #expect(lease.renew(until: BootClock.now + .milliseconds(1)) == nil)
    usleep(2_000)
    // The guardian has taken the addresses away when the former lease ended.
    #expect(lease.renew(until: BootClock.now + .seconds(60)) == .expired)
    #expect(lease.begin(until: BootClock.now + .seconds(60)) == nil)
  }

  @Test(.enabled(if: geteuid() == 0, "needs root"))
  func `the gate is open for what is held, for as long as the lease is renewed`() throws {
    let gate = try Self.gateOfItsOwn()
    let lease = HostLease(DriverStage.settings(), journal) { _ throws(LeaseGateError) in gate }
    #expect(lease.state == .on)
    #expect(try gate.remainingTime() == nil)
    #expect(lease.begin(until: BootClock.now + .seconds(60)) == nil)
    #expect(try gate.held() == [])
    #expect(lease.open([Self.address], until: BootClock.now + .seconds(60)) == nil)
    #expect(try gate.held() == [Self.address.address])
    #expect(lease.renew(until: BootClock.now + .seconds(10)) == nil)
    #expect(try #require(try gate.remainingTime()) <= .seconds(11))
    lease.close([Self.address])
    #expect(try gate.held() == [])

    // A late request opens nothing, however the lease ended.
    #expect(lease.open([Self.address], until: BootClock.now - .milliseconds(1)) == .expired)
    try gate.end()
    #expect(lease.renew(until: BootClock.now + .seconds(60)) == .expired)
    #expect(lease.open([Self.address], until: BootClock.now + .seconds(60)) == .expired)
    #expect(try gate.remainingTime() == nil)
  }

  @Test(.enabled(if: geteuid() == 0, "needs root"))
  func `many addresses are opened a portion with each heartbeat, and none that was given up meanwhile`() throws {
    let gate = try Self.gateOfItsOwn()
    var settings = DriverStage.settings()
    let all = (1...700).map { VirtualAddress(address: IPAddress(v4: $0), prefixLength: 32, interface: "eth0") }
    settings.groups[0].virtualAddresses = all
    let lease = HostLease(settings, journal, timePerAddress: .seconds(10)) { _ throws(LeaseGateError) in gate }
    let until = BootClock.now + .seconds(600)
    let counts = { () throws in
      try (0..<3).map { _ in
        defer { #expect(lease.look(due: until) == nil) }
        return try gate.held().count
      }
    }
    #expect(lease.begin(until: until) == nil)
    #expect(lease.open(all, until: until) == nil)
    #expect(try counts() == [256, 512, 700])
    lease.close(all)
    #expect(try counts() == [0, 0, 0])

    #expect(lease.open(all, until: until) == nil)
    lease.close(Array(all[200..<600]))
    #expect(try counts() == [200, 200, 300])

    // What waits belongs to its lease.
    lease.close(all)
    #expect(lease.open(all, until: until) == nil)
    #expect(lease.begin(until: until) == nil)
    #expect(try counts() == [0, 0, 0])
  }

  @Test(.enabled(if: geteuid() == 0, "needs root"))
  func `many addresses come back in portions after a flush, and a reload names only what differs`() throws {
    let gate = try Self.gateOfItsOwn()
    var settings = DriverStage.settings()
    let all = (1...1000).map { VirtualAddress(address: IPAddress(v4: $0), prefixLength: 32, interface: "eth0") }
    let (first, second) = (Array(all[..<700]), Array(all[1...]))
    settings.groups[0].virtualAddresses = first
    let lease = HostLease(settings, journal, timePerAddress: .seconds(10)) { _ throws(LeaseGateError) in gate }
    let until = BootClock.now + .seconds(600)
    let catchUp = { for _ in 0..<2 { #expect(lease.look(due: until) == nil) } }
    #expect(lease.begin(until: until) == nil)
    #expect(lease.open(first, until: until) == nil)
    catchUp()

    try gate.remove()
    #expect(lease.renew(until: until) == nil)
    #expect(try gate.held().count == 256)
    catchUp()
    #expect(try gate.isIntact(GuardedAddresses(first), holding: first))

    #expect(lease.reconfigure(GuardedAddresses(second), until: until) == nil)
    #expect(try gate.held() == Set(first.dropFirst().map(\.address)), "what stays is open throughout")
    #expect(gate.isBehind)
    catchUp()
    #expect(try gate.isIntact(GuardedAddresses(second), holding: Array(first.dropFirst())))
  }

  @Test(.enabled(if: geteuid() == 0, "needs root"))
  func `what is held stays open when it comes to need a majority`() throws {
    let gate: LeaseGate = try Self.gateOfItsOwn()
    let lease = HostLease(DriverStage.settings(), journal) { _ throws(LeaseGateError) in gate }
    let elected = GuardedAddresses([Self.address], elected: [Self.address])
    let until: Instant = BootClock.now + .seconds(600)
    #expect(lease.begin(until: until) == nil)
    #expect(lease.open([Self.address], until: until) == nil)
    #expect(lease.reconfigure(elected, until: until) == nil)
    #expect(try gate.remainingTime(of: .quorum) != nil)
    #expect(try gate.held() == [Self.address.address])

    #expect(lease.begin(.quorum, until: BootClock.now + .seconds(60)) == nil)
    #expect(lease.reconfigure(elected, until: until) == nil)
    #expect(try #require(try gate.remainingTime(of: .quorum)) < .seconds(61), "a reload lengthens no quorum lease")
  }

  @Test(.enabled(if: geteuid() == 0, "needs root"))
  func `a gate that somebody removed is put back as it was, and noted`() throws {
    let gate = try Self.gateOfItsOwn()
    let lease = HostLease(DriverStage.settings(), journal) { _ throws(LeaseGateError) in gate }
    #expect(lease.begin(until: BootClock.now + .seconds(60)) == nil)
    #expect(lease.open([Self.address], until: BootClock.now + .seconds(60)) == nil)
    try gate.remove()
    #expect(lease.renew(until: BootClock.now + .seconds(60)) == nil)
    #expect(try gate.held() == [Self.address.address])
    loop.run()
    #expect(journal.last(10, after: nil).map(\.kind) == ["lease"])
  }

  @Test(.enabled(if: geteuid() == 0, "needs root"))
  func `a node that has left does not put its gate back`() throws {
    let (gate, other) = try Namespace().run { (try LeaseGate(), try LeaseGate(name: "baton-other")) }
    let lease = HostLease(DriverStage.settings(), journal) { _ throws(LeaseGateError) in gate }
    let until = BootClock.now + .seconds(60)
    #expect(lease.begin(until: until) == nil)
    // Another program's change makes the next look compare.
    try other.install(GuardedAddresses([]))
    lease.leave(isClean: true)
    #expect(lease.look(due: until) == nil)
    #expect(throws: LeaseGateError.self) { try gate.held() }
  }

  @Test(.enabled(if: geteuid() == 0, "needs root"))
  func `a gate that somebody changed is put right with the next look, open for what is held while the lease lives`()
    throws
  {
    let gate = try Self.gateOfItsOwn()
    let lease = HostLease(DriverStage.settings(), journal) { _ throws(LeaseGateError) in gate }
    for isHeld in [false, true] {
      if isHeld {
        #expect(lease.begin(until: BootClock.now + .seconds(60)) == nil)
        #expect(lease.open([Self.address], until: BootClock.now + .seconds(60)) == nil)
      }
      // As a saved copy would have it.
      try gate.install(GuardedAddresses([]))
      waitUntil("the next look") {
        _ = lease.look(due: BootClock.now + .seconds(60))
        return (try? gate.isIntact(GuardedAddresses([Self.address]), holding: isHeld ? [Self.address] : [])) ?? false
      }
      #expect(try (gate.remainingTime() != nil) == isHeld)
    }
    loop.run()
    #expect(journal.last(10, after: nil).map(\.kind) == ["lease", "lease"])
  }

  @Test(.enabled(if: geteuid() == 0, "needs root"))
  func `a replaced gate is no lease that ran out, as long as the clock says so`() throws {
    let gate = try Self.gateOfItsOwn()
    let lease = HostLease(DriverStage.settings(), journal) { _ throws(LeaseGateError) in gate }
    #expect(lease.begin(until: BootClock.now + .seconds(60)) == nil)
    #expect(lease.open([Self.address], until: BootClock.now + .seconds(60)) == nil)
    try gate.install(GuardedAddresses([Self.address]))
    #expect(lease.renew(until: BootClock.now + .milliseconds(500)) == nil)
    #expect(try gate.held() == [Self.address.address])
    usleep(520_000)
    try gate.install(GuardedAddresses([Self.address]))
    #expect(lease.renew(until: BootClock.now + .seconds(60)) == .expired)
    #expect(lease.look(due: BootClock.now + .seconds(60)) == nil)
    #expect(try gate.held() == [] && gate.remainingTime() == nil)
  }

  @Test(.enabled(if: geteuid() == 0, "needs root"))
  func `an agent that leaves takes the gate away, unless it leaves an address behind`() throws {
    let gate = try Self.gateOfItsOwn()
    for isClean in [false, true] {
      let lease = HostLease(DriverStage.settings(), journal) { _ throws(LeaseGateError) in gate }
      #expect(lease.begin(until: BootClock.now + .seconds(60)) == nil)
      lease.leave(isClean: isClean)
      if isClean {
        #expect(throws: LeaseGateError.notInstalled(.list)) { try gate.remainingTime() }
      } else {
        #expect(try gate.remainingTime() == nil)
      }
    }
  }

  @Test(.enabled(if: geteuid() == 0, "needs root"))
  func `a new configuration keeps open what it still has`() throws {
    let gate = try Self.gateOfItsOwn()
    var settings = DriverStage.settings()
    let other = VirtualAddress(address: IPAddress(v4: 0x0a00_0006), prefixLength: 24, interface: "eth0")
    settings.groups[0].virtualAddresses.append(other)
    let lease = HostLease(settings, journal) { _ throws(LeaseGateError) in gate }
    let until = BootClock.now + .seconds(60)
    #expect(lease.begin(until: until) == nil)
    #expect(lease.open([Self.address, other], until: until) == nil)
    #expect(lease.reconfigure(DriverStage.settings().guardedAddresses, until: until) == nil)
    #expect(try gate.held() == [Self.address.address])
    #expect(lease.reconfigure(settings.guardedAddresses, until: nil) == nil)
    #expect(try gate.held() == [] && gate.remainingTime() == nil)
  }
}
