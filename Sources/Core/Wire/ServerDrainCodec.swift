// Drains of real servers as blocks of a heartbeat.

import Base
import Heartbeats

extension ByteWriter {
  mutating func write(_ note: ServerDrainNote) {
    let milliseconds: Int64 = note.left.map { $0.nanoseconds / 1_000_000 } ?? -1
    writeBlock(BlockType.serverDrain.rawValue) { writer in
      writer.write(note.server)
      writer.write(note.revision)
      writer.write(milliseconds)
      writer.write(UInt8(note.isReply ? 1 : 0))
    }
  }
}

extension ByteReader {
  /// Reads the value of such a block; nil when it is cut short, or its time makes no sense.
  mutating func readServerDrain() -> ServerDrainNote? {
    guard let server = read(UInt64.self), let revision = read(UInt64.self), let milliseconds = read(Int64.self),
      let flags = read(UInt8.self), (-1...ServerDrainNote.mostMilliseconds).contains(milliseconds)
    else { return nil }
    let left: Duration? = milliseconds < 0 ? nil : .milliseconds(milliseconds)
    return ServerDrainNote(server: server, revision: revision, left: left, isReply: flags & 1 != 0)
  }
}
