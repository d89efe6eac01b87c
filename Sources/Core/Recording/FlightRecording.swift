// The last minutes of a node in one file: how it stood, what happened from then on, and how it stood in the end, if it
// got there. Fed with that, the same code comes to the same decisions.

import Base
import Election
import Trees

/// A recorded part of a node's life.
package struct FlightRecording: Sendable {
  /// The first bytes of a file, and the version of its format.
  private static let magic = Array("BATON FLIGHT 1\n".utf8)

  /// A checkpoint, and the log from there on.
  package struct Segment: Sendable {
    /// Empty when the agent died before it was written.
    package var checkpoint: [UInt8]
    package var log: [UInt8]

    package init(checkpoint: [UInt8], log: [UInt8]) { (self.checkpoint, self.log) = (checkpoint, log) }
  }

  /// The version of the software.
  package let version: String
  /// What to add to the node's clock for the wall clock, in nanoseconds.
  package let wallClock: Int64
  /// In the order of time.
  package var segments: [Segment]
  /// How the node stood in the end; empty when the agent died.
  package var end: [UInt8]

  package init(version: String, wallClock: Int64, segments: [Segment], end: [UInt8] = []) {
    (self.version, self.wallClock, self.segments, self.end) = (version, wallClock, segments, end)
  }

  package var bytes: [UInt8] {
    var writer = TreeWriter()
    writer.bytes = Self.magic
    writer.write(Array(version.utf8))
    writer.write(wallClock)
    writer.write(UInt64(segments.count))
    for segment in segments {
      writer.write(segment.checkpoint)
      writer.write(segment.log)
    }
    writer.write(end)
    return writer.bytes
  }

  package init(_ bytes: [UInt8]) throws(TreeError) {
    guard bytes.starts(with: Self.magic) else { throw .damaged("it is no flight record") }
    var reader = TreeReader(bytes[Self.magic.count...])
    version = String(decoding: try reader.content(), as: UTF8.self)
    wallClock = try reader.integer()
    segments = []
    for _ in 0..<(try reader.natural()) {
      segments.append(Segment(checkpoint: Array(try reader.content()), log: Array(try reader.content())))
    }
    end = Array(try reader.content())
  }

  /// The recording as it may be handed to others.
  package var redacted: FlightRecording {
    var redactor = Redactor()
    let clean: [Segment] = segments.map { segment in
      let log: [UInt8] = FlightLog.rewrite(segment.log[...]) { redactor.redact(encoded: $0) }
      return Segment(checkpoint: redactor.redact(encoded: segment.checkpoint[...]), log: log)
    }
    return FlightRecording(
      version: version,
      wallClock: wallClock,
      segments: clean,
      end: redactor.redact(encoded: end[...])
    )
  }

  // MARK: Living through it again

  /// Lives through it, from the first checkpoint on.
  ///
  /// - Parameter show: Gets each turn with what the node decided in it.
  /// - Returns: Whether the node stands in the end as it did; nil when that is not known.
  package func replay(_ show: (FlightTurn, [Effect]) -> Void) throws -> Bool? {
    guard version == "\(Version.current)" else { throw RecordingError.version(version) }
    guard let first = segments.firstIndex(where: { !$0.checkpoint.isEmpty }) else {
      throw RecordingError.damaged("there is no checkpoint")
    }
    var node = try StateCoding.decode(Node.self, from: segments[first].checkpoint[...])
    for segment in segments[first...] {
      for turn in FlightLog.turns(in: segment.log[...]) {
        var generator = Drawn(numbers: turn.drawn[...])
        show(turn, node.handle(turn.inputs, at: turn.time, using: &generator))
      }
    }
    guard !end.isEmpty else { return nil }
    var last = try StateCoding.decode(Node.self, from: end[...])
    // Heartbeats that change nothing are refused before they are recorded, and only counted.
    last.forgetRejections()
    node.forgetRejections()
    return node == last
  }

  /// The numbers that were drawn. An agent that crashed may have drawn more than were recorded.
  private struct Drawn: RandomNumberGenerator {
    var numbers: ArraySlice<UInt64>

    mutating func next() -> UInt64 { numbers.popFirst() ?? 1 }
  }
}
