// Small dealings with the operating system that the daemon's start needs.

import Glibc
import System

enum Host {
  /// Creates a directory (0755) if needed. Refuses one that other users could write to, to protect batond's files.
  ///
  /// - Returns: What is to be warned of.
  static func makeDirectory(_ path: String) throws(SystemError) -> [String] {
    try Directories.make(path, mode: 0o755)
    let weaknesses = try PathWalk(to: path).weaknesses(trusting: [0, geteuid()])
    if let weakness = weaknesses.first(where: { !$0.isOfGroup }) {
      let detail =
        "\(weakness), so other users could modify its contents; run `\(weakness.remedy(for: geteuid()))`, "
        + "or name another one"
      throw SystemError("use the directory \(path)", cause: Errno(code: EPERM, detail: detail))
    }
    return weaknesses.map { "\($0), so it could modify the contents of \(path); run `\($0.remedy(for: geteuid()))`" }
  }
}
