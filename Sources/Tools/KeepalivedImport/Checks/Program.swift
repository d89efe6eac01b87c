// The programs of checks and hooks.

import Base

/// Programs as Baton starts them: by an absolute path, without a shell.
enum Program {
  /// A bare name is looked for on the PATH, as keepalived does.
  static func command(_ words: [String]) -> [String] {
    guard let first = words.first, !first.hasPrefix("/") else { return words }
    return first.contains("/") ? ["/etc/keepalived/" + first] + words.dropFirst() : ["/usr/bin/env"] + words
  }

  /// A path that Baton's services do not see, also within an option or a line of shell.
  static func hidden(in command: [String]) -> String? {
    let folders: [String] = ["/root/", "/home/", "/tmp/", "/var/tmp/", "/run/user/", "/var/run/user/"]
    let parts: [Substring] = command.flatMap { $0.split { $0.isWhitespace || "='\"`<>|&;():".contains($0) } }
    return parts.first { part in folders.contains { part.hasPrefix($0) } }.map(String.init)
  }

  static let lackOfShell: String =
    "needs a shell, which keepalived 2 does not start; Baton's file reads it as a shell would"
  static let adviceOnShell: String = "keepalived passed `|`, `>` and `$` on as arguments; run the check once by hand"

  static func complaint(about path: String, at place: Place) -> Finding {
    Finding(
      .warning,
      at: place,
      "\(quoted(path)) is not visible to Baton's services: home directories and `/tmp` are hidden from them",
      advice: "move it, to `/usr/local/lib` for example"
    )
  }

  static func needsBash(_ line: String) -> Bool {
    line.contains("[[") || line.contains("&>") || line.contains(">&/") || line.contains("/dev/tcp")
  }

  static func shell(_ line: String) -> [String] { [needsBash(line) ? "/bin/bash" : "/bin/sh", "-c", line] }

  /// Words as a shell reads them back.
  static func quotedForShell(_ words: [String]) -> String {
    words.map { word in
      let isPlain =
        !word.isEmpty && word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "/._-=:,+@%".contains($0)) }
      return isPlain
        ? word : "'" + word.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
    }.joined(separator: " ")
  }
}
