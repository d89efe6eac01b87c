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
    "systemctl status --no-pager --lines=0 batond baton-helper baton-web",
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
      ProgramArguments.hidden(inFile: file.bytes, mark: Redaction.mark) ?? "not YAML, so it cannot be redacted"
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

/// Takes out of a text what others must not know: what follows a word for a secret on its line, who logs in to a URL,
/// and anything that looks like a key.
enum Redaction {
  private static let words = [
    "password", "passwd", "secret", "token", "authorization", "cookie", "credential", "api-key", "apikey",
  ]
  static let mark = "(left out)"

  static func clean(_ text: String) -> String {
    let lines: [Substring] = text.split(separator: "\n", omittingEmptySubsequences: false)
    let markers: [String] = words + lines.flatMap(anchorsOfSecrets).uniqued()
    return lines.map { clean(line: Array($0.utf8), after: markers) }.joined(separator: "\n")
  }

  /// `password: *name` has its secret in another line, after `&name`.
  private static func anchorsOfSecrets(in line: Substring) -> [String] {
    guard line.utf8.contains(UInt8(ascii: "*")) else { return [] }
    let lower: String = line.lowercased()
    guard let end = words.compactMap({ lower.firstRange(of: $0)?.upperBound }).min() else { return [] }
    return lower[end...].split(separator: "*", omittingEmptySubsequences: false).dropFirst().compactMap { rest in
      let name: Substring = rest.prefix { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" }
      return name.isEmpty ? nil : "&\(name)"
    }
  }

  private static func clean(line: [UInt8], after words: [String]) -> String {
    let lower = line.map { (65...90).contains($0) ? $0 + 32 : $0 }
    let ends = words.compactMap { word in lower.firstRange(of: Array(word.utf8))?.upperBound }
    if let end = ends.min() { return String(decoding: line[..<end], as: UTF8.self) + " \(mark)" }
    return String(decoding: withoutKeys(withoutLogins(line)), as: UTF8.self)
  }

  /// `scheme://user:password@host`
  private static func withoutLogins(_ line: [UInt8]) -> [UInt8] {
    guard let start = line.firstRange(of: Array("://".utf8))?.upperBound else { return line }
    let authority = line[start...].prefix {
      $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: " ") && $0 != UInt8(ascii: "\"")
    }
    guard let end = authority.lastIndex(of: UInt8(ascii: "@")) else { return line }
    return line[..<start] + Array(mark.utf8) + withoutLogins(Array(line[end...]))
  }

  /// A key has 32 hexadecimal digits or more; a fingerprint has fewer.
  private static func withoutKeys(_ line: [UInt8]) -> [UInt8] {
    var (result, run): ([UInt8], [UInt8]) = ([], [])
    for byte in line + [0] {
      switch byte {
      case 48...57, 65...70, 97...102: run.append(byte)
      default:
        result += run.count >= 32 ? Array(mark.utf8) : run
        run = []
        if byte != 0 { result.append(byte) }
      }
    }
    return result
  }
}
