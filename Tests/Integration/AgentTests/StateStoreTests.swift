// What the next incarnation must know is written soon, and no more often than needed.

import Base
import Control
import Election
import FoundationEssentials
import NIOEmbedded
import System
import Testing

@testable import Agent
@testable import Journal

@Suite("State store")
struct StateStoreTests {
  private let loop = EmbeddedEventLoop()
  private let written = Collector<StateFile>()
  /// Whether the disk takes nothing more.
  private let isFull = Collector<Bool>()
  private let store: StateStore
  private static let web = DriverStage.group

  init() {
    store = StateStore(StateFile(terms: ["web": 5]), on: loop) { [written, isFull] file, completion in
      if isFull.all.last != true { written.take(file) }
      completion(isFull.all.last != true)
    }
    store.configure(DriverStage.settings())
    loop.run()
  }

  /// What the next agent would read, once all changes are written.
  private func remembered() throws -> Node.Memory {
    loop.run()
    loop.advanceTime(by: .milliseconds(100))
    let file = try #require(written.all.last)
    let bytes = Array(try JSONEncoder().encode(file))
    let found = try #require(StateFile.read(bytes))
    return found.file.memory(at: Instant(nanoseconds: 5))
  }

  @Test func `shared failures are remembered until they end or their group is removed`() throws {
    store.keepSharedFailures(["dns", "http"], of: Self.web)
    #expect(try remembered().sharedFailures == [Self.web: ["dns", "http"]])
    store.keepSharedFailures([], of: Self.web)
    #expect(try remembered().sharedFailures.isEmpty)
    store.keepSharedFailures(["dns"], of: Self.web)
    var settings = DriverStage.settings()
    settings.groups[0].name = "shop"
    store.configure(settings)
    #expect(try remembered().sharedFailures.isEmpty)
  }

  @Test func `replaced configurations are remembered`() throws {
    var history = FileHistory()
    history.load(.max - 1, peers: [])
    history.load(7, peers: [WireID(name: "beta")])
    store.keepFiles(history)
    #expect(try remembered().files == history)
  }

  private func suspended(since: Instant) throws -> OwnerRecord.SuspendedHandover {
    let order = try JSONDecoder().decode(
      OwnerRecord.ManualHandover.self,
      from: Data(#"{"term":5,"priorities":7}"#.utf8)
    )
    return OwnerRecord.SuspendedHandover(handover: order, since: since, wasHandoverOnly: true)
  }

  @Test func `a suspended handover is remembered, and makes no owner`() throws {
    var record = OwnerRecord()
    record.suspended = try suspended(since: BootClock.now - .seconds(1))
    store.keepOwner(record, of: Self.web)
    #expect(try remembered().owners == [Self.web: record])
  }

  /// The host has been up for 100 s, and the boot clock read 70 s at the stop.
  @Test(arguments: [(false, 86_400, 30), (false, -86_400, 30), (true, 600, 600), (true, -86_400, 100)])
  func `an absence is timed by the wall clock only after a reboot`(isRebooted: Bool, byWall: Int, absence: Int) throws {
    let now = Instant(nanoseconds: 100_000_000_000)
    var stored = StoredSuspension(try suspended(since: now - .seconds(30)), at: now)
    stored.time = Timestamp.now + .seconds(-byWall)
    if isRebooted { stored.hostBoot = "another" }
    let found: Duration = now - stored.suspended(at: now).since
    #expect(found >= .seconds(absence) && found < .seconds(absence + 30))
  }

  @Test func `the process that was primary is remembered`() throws {
    var role = RoleMemory()
    role.listeners = ["redis": UInt64.max - 1]
    store.keepRole(role, of: Self.web)
    #expect(try remembered().roles == [Self.web: role])
  }

  @Test func `the configured addresses are written at once, and once`() {
    let address = StateFile.Address(address: "10.0.0.5", prefixLength: 24, interface: "eth0")
    #expect(written.all == [StateFile(terms: ["web": 5], addresses: [address])])
    store.configure(DriverStage.settings())
    loop.run()
    #expect(written.all.count == 1)
  }

  @Test func `many changes of one moment are written once, and a term never falls`() {
    for term in [6, 8, 7] as [UInt64] { store.keepTerm(term, of: Self.web) }
    store.keepTerm(9, of: WireID(name: "nobody knows"))
    loop.run()
    #expect(written.all.count == 1)
    loop.advanceTime(by: .milliseconds(100))
    #expect(written.all.count == 2)
    #expect(written.all.last?.terms == ["web": 8])
  }

  @Test func `a longer interval is written at once, since a lease is about to grow`() {
    store.keepInterval(.seconds(2)) {}
    loop.run()
    #expect(written.all.last?.longestIntervalMicroseconds == 2_000_000)
  }

  @Test func `an interval is reported as saved only when a write of it has succeeded`() {
    let saved = Collector<Int64?>()
    isFull.take(true)
    store.keepInterval(.seconds(2)) { [written] in saved.take(written.all.last?.longestIntervalMicroseconds) }
    loop.advanceTime(by: StateStore.retryDelay)
    #expect(saved.all.isEmpty)
    isFull.take(false)
    loop.advanceTime(by: StateStore.retryDelay)
    #expect(saved.all == [2_000_000])
  }

  @Test func `the terms of thousands of groups that move in turns are written once`() {
    var settings = DriverStage.settings()
    settings.groups += (1...1000).map { [first = settings.groups[0]] number in
      var group = first
      group.name += "\(number)"
      return group
    }
    store.configure(settings)
    for group in settings.groups {
      store.keepTerm(9, of: WireID(name: group.name))
      loop.advanceTime(by: .milliseconds(1))
    }
    loop.advanceTime(by: .seconds(2))
    #expect(written.all.map(\.terms.count) == [1, 1, 1001])
  }

  @Test func `maintenance is written at once, with all that waited`() {
    store.keepTerm(6, of: Self.web)
    let until = Timestamp(milliseconds: 1_800_000_000_000)
    store.keepMaintenance(true, until: until)
    loop.run()
    #expect(written.all.count == 2 && written.all.last?.terms == ["web": 6])
    #expect(written.all.last?.isInMaintenance == true && written.all.last?.maintenanceUntil == until)
    loop.advanceTime(by: .milliseconds(100))
    #expect(written.all.count == 2)
  }

  @Test func `an agent that leaves has the rest written`() {
    store.keepTerm(6, of: Self.web)
    let isClosed = Collector<Int>()
    store.close { [written] in isClosed.take(written.all.count) }
    loop.run()
    #expect(isClosed.all == [2])
  }

  @Test func `what a full disk refuses is written when there is room again`() {
    isFull.take(true)
    store.keepTerm(6, of: Self.web)
    loop.run()
    loop.advanceTime(by: .seconds(15))
    #expect(written.all.count == 1)
    isFull.take(false)
    loop.advanceTime(by: StateStore.retryDelay)
    #expect(written.all.count == 2 && written.all.last?.terms == ["web": 6])
  }

  @Test(arguments: [
    // The end, by how much it lies ahead, and what was left when it was written; what is left now.
    (5 * 366 * 86_400, 600, 600), (5 * 366 * 86_400, nil, 366 * 86_400), (-3, 600, 0), (60, 600, 60), (60, -5, 0),
  ])
  func `a wrong clock does not prolong maintenance`(ahead: Int, written: Int?, left: Int) throws {
    var file = StateFile(isInMaintenance: true)
    file.maintenanceUntil = Timestamp.now + .seconds(ahead)
    file.maintenanceMilliseconds = written.map { Int64($0) * 1000 }
    let until = try #require(file.memory(at: Instant(nanoseconds: 5)).maintenance.until)
    let rest = until - Instant(nanoseconds: 5)
    #expect(rest <= .seconds(left) && rest >= .seconds(left) * 0.9)
  }

  @Test func `the next incarnation gets it by its own clock`() throws {
    let until = Timestamp(milliseconds: Timestamp.now.milliseconds + 60_000)
    let file = StateFile(terms: ["web": 7], isInMaintenance: true, maintenanceUntil: until)
    let now = Instant(nanoseconds: 5)
    let memory = file.memory(at: now)
    #expect(memory.terms == [Self.web: 7] && memory.maintenance.isOn && memory.interval == nil)
    let rest = try #require(memory.maintenance.until) - now
    #expect(rest > .seconds(50) && rest <= .seconds(60))
  }
}
