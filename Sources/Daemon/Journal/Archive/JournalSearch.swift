// Searches a journal backwards for matching records. Decoding a line costs a hundred times as much as a substring
// search, so lines that cannot match are not decoded.

import Base

import Control
import Glibc

/// One search for the last records that a filter admits.
struct JournalSearch {
  private let filter: EventFilter
  /// The record at which the search begins; nil once it is reached.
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
  /// Every relevant line contains one of these words. Empty if all lines are relevant.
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

  /// Whether all remaining records are too old for the filter. This allows for a clock that was wrong by up to a day.
  var isPast: Bool {
    guard let from = filter.from, let reached else { return false }
    return reached + .seconds(86_400) < from
  }

  /// Searches whole lines, which must precede all lines searched so far.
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
    // A record with many groups counts as several, so that pages have similar sizes.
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
    // A power cut may have left zero bytes, at which strstr(3) stops.
    return strlen(text) < bytes.count || words.contains { strstr(text, $0) != nil }
  }
}
