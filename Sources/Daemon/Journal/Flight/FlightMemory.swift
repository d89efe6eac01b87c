// Memory that outlives the agent: a file without a name, which guardian and agent hand to each other. The last turns of
// the node are written there as they come, so that the next agent finds what led to a crash.
//
// Two parts take turns. Each has a log, and the checkpoint of the node with which it begins. So what is there always
// reaches back for at least as long as one log lasts.

import Base
import Glibc
import Recording
import System

/// The recorder's memory. Used on the heartbeat loop only, but for its static functions, which any thread may call.
package final class FlightMemory {
  /// What stands at the beginning. The arrays have one element for each part.
  private struct Header {
    /// Tells a memory that is in use, with this layout.
    var mark = FlightMemory.mark
    var version =
      UInt64(Version.current.major) << 16 | UInt64(Version.current.minor) << 8 | UInt64(Version.current.patch)
    var logSize: UInt64
    var wallClock: Int64
    /// Counts up with each part that begins; 0 for one that never has.
    var numbers = InlineArray<2, UInt64>(repeating: 0)
    var logs = InlineArray<2, UInt64>(repeating: 0)
    /// How long each checkpoint is; 0 while it is not there.
    var checkpoints = InlineArray<2, UInt64>(repeating: 0)
  }

  /// How far a log had been written.
  package struct Mark: Sendable {
    let number: UInt64
    let length: Int
  }

  private static let mark: UInt64 = 0x4241_544f_4e46_0001
  private static let page = 4096
  /// The room for each log, and for each checkpoint behind the logs. What is not written takes no memory.
  static let logRoom: Int = 64 << 20
  private static let checkpointRoom = 64 << 20

  let descriptor: Int32
  private let logSize: Int
  private let header: UnsafeMutablePointer<Header>
  private let logs: UnsafeMutableRawPointer
  private var number: UInt64 = 0

  /// Takes over a memory. Everything that was there is gone.
  ///
  /// - Parameters:
  ///   - logSize: How large each log may get, in bytes, a multiple of the page.
  ///   - wallClock: What to add to the node's clock for the wall clock, in nanoseconds.
  init?(descriptor: Int32, logSize: Int = logRoom, wallClock: Int64) {
    let mapped = Self.page + 2 * logSize
    guard ftruncate(descriptor, 0) == 0, ftruncate(descriptor, off_t(mapped + 2 * Self.checkpointRoom)) == 0,
      let base = mmap(nil, mapped, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0), base != MAP_FAILED
    else { return nil }
    (self.descriptor, self.logSize) = (descriptor, logSize)
    header = base.bindMemory(to: Header.self, capacity: 1)
    header.initialize(to: Header(logSize: UInt64(logSize), wallClock: wallClock))
    logs = base + Self.page
  }

  deinit { munmap(header, Self.page + 2 * logSize) }

  private static func part(_ number: UInt64) -> Int { Int(number % 2) }

  /// How far the present log has been written; nil until a part begins.
  var mark: Mark? {
    let part: Int = Self.part(number)
    return header.pointee.numbers[part] == 0 ? nil : Mark(number: number, length: Int(header.pointee.logs[part]))
  }

  /// Begins the next part.
  ///
  /// - Returns: Where its checkpoint goes.
  func begin() -> CheckpointPlace {
    number += 1
    let part = Self.part(number)
    header.pointee.checkpoints[part] = 0
    header.pointee.logs[part] = 0
    header.pointee.numbers[part] = number
    let start = Self.page + 2 * logSize + part * Self.checkpointRoom
    return CheckpointPlace(descriptor: descriptor, start: start, room: Self.checkpointRoom, part: part)
  }

  /// Says that a checkpoint has been written.
  func confirm(_ place: CheckpointPlace, length: Int) { header.pointee.checkpoints[place.part] = UInt64(length) }

  /// Drops both parts after entries were lost, because a log with a gap would replay to other decisions.
  func discard() { header.pointee.numbers = InlineArray(repeating: 0) }

  /// Adds entries to the present log, if there is one. Discards everything if they do not fit.
  func append(_ bytes: [UInt8]) {
    let part = Self.part(number)
    guard let offset: Int = mark?.length, offset + bytes.count <= logSize else { return discard() }
    bytes.withUnsafeBytes { source in
      if let start = source.baseAddress { memcpy(logs + part * logSize + offset, start, source.count) }
    }
    // Last, so that what counts is whole.
    header.pointee.logs[part] = UInt64(offset + bytes.count)
  }

  /// Says that nothing is to be found here any more. The file stays as long as it is: the heartbeat loop may write on,
  /// and to touch what was cut off ends a process (SIGBUS, mmap(2)).
  package static func clear(_ descriptor: Int32) {
    withUnsafeBytes(of: UInt64(0)) { _ = pwrite(descriptor, $0.baseAddress, $0.count, 0) }
  }

  /// What is there; nil when there is nothing.
  ///
  /// - Parameter mark: Up to where; all when nil.
  package static func flight(in descriptor: Int32, upTo mark: Mark? = nil) -> FlightRecording? {
    let bytes = read(MemoryLayout<Header>.size, at: 0, of: descriptor)
    guard !bytes.isEmpty else { return nil }
    let header = bytes.withUnsafeBytes { $0.loadUnaligned(as: Header.self) }
    guard header.mark == Self.mark, header.logSize <= 1 << 26 else { return nil }
    let logSize = Int(header.logSize)
    let numbers = [header.numbers[0], header.numbers[1]].filter { $0 > 0 && $0 <= mark?.number ?? .max }.sorted()
    let segments = numbers.map { number in
      let part = part(number)
      let length = number == mark?.number ? mark?.length ?? 0 : min(Int(clamping: header.logs[part]), logSize)
      let checkpoint = min(Int(clamping: header.checkpoints[part]), checkpointRoom)
      return FlightRecording.Segment(
        checkpoint: read(checkpoint, at: page + 2 * logSize + part * checkpointRoom, of: descriptor),
        log: read(length, at: page + part * logSize, of: descriptor)
      )
    }
    let version = [header.version >> 16, header.version >> 8, header.version].map { "\($0 & 0xff)" }
    guard segments.contains(where: { !$0.checkpoint.isEmpty }) else { return nil }
    return FlightRecording(version: version.joined(separator: "."), wallClock: header.wallClock, segments: segments)
  }

  /// As many bytes, or none.
  private static func read(_ count: Int, at start: Int, of descriptor: Int32) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: count)
    return pread(descriptor, &bytes, count, off_t(start)) == count ? bytes : []
  }
}

/// Where a checkpoint is to be written, by any thread.
struct CheckpointPlace: Sendable {
  fileprivate let descriptor: Int32
  fileprivate let start: Int
  fileprivate let room: Int
  fileprivate let part: Int

  /// Whether it had room.
  func write(_ bytes: [UInt8]) -> Bool {
    bytes.count <= room && pwrite(descriptor, bytes, bytes.count, off_t(start)) == bytes.count
  }
}
