// `batond.pid` in the runtime directory: whom to signal. It names the guardian, whoever that is at the time. It is
// advice for people and scripts; what keeps a second daemon out is the lock on the control socket.

import Glibc
import System

/// The file with the guardian's process id.
package struct PIDFile: Sendable {
  private let path: String

  /// - Parameter directory: The runtime directory.
  package init(directory: String) {
    path = directory + "/batond.pid"
  }

  /// Writes this process's id; readers see the old file or the new one.
  package func write() throws(SystemError) {
    try WholeFile.replace(path, with: "\(getpid())\n".utf8, permissions: 0o644, isDurable: false)
  }

  /// Removes the file, if it names this process.
  package func remove() {
    if pid == getpid() { unlink(path) }
  }

  /// Whom it names; nil when there is no such file.
  package var pid: pid_t? {
    guard let file = try? FileContent(path: path, limit: 16) else { return nil }
    return pid_t(String(decoding: file.bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self))
  }
}
