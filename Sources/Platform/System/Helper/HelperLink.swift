// An unprivileged process's link to the helper. It is process-wide, like the user id, so callers need not pass it on.

import CLinux
import Glibc
import Synchronization

/// The way to this process's helper, if it has one.
package enum HelperLink {
  private enum Way {
    /// Each request has a connection of its own.
    case socket(path: String)
    /// All requests share one, one after the other.
    case line(Int32)
  }

  private static let way = Mutex<Way?>(nil)
  /// A connection that nothing is asked over: a helper stays for as long as it has one.
  private static let hold = Mutex<HelperConnection?>(nil)
  /// Only one request at a time is on the line.
  private static let line = Mutex<Void>(())

  /// Has everything asked over a socket on which a helper listens.
  package static func use(socket path: String) {
    way.withLock { $0 = .socket(path: path) }
    keepHelper(at: path)
  }

  /// Lets the helper end with this process, the last one that needs it.
  package static func leave() { hold.withLock { _ = $0?.send(HelperRequest.leave.bytes) } }

  private static func keepHelper(at path: String) {
    hold.withLock { hold in if hold?.isOpen != true { hold = try? HelperConnection(to: path) } }
  }

  /// Has everything asked over a connection that this process was started with.
  package static func use(line number: Int32) { way.withLock { $0 = .line(number) } }

  /// Whether there is a helper to be asked.
  package static var isThere: Bool { way.withLock { $0 != nil } }

  /// The users that may change configuration and programs: root and, without a helper, this process's own user.
  package static var trustedUsers: Set<uid_t> { isThere ? [0] : [0, geteuid()] }

  /// Asks the helper.
  ///
  /// - Returns: The descriptors of the answer, for the caller to close.
  /// - Throws: ENOSYS when this process has no helper.
  package static func ask(_ request: HelperRequest) throws(Errno) -> [Int32] {
    switch way.withLock({ $0 }) {
    case nil: throw Errno(code: ENOSYS)
    case .socket?: return try connect().ask(request)
    case .line(let number)?:
      return try line.withLock { _ throws(Errno) in
        let line = HelperConnection(owning: dup(number))
        return try line.ask(request)
      }
    }
  }

  /// Waits up to so many seconds for the helper's answer, and returns why there is none.
  package static func problem(seconds: Int) -> String? {
    do throws(Errno) {
      _ = try connect(seconds: seconds).ask(.ping)
      return nil
    } catch {
      switch error.code {
      // This process has no helper, or one of a release that knows no ping.
      case ENOSYS, EPROTO: return nil
      case EPIPE, ECONNRESET: return hungUp
      case EMFILE, ENFILE: return "\(Errno(code: error.code))"
      default: return error.detail ?? "\(error)"
      }
    }
  }

  fileprivate static let hungUp: String = "the helper has ended, or has no free processes"

  /// A connection for a request that lasts, such as a program that runs.
  package static func connect(seconds: Int = 5) throws(Errno) -> HelperConnection {
    guard case .socket(let path)? = way.withLock({ $0 }) else { throw Errno(code: ENOSYS) }
    keepHelper(at: path)
    do throws(SystemError) {
      return try HelperConnection(to: path, seconds: seconds)
    } catch {
      // ENOENT is what a helper says of a file.
      throw Errno(code: error.code == ENOENT ? ECONNREFUSED : error.code, detail: "no helper answers at \(path)")
    }
  }
}

/// open(2), by the helper where this process may not. The helper opens what the configuration names, and nothing else.
///
/// - Returns: A descriptor for the caller to close.
package func openFile(_ path: String, _ flags: Int32) throws(Errno) -> Int32 {
  let number = open(path, flags | O_CLOEXEC)
  guard number < 0 else { return number }
  let cause: Errno = .current
  guard cause.code == EACCES, HelperLink.isThere else { throw cause }
  let answer: [Int32]
  do throws(Errno) {
    answer = try HelperLink.ask(flags & O_PATH == 0 ? .open(path) : .look(path))
  } catch {
    if error.code == ECONNREFUSED { throw cause }
    // That says nothing about the file, so it counts as a shortage.
    if error.code == EPIPE || error.code == ECONNRESET { throw Errno(code: EAGAIN, detail: HelperLink.hungUp) }
    // The helper logs why the configuration does not allow a request.
    throw error.code == EPERM ? Errno(code: EPERM) : error
  }
  guard let descriptor: Int32 = answer.first else { throw Errno(code: EPROTO) }
  return descriptor
}
