// What the recorder keeps leads to the same decisions.

import Base
import CLinux
import ConfigFile
import Election
import Glibc
import Heartbeats
import NIOEmbedded
import Recording
import Settings
import Synchronization
import Testing

@testable import Agent
@testable import Journal

/// A master with a recorder, whose other threads run only when the test says so.
private final class RecordedStage {
  let memory = memfd_create("baton-test", 0)
  let stage = DriverStage()
  var hasThreads = true
  private var threads: [@Sendable () -> Void] = []

  init() {
    stage.driver.recorder = FlightRecorder(descriptor: memory, settings: stage.driver.settings, on: stage.loop) {
      [unowned self] work in
      if hasThreads { threads.append(work) }
      return hasThreads
    }
    #expect(stage.becomeMaster())
    runThreads()
  }

  deinit {
    stage.driver.recorder = nil
    close(memory)
  }

  func runThreads() {
    while !threads.isEmpty { threads.removeFirst()() }
    stage.loop.run()
  }

  func pass(milliseconds: Int) { for _ in 0..<milliseconds { stage.passMillisecond() } }

  func reload(groups count: Int) {
    var settings = DriverStage.settings()
    settings.groups += (1..<count).map { number in
      let address = VirtualAddress(
        address: IPAddress(v4: 0x0a01_0000 + UInt32(number)),
        prefixLength: 16,
        interface: "eth0"
      )
      return GroupSettings(
        name: "g\(number)",
        virtualAddresses: [address],
        priorities: [200, 100, 50],
        preempt: true,
        preemptDelay: .zero,
        probes: []
      )
    }
    stage.driver.handle(.reconfigure(settings))
  }

  /// What `baton record` saves.
  func captured() throws -> FlightRecording {
    let captured = Mutex<FlightRecording?>(nil)
    stage.driver.capture { flight in captured.withLock { $0 = flight } }
    threads.popLast()?()
    return try FlightRecording(try #require(captured.withLock { $0 }).bytes)
  }

  /// What the next agent finds if this one dies now.
  func left() throws -> FlightRecording { try #require(FlightMemory.flight(in: memory)) }
}

extension FlightRecording {
  /// The reloads and link changes that a replay meets, and whether it ends where the node stood.
  fileprivate func story() throws -> (inputs: [String], isSame: Bool?) {
    var inputs: [String] = []
    let isSame = try replay { turn, _ in
      for input in turn.inputs {
        if case .reconfigure(let settings, _) = input { inputs.append("\(settings.groups.count) groups") }
        if case .link(let interface, _) = input { inputs.append(interface) }
      }
    }
    return (inputs, isSame)
  }
}

@Suite("Flight recorder")
struct FlightRecorderTests {
  @Test func `a part of a life is lived through again`() throws {
    let recorded = RecordedStage()
    recorded.stage.driver.handle(.link(interface: "eth0", isUp: false))
    let flight = try recorded.captured()
    var states: [GroupState] = []
    let isSame = try flight.replay { _, effects in
      for case .journal(.group(_, .transition(_, let state, _, _))) in effects { states.append(state) }
    }
    #expect(isSame == true && states == [.backup, .master], "\(states)")
  }

  @Test func `a recording across a large reload is kept, and replays`() throws {
    let recorded = RecordedStage()
    recorded.reload(groups: 200)
    recorded.stage.driver.handle(.link(interface: "eth1", isUp: true))
    recorded.pass(milliseconds: 250)
    recorded.runThreads()
    recorded.stage.driver.handle(.link(interface: "eth2", isUp: true))
    #expect(try recorded.captured().story() == (["200 groups", "eth1", "eth2"], true))
  }

  @Test func `an agent that dies before a reload is encoded leaves what came before it`() throws {
    let recorded = RecordedStage()
    recorded.stage.driver.handle(.link(interface: "eth1", isUp: true))
    recorded.reload(groups: 2)
    recorded.pass(milliseconds: 250)
    recorded.stage.driver.handle(.link(interface: "eth2", isUp: true))
    #expect(try recorded.left().story() == (["eth1"], nil))
    #expect(try recorded.captured().story() == (["eth1", "2 groups", "eth2"], true))
    recorded.runThreads()
    #expect(try recorded.left().story() == (["eth1", "2 groups"], nil))
    // Once the backlog is written, a small node's inputs are again written before it takes them.
    recorded.pass(milliseconds: 250)
    recorded.runThreads()
    recorded.stage.driver.handle(.link(interface: "eth3", isUp: true))
    #expect(try recorded.left().story() == (["eth1", "2 groups", "eth2", "eth3"], nil))
  }

  @Test func `a part that begins in the backlog continues the one before it`() throws {
    let recorded = RecordedStage()
    // This fills the log, which goes on because the last checkpoint is too recent.
    recorded.stage.driver.handle(.link(interface: String(repeating: "x", count: 300_000), isUp: true))
    recorded.reload(groups: 2)
    recorded.stage.host.now = recorded.stage.host.now + .seconds(10)
    recorded.stage.driver.handle(.link(interface: "eth1", isUp: true))
    #expect(try recorded.captured().story().isSame == true)
    for _ in 0..<2 {
      recorded.pass(milliseconds: 250)
      recorded.runThreads()
    }
    var flight = try recorded.captured()
    #expect(try flight.segments.count == 2 && flight.story().isSame == true)
    flight.segments.removeFirst()
    #expect(try flight.story() == (["eth1"], true))
  }

  @Test func `a recording that has lost inputs is dropped, and begins anew`() throws {
    let recorded = RecordedStage()
    recorded.hasThreads = false
    recorded.reload(groups: 2)
    recorded.pass(milliseconds: 250)
    #expect(FlightMemory.flight(in: recorded.memory) == nil)
    recorded.hasThreads = true
    recorded.stage.host.now = recorded.stage.host.now + .seconds(10)
    recorded.stage.driver.handle(.link(interface: "eth1", isUp: true))
    recorded.runThreads()
    #expect(try recorded.captured().story() == (["eth1"], true))
  }

  @Test(arguments: [(100, false), (200, true)])
  func `real servers count towards a large configuration`(services: Int, isLarge: Bool) throws {
    let servers = (1...10).map { "10.0.1.\($0)" }.joined(separator: ", ")
    let entries = (1...services).map { "s\($0): { port: \($0), probe: off, servers: [\(servers)] }" }
    let text = """
      cluster: lab
      key-file: key
      nodes: { alpha: { address: 10.0.0.1 }, beta: { address: 10.0.0.2 } }
      groups:
        web:
          virtual-addresses: [10.0.0.10/24 on eth0]
          priority: { alpha: 200, beta: 100 }
          services: { \(entries.joined(separator: ", ")) }
      """
    let settings = try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha").settings
    #expect(FlightRecorder.isLarge(settings) == isLarge)
  }

  @Test func `the next agent finds it, unless this one has left in order`() throws {
    let descriptor = memfd_create("baton-test", 0)
    defer { close(descriptor) }
    #expect(FlightMemory.flight(in: descriptor) == nil)
    let memory = try #require(FlightMemory(descriptor: descriptor, logSize: 8192, wallClock: 7))
    memory.append([1])
    #expect(memory.mark == nil, "a part has to begin first")
    // Three parts: the first one is written over.
    for number in 1...3 as ClosedRange<UInt8> {
      let place = memory.begin()
      #expect(place.write([number]))
      memory.confirm(place, length: 1)
      memory.append(Array(repeating: number, count: 4000))
      memory.append([0])
    }
    let flight = try #require(FlightMemory.flight(in: descriptor))
    #expect(flight.wallClock == 7 && flight.segments.map(\.checkpoint) == [[2], [3]])
    #expect(flight.segments.map(\.log.count) == [4001, 4001])
    FlightMemory.clear(descriptor)
    #expect(FlightMemory.flight(in: descriptor) == nil)
    // The heartbeat loop ends a little later. What it writes meanwhile does no harm, and brings nothing back.
    _ = memory.begin()
    memory.append([1])
    #expect(memory.mark?.length == 1 && FlightMemory.flight(in: descriptor) == nil)
    memory.append(Array(repeating: 0, count: 8192))
    #expect(memory.mark == nil, "a log ends with what does not fit")
  }
}
