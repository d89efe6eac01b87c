// The files that Baton writes and reads again. A disk, an editor or another release may have made anything of them.

import Base
import Control
import Election
import FoundationEssentials
import Journal
import Recording

enum StoredFiles {
  /// Promises that what can be used is written as a file that is whole and reads the same, and that a node starts with it.
  static func feed(state bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard let (file, damaged) = StateFile.read(bytes) else { return false }
    let again = (try? JSONEncoder().encode(file)).flatMap { StateFile.read(Array($0)) }
    try promise(file, readsBackAs: again?.file)
    try promise(again?.damaged == [], "\(file) is written with damage")
    for entry in file.routing.compactMap({ RoutingEntry($0) }) {
      try promise(entry, readsBackAs: RoutingEntry(entry.description))
    }
    var stage = Stage(memory: file.memory(at: Instant(nanoseconds: 0)))
    stage.handle(.start)
    try stage.pass(.milliseconds(200))
    return damaged.isEmpty
  }

  /// Promises that an event is written as one line that reads the same, and that the mark of life is written as one too.
  static func feed(journal line: [UInt8]) throws(BrokenPromise) -> Bool {
    if let mark = try? JSONDecoder().decode(AliveMark.self, from: Data(line)) {
      let again = try? JSONDecoder().decode(AliveMark.self, from: JSONEncoder().encode(mark))
      try promise("\(mark)", readsBackAs: again.map { "\($0)" })
      return true
    }
    guard let event = try? EventRecord(line: line) else { return false }
    let written = (try? event.encoded()) ?? []
    try promise(written.firstIndex(of: UInt8(ascii: "\n")) == written.count - 1, "\(event) is not one line")
    try promise(event, readsBackAs: try? EventRecord(line: Array(written.dropLast())))
    return true
  }

  /// Promises that a record, and the turns in its logs, are written as something that reads the same. Its checkpoints are
  /// read, but nothing is replayed: a node relies on a state that it has made itself.
  static func feed(flight bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard let flight = try? FlightRecording(bytes) else { return false }
    try promise(flight.bytes, readsBackAs: (try? FlightRecording(flight.bytes))?.bytes)
    var hasTurns = false
    for segment in flight.segments {
      _ = try? StateCoding.decode(Node.self, from: segment.checkpoint[...])
      let turns = FlightLog.turns(in: segment.log[...])
      try promise(turns.count <= segment.log.count, "more turns than bytes")
      let again = rewritten(turns)
      try promise(turns.map(\.time), readsBackAs: again.map(\.time))
      try promise(turns.map(\.inputs.count), readsBackAs: again.map(\.inputs.count))
      // The short forms of a log leave out what no agent writes, such as a fraction of a nanosecond.
      try promise(again, readsBackAs: rewritten(again))
      hasTurns = hasTurns || !turns.isEmpty
    }
    return hasTurns
  }

  private static func rewritten(_ turns: [FlightTurn]) -> [FlightTurn] {
    var log = FlightLog()
    let bytes: [UInt8] = turns.flatMap { log.bytes(for: $0.inputs, at: $0.time) }
    return FlightLog.turns(in: bytes[...])
  }
}
