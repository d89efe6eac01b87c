// Records each input of the node before the node handles it (Docs/Design/Architecture.md).

import Base
import Control
import Election
import NIOCore
import Recording
import Settings
import System

/// Writes down what a node takes and draws. Used on the heartbeat loop only.
package final class FlightRecorder {
  private let memory: FlightMemory
  private let eventLoop: any EventLoop
  private let inBackground: Background
  private var log = FlightLog()
  private var isWritingCheckpoint = false
  private var nextCheckpoint = Instant(nanoseconds: 0)

  /// Whether there is a thread for it.
  package typealias Background = (@escaping @Sendable () -> Void) -> Bool

  /// Whether a node is small enough to be recorded. A checkpoint of thousands of groups takes another thread for
  /// seconds, which they need themselves, and to write down a reload with thousands of entries takes the time of the
  /// lease.
  package static func supports(_ settings: ClusterSettings) -> Bool {
    settings.groups.count <= 200 && settings.groups.map(entries).reduce(0, +) <= 2000
  }

  private static func entries(of group: GroupSettings) -> Int {
    let servers: Int = group.services.reduce(0) { $0 + $1.servers.count }
    let routing: Int = group.routes.count + group.rules.count
    return group.virtualAddresses.count + routing + group.services.count + servers + group.allProbes.count
  }

  /// How often a checkpoint may be made.
  private static let pause: Duration = .seconds(10)

  /// - Parameters:
  ///   - descriptor: The memory that outlives the agent.
  ///   - groups: How many the node has. The more it has, the more there is to write.
  ///   - inBackground: Has something done by another thread, since it takes long.
  package init?(
    descriptor: Int32,
    groups: Int,
    on eventLoop: any EventLoop,
    inBackground: @escaping Background = { SideThread.start($0) }
  ) {
    self.inBackground = inBackground
    let wallClock = Timestamp.now.instant.nanoseconds - BootClock.now.nanoseconds
    let logSize = (256 + groups * 4) << 10
    guard let memory = FlightMemory(descriptor: descriptor, logSize: logSize, wallClock: wallClock) else { return nil }
    (self.memory, self.eventLoop) = (memory, eventLoop)
  }

  /// Writes down what the node is about to take.
  ///
  /// - Parameter node: How it stands. Only a checkpoint needs that.
  package func note(_ inputs: [Input], at now: Instant, before node: @autoclosure () -> Node) {
    if memory.append(turn: log.bytes(for: inputs, at: now)) { return }
    // The log is full. It goes on when there may be another checkpoint.
    guard !isWritingCheckpoint, now >= nextCheckpoint else { return }
    nextCheckpoint = now + Self.pause
    let place = memory.begin()
    log = FlightLog()
    _ = memory.append(turn: log.bytes(for: inputs, at: now))
    write(node(), to: place)
  }

  /// Writes down what the node has drawn.
  package func note(drawn numbers: [UInt64]) {
    if !numbers.isEmpty { memory.append(drawn: FlightLog.bytes(drawn: numbers)) }
  }

  private func write(_ node: Node, to place: CheckpointPlace) {
    isWritingCheckpoint = true
    let bound = NIOLoopBound(self, eventLoop: eventLoop)
    let isStarted = inBackground {
      let bytes = (try? StateCoding.encode(node)) ?? []
      let isWritten = !bytes.isEmpty && place.write(bytes)
      bound.eventLoop.execute {
        let recorder: FlightRecorder = bound.value
        recorder.isWritingCheckpoint = false
        if isWritten { recorder.memory.confirm(place, length: bytes.count) }
      }
    }
    if !isStarted { isWritingCheckpoint = false }
  }

  /// Hands over the last minutes, up to how the node stands now, on some thread.
  package func capture(_ node: Node, _ completion: @escaping @Sendable (FlightRecording?) -> Void) {
    let (descriptor, mark) = (memory.descriptor, memory.mark)
    let isStarted = inBackground {
      var flight = FlightMemory.flight(in: descriptor, upTo: mark)
      flight?.end = (try? StateCoding.encode(node)) ?? []
      completion(flight)
    }
    if !isStarted { completion(nil) }
  }
}

/// The kernel's random numbers, and which of them were taken.
package struct NotedRandomness: RandomNumberGenerator {
  private var source = KernelRandomness()
  private var drawn: [UInt64] = []

  package init() {}

  package mutating func next() -> UInt64 {
    let number = source.next()
    drawn.append(number)
    return number
  }

  /// Those since the last call.
  package mutating func takeDrawn() -> [UInt64] {
    guard !drawn.isEmpty else { return [] }
    defer { drawn.removeAll(keepingCapacity: true) }
    return drawn
  }
}
