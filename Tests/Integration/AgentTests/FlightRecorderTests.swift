// What the recorder keeps leads to the same decisions.

import Base
import CLinux
import ConfigFile
import Glibc
import Heartbeats
import Recording
import Synchronization
import Testing

@testable import Agent
@testable import Journal

@Suite("Flight recorder")
struct FlightRecorderTests {
  @Test func `a part of a life is lived through again`() throws {
    let memory = memfd_create("baton-test", 0)
    defer { close(memory) }
    let stage = DriverStage()
    stage.driver.recorder = FlightRecorder(descriptor: memory, groups: 1, on: stage.loop) { work in
      work()
      return true
    }
    #expect(stage.becomeMaster())
    stage.driver.handle(.link(interface: "eth0", isUp: false))

    let captured = Mutex<FlightRecording?>(nil)
    stage.driver.capture { flight in captured.withLock { $0 = flight } }
    let flight = try FlightRecording(try #require(captured.withLock { $0 }).bytes)
    var states: [GroupState] = []
    let isSame = try flight.replay { _, effects in
      for case .journal(.transition(_, _, let state, _, _)) in effects { states.append(state) }
    }
    #expect(isSame == true && states == [.backup, .master], "\(states)")
  }

  @Test(arguments: [(100, true), (200, false)])
  func `real servers count towards what is too large to record`(services: Int, isRecorded: Bool) throws {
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
    #expect(FlightRecorder.supports(settings) == isRecorded)
  }

  @Test func `the next agent finds it, unless this one has left in order`() throws {
    let descriptor = memfd_create("baton-test", 0)
    defer { close(descriptor) }
    #expect(FlightMemory.flight(in: descriptor) == nil)
    let memory = try #require(FlightMemory(descriptor: descriptor, logSize: 8192, wallClock: 7))
    #expect(!memory.append(turn: [1]), "a part has to begin first")
    // Three parts: the first one is written over.
    for number in 1...3 as ClosedRange<UInt8> {
      let place = memory.begin()
      #expect(place.write([number]))
      memory.confirm(place, length: 1)
      #expect(memory.append(turn: Array(repeating: number, count: 4000)))
      #expect(!memory.append(turn: Array(repeating: number, count: 4000)))
      memory.append(drawn: [0])
    }
    let flight = try #require(FlightMemory.flight(in: descriptor))
    #expect(flight.wallClock == 7 && flight.segments.map(\.checkpoint) == [[2], [3]])
    #expect(flight.segments.map(\.log.count) == [4001, 4001])
    FlightMemory.clear(descriptor)
    #expect(FlightMemory.flight(in: descriptor) == nil)
    // The heartbeat loop ends a little later. What it writes meanwhile does no harm, and brings nothing back.
    _ = memory.begin()
    #expect(memory.append(turn: [1]) && FlightMemory.flight(in: descriptor) == nil)
  }
}
