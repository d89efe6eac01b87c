// The programs of checks and hooks.

import Base

/// Programs as Baton starts them: by an absolute path, without a shell.
enum Program {
  /// A bare name is looked for on the PATH, as keepalived does.
  static func command(_ words: [String]) -> [String] {
    guard let first = words.first, !first.hasPrefix("/") else { return words }
    return first.contains("/") ? ["/etc/keepalived/" + first] + words.dropFirst() : ["/usr/bin/env"] + words
  }

  private static let usersFolders: [String] = ["/home/", "/tmp/", "/var/tmp/", "/run/user/", "/var/run/user/"]

  /// Whether only scripts see the path: a `file` probe runs in the sandbox of Baton's services.
  static func isHiddenFromProbes(_ path: String) -> Bool { (usersFolders + ["/root/"]).contains { path.hasPrefix($0) } }

  static let lackOfShell: String =
    "needs a shell, which keepalived 2 does not start; Baton's file reads it as a shell would"
  static let adviceOnShell: String = "keepalived passed `|`, `>` and `$` on as arguments; run the check once by hand"

  /// Without `enable_script_security`, keepalived runs anybody's file as root.
  static func complaints(about command: [String], user: String, at place: FileLine) -> [Finding] {
    guard user == "root", let path = command.first, usersFolders.contains(where: { path.hasPrefix($0) }) else {
      return []
    }
    let text: String = "\(quoted(path)) runs as root, which Baton refuses if another user can change or replace it"
    return [
      Finding(.warning, at: place, text, advice: "move it to `/usr/local/bin`, and let root own it").about(script: path)
    ]
  }

  static func needsBash(_ line: String) -> Bool {
    line.contains("[[") || line.contains("&>") || line.contains(">&/") || line.contains("/dev/tcp")
  }

  static func shell(_ line: String) -> [String] { [needsBash(line) ? "/bin/bash" : "/bin/sh", "-c", line] }

  /// A command line that a shell splits into exactly these words.
  static func quotedForShell(_ words: [String]) -> String { words.map { shellWord($0) }.joined(separator: " ") }
}
