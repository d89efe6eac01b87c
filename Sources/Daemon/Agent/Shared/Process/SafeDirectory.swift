// Creates the daemon's directories at its start.

import ConfigFile
import Glibc
import System

enum SafeDirectory {
  /// Creates a directory (0755) if needed. Refuses one that other users could write to, to protect batond's files.
  ///
  /// - Returns: Warnings about write access for a group.
  static func make(_ path: String) throws(SystemError) -> [String] {
    try Directories.make(path, mode: 0o755)
    let weaknesses = try PathWalk(to: path).weaknesses(trusting: [0, geteuid()])
    func remedy(_ weakness: PathWalk.Weakness) -> String {
      FileAdvice.remedy(for: weakness, among: weaknesses, of: .directory, owner: geteuid())
    }
    if let weakness = weaknesses.first(where: { !$0.isOfGroup }) {
      let detail: String = "\(weakness), so other users could modify its contents; \(remedy(weakness))"
      throw SystemError("use the directory \(path)", cause: Errno(code: EPERM, detail: detail))
    }
    return weaknesses.map { "\($0), so it could modify the contents of \(path); \(remedy($0))" }
  }
}
