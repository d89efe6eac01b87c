// Looks through a journal from its end, and keeps only what is asked for. To decode a line costs a hundred times as
// much as to look for a word in it, so lines that cannot matter are not decoded.

import Base

import Control
import Glibc

/// One search for the last records that a filter admits.
struct JournalSearch {
  private let filter: EventFilter
  /// The record at which the search begins, until it is met.
  private var awaited: EventPosition?
  /// How many more records are wanted.
  private var room: Int
  /// Newest first.
  private var found: [EventRecord] = []
  /// The records that were taken from memory. Most are on disk, too.
  private var known: Set<EventPosition> = []
  private var correction = ClockCorrection()
  /// The time of the last record that was looked at.
  private var reached: Timestamp?
  /// One of these stands in each line that matters; none when all lines do.
  private var words: [String] = []

  /// - Parameter present: The records that the agent has in its memory, oldest first.
  init(_ limit: Int, matching filter: EventFilter, present: [EventRecord]) {
    self.filter = filter
    awaited = filter.before
    room = limit
    for record in present.reversed() where !isDone {
      known.insert(record.position)
      take(record)
    }
    chooseWords()
  }

  /// What was found, oldest first.
  var records: [EventRecord] { found.reversed() }

  var isDone: Bool { room <= 0 }

  /// Whether what is older than the last record lies before the filter's time. The clock may have been wrong by then,
  /// but hardly by more than a day.
  var isPast: Bool {
    guard let from = filter.from, let reached else { return false }
    return reached + .seconds(86_400) < from
  }

  /// Takes whole lines that stand before all that were taken.
  mutating func take(lines: ArraySlice<UInt8>) {
    guard mayMatter(lines) else { return }
    for line in lines.split(separator: UInt8(ascii: "\n")).reversed() where !isDone {
      // Skip lines that do not parse.
      guard mayMatter(line), let record = try? EventRecord(line: Array(line)),
        !known.contains(record.position)
      else { continue }
      let wasAwaited: Bool = awaited != nil
      take(record)
      if wasAwaited { chooseWords() }
    }
  }

  private mutating func take(_ record: EventRecord) {
    let record: EventRecord = correction.correct(record)
    guard awaited == nil else {
      if record.position == awaited { awaited = nil }
      return
    }
    reached = record.time
    guard filter.admits(record) else { return }
    found.append(record)
    // A page is about as large whatever its records are.
    room -= 1 + (filter.before == nil ? 0 : (record.groups?.count ?? 0) / 16)
  }

  private mutating func chooseWords() {
    let kinds: Set<EventKind> = awaited == nil ? filter.kinds : []
    let position: [String] = awaited.map { ["\"sequence\":\($0.sequence),"] } ?? []
    let all: [String] = kinds.union(ClockCorrection.kinds).map { "\"kind\":\"\($0)\"" } + position
    words = kinds.isEmpty && position.isEmpty ? [] : all
  }

  private func mayMatter(_ bytes: ArraySlice<UInt8>) -> Bool {
    guard !words.isEmpty else { return true }
    let text: [UInt8] = Array(bytes) + [0]
    // A power cut may have left zeros, behind which strstr(3) does not look.
    return strlen(text) < bytes.count || words.contains { strstr(text, $0) != nil }
  }
}
