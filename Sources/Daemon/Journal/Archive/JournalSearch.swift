// Searches a journal backwards for matching records. Lines that cannot match are not decoded.

import Base
import Control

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
  /// A line can match only if it contains a word of each list.
  private var words: [[JournalLine.Word]] = []
  /// The filter's times as the journal has them, before the correction. A clock may have been wrong by up to a day, so
  /// only a line before `past` ends the search.
  private var bounds: (past: String, from: String, until: String)?
  /// With `latestOnly`: how many records of each sort were found, and how many starts.
  private var sorts: [String: Int] = [:]
  private var starts: Int = 0
  /// Whether all remaining records are too old for the filter.
  private(set) var isPast: Bool = false
  /// The cost of the search, in lines.
  private(set) var decoded: Int = 0

  private static let corrections: [JournalLine.Word] = kindWords(ClockCorrection.kinds)

  /// - Parameter present: The records that the agent has in its memory, oldest first.
  init(_ limit: Int, matching filter: EventFilter, present: [EventRecord]) {
    self.filter = filter
    awaited = filter.before
    room = limit
    for record in present.reversed() where !isDone {
      known.insert(record.position)
      take(record)
    }
    prepare()
  }

  /// What was found, oldest first.
  var records: [EventRecord] { found.reversed() }

  /// With `latestOnly`, the search covers one run of the agent and the run before it.
  var isDone: Bool { room <= 0 || starts > 1 }

  /// Searches whole lines, which must precede all lines searched so far.
  mutating func take(lines: ArraySlice<UInt8>) {
    let block: JournalLine = lines.withUnsafeBytes { JournalLine($0) }
    guard hasWords(block) || isCorrection(block) || block.hasZeros else { return }
    for line in lines.withUnsafeBytes({ JournalLine.all(in: $0) }).reversed() where !isDone {
      guard isCorrection(line) || (hasWords(line) && isInTime(line)) else { continue }
      let sort: String? = filter.latestOnly && awaited == nil ? line.sort : nil
      if let sort, sorts[sort] == EventRecord.latestOfSort { continue }
      decoded += 1
      guard let record = line.record, !known.contains(record.position) else { continue }
      let wasAwaited: Bool = awaited != nil
      if take(record), let sort { count(record, as: sort) }
      if awaited == nil, wasAwaited || ClockCorrection.kinds.contains(record.kind) { prepare() }
    }
  }

  /// - Returns: Whether the filter admits the record.
  @discardableResult
  private mutating func take(_ record: EventRecord) -> Bool {
    let record: EventRecord = correction.correct(record)
    guard awaited == nil else {
      if record.position == awaited { awaited = nil }
      return false
    }
    if let from = filter.from { isPast = record.time + .seconds(86_400) < from }
    guard filter.admits(record) else { return false }
    found.append(record)
    // A record with many groups counts as several, so that pages have similar sizes.
    room -= 1 + (filter.before == nil ? 0 : (record.groups?.count ?? 0) / 16)
    return true
  }

  private mutating func count(_ record: EventRecord, as sort: String) {
    if record.kind == .start { starts += 1 }
    if record.separatesSorts { sorts = [:] } else if record.canBeSuperseded { sorts[sort, default: 0] += 1 }
  }

  // MARK: Before decoding

  /// Derives from the filter what the text of a line must have.
  private mutating func prepare() {
    if let awaited {
      words = [[JournalLine.Word("\"sequence\":\(awaited.sequence),")]]
      return
    }
    let names: [String] = [filter.group, filter.node].compactMap(\.self)
    words = names.compactMap { try? JSONText.line($0) }.map { [JournalLine.Word($0)] }
    if !filter.kinds.isEmpty { words.append(Self.kindWords(filter.kinds)) }
    guard filter.from != nil || (filter.until ?? .distantFuture) < .distantFuture else { return }
    let back: Duration = .zero - correction.error
    let from: Timestamp = (filter.from ?? Timestamp(milliseconds: .min)) + back
    bounds = ("\(from + .seconds(-86_400))", "\(from)", "\((filter.until ?? .distantFuture) + back)")
  }

  private static func kindWords(_ kinds: Set<EventKind>) -> [JournalLine.Word] {
    kinds.map { JournalLine.Word("\"kind\":\"\($0)\"") }
  }

  private func isCorrection(_ line: JournalLine) -> Bool { Self.corrections.contains { line.contains($0) } }

  private func hasWords(_ line: JournalLine) -> Bool {
    words.allSatisfy { (choice: [JournalLine.Word]) -> Bool in choice.contains { line.contains($0) } }
  }

  private mutating func isInTime(_ line: JournalLine) -> Bool {
    guard let bounds, let time = line.time else { return true }
    isPast = time < bounds.past
    return time >= bounds.from && time <= bounds.until
  }
}
