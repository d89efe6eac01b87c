// One line for each event on standard error, with its fields behind the message. Where standard error is journald's, the
// fields become journal fields.
//
//     2030-01-31T19:05:59.940Z info maintenance began kind=maintenance on=true

import Base
import Glibc
import Logging

/// Writes log lines to standard error.
package struct StandardErrorLog: LogHandler {
  package var metadata: Logger.Metadata = [:]
  package var metadataProvider: Logger.MetadataProvider?
  package var logLevel: Logger.Level = .info
  /// Whether standard error is journald's (systemd.exec(5), `JOURNAL_STREAM`): it wants a level, and knows the time.
  private let isJournal: Bool

  package init() {
    isJournal = getenv("JOURNAL_STREAM").map { Self.isStream(String(cString: $0), of: STDERR_FILENO) } ?? false
  }

  /// Whether `DEVICE:INODE` names a descriptor's file. The variable is inherited by processes whose output goes elsewhere.
  static func isStream(_ name: String, of descriptor: Int32) -> Bool {
    var status = stat()
    return fstat(descriptor, &status) == 0 && name == "\(status.st_dev):\(status.st_ino)"
  }

  /// Whether a line can be written without waiting for the reader.
  package static var hasRoom: Bool {
    var request = pollfd(fd: STDERR_FILENO, events: Int16(POLLOUT), revents: 0)
    return poll(&request, 1, 0) == 1 && Int32(request.revents) & POLLOUT != 0
  }

  package subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  package func log(event: LogEvent) {
    let fields: [(key: String, value: String)] = metadata.merging(event.metadata ?? [:]) { _, new in new }
      .mapValues { printable("\($0)", keepingLines: true) }.sorted { $0.key < $1.key }
    let message: String = printable("\(event.message)", keepingLines: true)
    // A message without fields stays on standard error, where journald knows its unit even if the process exits at once.
    if isJournal, !fields.isEmpty {
      let entry = JournaldEntry(
        message: message,
        priority: event.level.syslogPriority,
        identifier: Self.identifier,
        fields: fields
      )
      if entry.send(to: JournaldEntry.socketPath) { return }
    }
    var line = isJournal ? "<\(event.level.syslogPriority)>" : "\(Self.time) \(event.level.word) "
    line += message
    for (key, value) in fields { line += " \(key)=\(Self.quoted(value))" }
    line += "\n"
    // One write per line, so that threads never interleave. Write errors are ignored.
    _ = line.withUTF8 { write(STDERR_FILENO, $0.baseAddress, $0.count) }
  }

  /// What systemd calls the lines on standard error: the name of the executable.
  private static let identifier = String(CommandLine.arguments.first?.split(separator: "/").last ?? "batond")

  private static var time: String {
    var now = timespec()
    clock_gettime(CLOCK_REALTIME, &now)
    var parts = tm()
    var seconds = now.tv_sec
    gmtime_r(&seconds, &parts)
    let pad = { (value: Int32, width: Int) in
      String(repeating: "0", count: max(width - String(value).utf8.count, 0)) + String(value)
    }
    return "\(parts.tm_year + 1900)-\(pad(parts.tm_mon + 1, 2))-\(pad(parts.tm_mday, 2))T"
      + "\(pad(parts.tm_hour, 2)):\(pad(parts.tm_min, 2)):\(pad(parts.tm_sec, 2))."
      + "\(pad(Int32(now.tv_nsec / 1_000_000), 3))Z"
  }

  /// The value as it is, or in quotes when a reader could not tell where it ends.
  static func quoted(_ value: String) -> String {
    let isPlain =
      !value.isEmpty
      && value.utf8.allSatisfy { $0 > 32 && $0 != 127 && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "=") }
    if isPlain { return value }
    var text = "\""
    for character in value.unicodeScalars {
      switch character {
      case "\"", "\\": text += "\\\(character)"
      case "\n": text += "\\n"
      default: text.unicodeScalars.append(character)
      }
    }
    return text + "\""
  }
}

extension Logger.Level {
  /// The severity by RFC 5424, section 6.2.1.
  fileprivate var syslogPriority: Int {
    switch self {
    case .trace, .debug: 7
    case .info: 6
    case .notice: 5
    case .warning: 4
    case .error: 3
    case .critical: 2
    }
  }

  fileprivate var word: String {
    self == .warning ? "warn" : rawValue
  }
}
