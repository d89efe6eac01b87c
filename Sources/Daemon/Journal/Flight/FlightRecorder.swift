// Records each input of the node (Docs/Design/Architecture.md).
//
// An input is written before the node handles it, so that one which kills the agent is in the recording. Encoding a
// reload, or the inputs of a large configuration, could cost the lease, though. Those wait in a backlog for another
// thread, and later inputs wait behind them. If the agent dies meanwhile, its recording ends where the backlog began.

import Base
import Control
import Election
import NIOCore
import Recording
import Settings
import System

/// Writes down what a node takes and draws. Used on the heartbeat loop only.
package final class FlightRecorder {
  private enum Entry: Sendable {
    /// The beginning of the next part, with the node for its checkpoint.
    indirect case part(Node)
    case turn([Input], at: Instant)
    case drawn([UInt64])

    var isPart: Bool { if case .part = self { true } else { false } }

    func bytes(in log: inout FlightLog) -> [UInt8] {
      switch self {
      case .part: []
      case .turn(let inputs, let time): log.bytes(for: inputs, at: time)
      case .drawn(let numbers): FlightLog.bytes(drawn: numbers)
      }
    }
  }

  private let memory: FlightMemory
  private let eventLoop: any EventLoop
  private let inBackground: Background
  /// The state of the encoder after the last entry in the memory.
  private var log = FlightLog()
  /// The entries that are not in the memory yet, including those that a thread is encoding.
  private var backlog: [Entry] = []
  private var isLarge: Bool
  private var isWritingCheckpoint = false
  private var nextCheckpoint = Instant(nanoseconds: 0)
  private var checkpointSize: Int = 0

  /// Whether there is a thread for it.
  package typealias Background = (@escaping @Sendable () -> Void) -> Bool

  /// How often a checkpoint may be made.
  private static let pause: Duration = .seconds(10)
  /// How long the backlog collects entries, so that few threads are started.
  private static let delay: TimeAmount = .milliseconds(250)

  /// - Parameters:
  ///   - descriptor: The memory that outlives the agent.
  ///   - settings: The configuration with which the node starts.
  ///   - inBackground: Has something done by another thread, since it takes long.
  package init?(
    descriptor: Int32,
    settings: ClusterSettings,
    on eventLoop: any EventLoop,
    inBackground: @escaping Background = { SideThread.start($0) }
  ) {
    let wallClock = Timestamp.now.instant.nanoseconds - BootClock.now.nanoseconds
    guard let memory = FlightMemory(descriptor: descriptor, wallClock: wallClock) else { return nil }
    (self.memory, self.eventLoop, self.inBackground) = (memory, eventLoop, inBackground)
    isLarge = Self.isLarge(settings)
  }

  /// Whether a node has few enough groups to be recorded. With a thousand, the checkpoints take so much CPU time
  /// that a host with two cores loses leases.
  package static func supports(_ settings: ClusterSettings) -> Bool { settings.groups.count <= 200 }

  /// Whether one event, such as a removed interface, may cause more inputs than the heartbeat loop has time to encode.
  static func isLarge(_ settings: ClusterSettings) -> Bool {
    settings.groups.map(entries).reduce(0, +) > 2000
  }

  private static func entries(of group: GroupSettings) -> Int {
    let servers: Int = group.services.reduce(0) { $0 + $1.servers.count }
    let routing: Int = group.routes.count + group.rules.count
    return group.virtualAddresses.count + routing + group.services.count + servers + group.allProbes.count
  }

  /// Writes down what the node is about to take.
  ///
  /// - Parameter node: How it stands. Only a checkpoint needs that.
  package func note(_ inputs: [Input], at now: Instant, before node: @autoclosure () -> Node) {
    if isPartComplete, !isWritingCheckpoint, now >= nextCheckpoint {
      (isWritingCheckpoint, nextCheckpoint) = (true, now + Self.pause)
      add(.part(node()), isSlow: false)
    }
    var isReload: Bool = false
    for case .reconfigure(let settings, _) in inputs { (isReload, isLarge) = (true, Self.isLarge(settings)) }
    add(.turn(inputs, at: now), isSlow: isReload || isLarge)
  }

  /// Writes down what the node has drawn.
  package func note(drawn numbers: [UInt64]) {
    if !numbers.isEmpty { add(.drawn(numbers), isSlow: false) }
  }

  /// Whether the next part should begin. The checkpoint of a large configuration is expensive, so it spends
  /// memory on a longer log to make fewer of them.
  private var isPartComplete: Bool {
    guard let length: Int = memory.mark?.length else { return true }
    return length >= min((256 << 10) + (isLarge ? 16 : 4) * checkpointSize, FlightMemory.logRoom / 2)
  }

  private func add(_ entry: Entry, isSlow: Bool) {
    if isSlow || !backlog.isEmpty {
      if backlog.isEmpty { scheduleBacklog() }
      backlog.append(entry)
    } else if case .part(let node) = entry {
      beginPart(with: node)
    } else {
      memory.append(entry.bytes(in: &log))
    }
  }

  private func scheduleBacklog() {
    let bound = NIOLoopBound(self, eventLoop: eventLoop)
    eventLoop.scheduleTask(in: Self.delay) { bound.value.encodeBacklog() }
  }

  /// Has another thread encode the backlog, up to the end of the part.
  private func encodeBacklog() {
    if case .part(let node)? = backlog.first {
      backlog.removeFirst()
      beginPart(with: node)
    }
    let batch = Array(backlog.prefix { !$0.isPart })
    let (bound, count) = (NIOLoopBound(self, eventLoop: eventLoop), batch.count)
    let isStarted = inBackground { [log] in
      var log: FlightLog = log
      let bytes: [UInt8] = batch.flatMap { $0.bytes(in: &log) }
      bound.eventLoop.execute { [log] in
        bound.value.log = log
        bound.value.memory.append(bytes)
        bound.value.removeFromBacklog(count)
      }
    }
    guard !isStarted else { return }
    memory.discard()
    removeFromBacklog(count)
  }

  private func removeFromBacklog(_ count: Int) {
    backlog.removeFirst(count)
    if !backlog.isEmpty { scheduleBacklog() }
  }

  private func beginPart(with node: Node) {
    let place: CheckpointPlace = memory.begin()
    log = FlightLog()
    let bound = NIOLoopBound(self, eventLoop: eventLoop)
    let isStarted = inBackground {
      let bytes = (try? StateCoding.encode(node)) ?? []
      let (isWritten, size) = (!bytes.isEmpty && place.write(bytes), bytes.count)
      bound.eventLoop.execute {
        let recorder: FlightRecorder = bound.value
        (recorder.isWritingCheckpoint, recorder.checkpointSize) = (false, size)
        if isWritten { recorder.memory.confirm(place, length: size) }
      }
    }
    if !isStarted { isWritingCheckpoint = false }
  }

  /// Hands over the last minutes, up to how the node stands now, on some thread.
  package func capture(_ node: Node, _ completion: @escaping @Sendable (FlightRecording?) -> Void) {
    guard let mark = memory.mark else { return completion(nil) }
    let isStarted = inBackground { [descriptor = memory.descriptor, log, backlog] in
      guard var flight = FlightMemory.flight(in: descriptor, upTo: mark) else { return completion(nil) }
      var log: FlightLog = log
      flight.segments[flight.segments.count - 1].log += backlog.flatMap { $0.bytes(in: &log) }
      flight.end = (try? StateCoding.encode(node)) ?? []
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
