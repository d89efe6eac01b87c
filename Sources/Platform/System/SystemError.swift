// A refused system call, told so that an operator knows what was tried on what and why it failed.
//
// Two layers: the cause as the system gave it, and the operation that failed with it.

import CLinux
import Glibc

/// The cause of a failure as the system gave it.
package struct Errno: Error, Hashable, Sendable {
  /// The `errno` value, positive.
  package let code: Int32
  /// What the kernel or a library added to the number (an extended acknowledgement, netlink(7)), if anything.
  package let detail: String?

  package init(code: Int32, detail: String? = nil) {
    self.code = code
    self.detail = detail
  }

  /// Whether this process or the host has run out of files, memory or processes. If another party could cause the same
  /// error, the caller must tell the two apart.
  package var isShortage: Bool { [EMFILE, ENFILE, ENOMEM, ENOBUFS, EAGAIN].contains(code) }

  /// The cause when `SideThread.start` returns false.
  package static let noThread = Errno(code: EAGAIN, detail: "no thread can be started")

  /// The cause of the system call that failed just now on this thread.
  package static var current: Errno { Errno(code: errno) }
}

extension Errno: CustomStringConvertible {
  var name: String { strerrorname_np(code).map { String(cString: $0) } ?? "errno \(code)" }

  /// `EPERM (Operation not permitted)`, and the kernel's own remark after a colon where there is one.
  package var description: String {
    let meaning = strerrordesc_np(code).map { " (\(String(cString: $0)))" } ?? ""
    return name + meaning + (detail.map { ": \($0)" } ?? "")
  }
}

/// An operation that the system refused.
package struct SystemError: Error, Hashable, Sendable, CustomStringConvertible {
  /// What was tried, and on what: `connect to /run/baton/control.sock`.
  package let operation: String
  package let cause: Errno

  package init(_ operation: String, cause: Errno) {
    self.operation = operation
    self.cause = cause
  }

  package init(_ operation: String, code: Int32) { self.init(operation, cause: Errno(code: code)) }

  /// The failure of the call just made: reads `errno`.
  package static func last(_ operation: String) -> SystemError { SystemError(operation, cause: .current) }

  package var code: Int32 { cause.code }

  /// `connect to /run/baton/control.sock: EACCES (Permission denied)`
  package var description: String { "\(operation): \(cause)" }
}
