// Collects the data for a bug report as one readable text, without secrets.

import Base
import ConfigFile
import Control
import Glibc
import System

/// Puts a bug report together.
enum Bundle {
  /// Commands that describe the host. Each has a few seconds; a missing command shows as an error in the output.
  private static let commands = [
    "uname -a", "cat /etc/os-release", "ip -brief address", "ip route show table all | head -n 200", "ip rule",
    "nft list tables", "sysctl -a 2>/dev/null | grep -E 'rp_filter|arp_(ignore|announce)|promote_secondaries'",
    // `systemctl status` would list running scripts with their arguments.
    "systemctl show --property=Id,ActiveState,SubState,Result,NRestarts,StateChangeTimestamp,DropInPaths 'baton*'",
    "journalctl --unit batond --lines 300 --no-pager --output short-precise",
  ]

  static func text(_ diagnosis: Diagnosis, _ client: ControlClient, configuration: String) -> String {
    var parts = [part("baton diagnose", diagnosisText(diagnosis, on: Canvas()))]
    parts.append(
      part("baton status --json", answer { () throws(ControlError) in try client.status().withoutArguments })
    )
    let events = (try? client.events(limit: 500)) ?? []
    parts.append(part("baton events", events.map { eventText($0, on: Canvas()) }.joined()))
    parts.append(part("baton metrics", (try? client.stats()).map(Metrics.text) ?? "no response"))
    let file = try? FileContent(path: configuration, limit: ConfigurationText.maximumSize)
    let text: String? = file.map { file in
      ProgramArguments.hidden(inFile: file.bytes, mark: Redaction.mark) ?? "invalid, so it cannot be redacted"
    }
    parts.append(part(configuration, text ?? "cannot be read"))
    for command in commands { parts.append(part(command, output(of: command))) }
    return printable(Redaction.clean(parts.joined(separator: "\n")), keepingLines: true)
  }

  private static func part(_ title: String, _ text: String) -> String { "==== \(title)\n\(text)\n" }

  private static func answer(_ ask: () throws(ControlError) -> StatusReport) -> String {
    (try? JSONText.pretty(try ask())) ?? "no response"
  }

  private static func output(of command: String) -> String {
    guard let stream = popen("timeout 5 sh -c \"\(command)\" 2>&1", "r") else { return "cannot be run" }
    defer { pclose(stream) }
    var bytes: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 4096)
    while bytes.count < 1 << 20 {
      let count = fread(&buffer, 1, buffer.count, stream)
      guard count > 0 else { break }
      bytes += buffer.prefix(count)
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}

/// Takes out of a text what others must not know: what follows a word for a secret on its line, the login and query of a URL,
/// programs' output, and anything that looks like a key.
enum Redaction {
  private static let words: [[UInt8]] = [
    "password", "passwd", "secret", "token", "authorization", "cookie", "credential", "api-key", "apikey",
  ].map { Array($0.utf8) }
  private static let scheme: [UInt8] = Array("://".utf8)
  static let mark = "(left out)"

  static func clean(_ text: String) -> String {
    var cleaned: [UInt8] = []
    for line in lines(of: Array(text.utf8)) {
      cleaned += clean(line: ProgramOutput.removed(fromLine: Array(line)))
      cleaned.append(UInt8(ascii: "\n"))
    }
    return String(decoding: cleaned.dropLast(), as: UTF8.self)
  }

  /// CR LF ends no line, since it may stand within a secret or a program's output.
  private static func lines(of bytes: [UInt8]) -> [ArraySlice<UInt8>] {
    var lines: [ArraySlice<UInt8>] = []
    var start: Int = 0
    for index in bytes.indices where bytes[index] == 0x0a && (index == 0 || bytes[index - 1] != 0x0d) {
      lines.append(bytes[start..<index])
      start = index + 1
    }
    return lines + [bytes[start...]]
  }

  /// The index after the first occurrence of a word. Foundation's `firstRange` is far slower.
  private static func end(of word: [UInt8], in line: [UInt8]) -> Int? {
    let first: UInt8 = word[0]
    for index in line.indices where line[index] == first && line[index...].starts(with: word) {
      return index + word.count
    }
    return nil
  }

  private static func clean(line: [UInt8]) -> [UInt8] {
    let lower = line.map { (65...90).contains($0) ? $0 + 32 : $0 }
    let ends: [Int] = words.compactMap { end(of: $0, in: lower) }
    let kept: [UInt8] = ends.min().map { Array(line[..<$0]) + Array(" \(mark)".utf8) } ?? line
    return withoutKeys(withoutQuery(withoutLogins(kept)))
  }

  /// `scheme://user:password@host`
  private static func withoutLogins(_ line: [UInt8]) -> [UInt8] {
    guard let start = Self.end(of: scheme, in: line) else { return line }
    let authority = line[start...].prefix {
      $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: " ") && $0 != UInt8(ascii: "\"")
    }
    guard let end = authority.lastIndex(of: UInt8(ascii: "@")) else { return line }
    return line[..<start] + Array(mark.utf8) + withoutLogins(Array(line[end...]))
  }

  /// `scheme://host/path?query`, and the rest of its line.
  private static func withoutQuery(_ line: [UInt8]) -> [UInt8] {
    guard let start = Self.end(of: scheme, in: line),
      let end = line[start...].firstIndex(of: UInt8(ascii: "?"))
    else { return line }
    return Array(line[...end]) + Array(mark.utf8)
  }

  /// A key has 32 hexadecimal digits or more; a fingerprint has fewer.
  private static func withoutKeys(_ line: [UInt8]) -> [UInt8] {
    var result: [UInt8] = []
    result.reserveCapacity(line.count)
    var run: Int = 0
    for byte in line + [0] {
      switch byte {
      case 48...57, 65...70, 97...102: run += 1
      default:
        if run >= 32 { result.replaceSubrange((result.count - run)..., with: mark.utf8) }
        run = 0
      }
      if byte != 0 { result.append(byte) }
    }
    return result
  }
}
