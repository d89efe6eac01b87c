// Creates the control socket so that the wrong user can never connect, and two daemons never share a runtime directory.
//
// A lock file beside the socket decides which daemon owns the directory; the kernel releases it when its holder dies.
// Only the holder may remove a stale socket file, and only if no process listens on it. Owner and mode are set between
// bind(2) and listen(2), before any client can connect.

import Control
import Glibc
import Synchronization
import System

package enum ControlServerError: Error, Hashable, Sendable {
  /// Another daemon serves this runtime directory. Its PID is given if known.
  case alreadyServed(runtimeDirectory: String, process: Int32?)
  /// The socket's path exists, but is not a socket.
  case notASocket(path: String)
  case pathTooLong(path: String)
  /// The group that may read does not exist.
  case unknownGroup(String)
  case system(SystemError)
}

extension ControlServerError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .alreadyServed(let directory, let process):
      "another batond\(process.map { " (process \($0))" } ?? "") serves \(directory): stop it, or give this one a "
        + "--runtime-directory of its own"
    case .notASocket(let path): "\(path) is in the way: it is not a socket"
    case .pathTooLong(let path):
      "the socket path \(path) is longer than the \(ControlSocket.maximumPathLength) bytes that Linux allows"
    case .unknownGroup(let name):
      "there is no group \"\(name)\" in \(GroupDatabase.systemPath): create it, or give a group by its number"
    case .system(let error): error.description
    }
  }
}

/// A bound control socket and the lock on its directory.
final class ControlListener: Sendable {
  let path: String
  /// The descriptors that this value must still close; nil once handed over or closed.
  private let descriptors: Mutex<(socket: Int32?, lock: Int32?)>

  /// The default group with read access, used if it exists. The Debian package creates it.
  private static let defaultGroup = "baton"

  /// Locks the runtime directory (made if missing) and binds its control socket, which does not listen yet.
  ///
  /// - Parameter group: The group with read access besides root; nil for the default group, if it exists.
  init(runtimeDirectory: String, group: String?) throws(ControlServerError) {
    path = ControlSocket.path(in: runtimeDirectory)
    let groupID = try group.map { name throws(ControlServerError) in try Self.groupID(name) }
    if mkdir(runtimeDirectory, 0o755) != 0, errno != EEXIST { throw .last("make the directory \(runtimeDirectory)") }
    let lock = try Self.lock(runtimeDirectory)
    do throws(ControlServerError) {
      try Self.removeStale(path, runtimeDirectory)
      descriptors = Mutex((socket: try Self.bind(path, groupID: groupID), lock: lock))
      // Where this is not permitted, root alone may read, as without the group.
      if group == nil, let id = try? Self.groupID(Self.defaultGroup) { try? Self.share(path, with: id) }
    } catch {
      close(lock)
      throw error
    }
  }

  deinit {
    release()
  }

  /// Transfers ownership of the bound socket to the caller. Returns nil if it was already taken.
  func takeSocket() -> Int32? {
    descriptors.withLock { descriptors in
      defer { descriptors.socket = nil }
      return descriptors.socket
    }
  }

  /// Removes the socket file, so that clients learn that no daemon runs.
  func removeSocket() {
    unlink(path)
  }

  /// Lets another daemon have the runtime directory.
  func release() {
    descriptors.withLock { descriptors in
      for descriptor in [descriptors.socket, descriptors.lock].compactMap({ $0 }) { close(descriptor) }
      descriptors = (nil, nil)
    }
  }

  private static func groupID(_ name: String) throws(ControlServerError) -> UInt32 {
    let database: GroupDatabase
    do throws(SystemError) {
      database = try GroupDatabase(path: GroupDatabase.systemPath)
    } catch {
      throw .system(error)
    }
    guard let id = database.id(of: name) else { throw .unknownGroup(name) }
    return id
  }

  /// flock(2) rather than fcntl(2): that lock would be lost when any descriptor of the file is closed.
  private static func lock(_ runtimeDirectory: String) throws(ControlServerError) -> Int32 {
    let path = "\(runtimeDirectory)/control.lock"
    let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard descriptor >= 0 else { throw .last("open \(path)") }
    guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
      let error = ControlServerError.last("lock \(path)")
      let process = errno == EWOULDBLOCK ? readProcess(descriptor) : nil
      let isHeld = errno == EWOULDBLOCK
      close(descriptor)
      throw isHeld ? .alreadyServed(runtimeDirectory: runtimeDirectory, process: process) : error
    }
    // The PID is only for a second daemon's error message; the lock works without it.
    let text = Array("\(getpid())\n".utf8)
    _ = ftruncate(descriptor, 0)
    _ = pwrite(descriptor, text, text.count, 0)
    return descriptor
  }

  private static func readProcess(_ descriptor: Int32) -> Int32? {
    var text = [UInt8](repeating: 0, count: 16)
    let count = pread(descriptor, &text, text.count, 0)
    return count > 0 ? Int32(String(decoding: text[..<count].prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)) : nil
  }

  /// Removes an earlier incarnation's socket. Throws if a process listens on it, or if the path is not a socket.
  private static func removeStale(_ path: String, _ runtimeDirectory: String) throws(ControlServerError) {
    var status = stat()
    guard lstat(path, &status) == 0 else {
      guard errno == ENOENT else { throw .last("stat \(path)") }
      return
    }
    guard status.st_mode & S_IFMT == S_IFSOCK else { throw .notASocket(path: path) }
    let probe = try openSocket()
    defer { close(probe) }
    let code = ControlSocket.withAddress(of: path) { connect(probe, $0, $1) == 0 ? 0 : errno }
    switch code {
    case nil: throw .pathTooLong(path: path)
    case ECONNREFUSED?:
      guard unlink(path) == 0 || errno == ENOENT else { throw .last("remove \(path)") }
    // EAGAIN: its queue is full, so a process is listening.
    case 0?, EAGAIN?: throw .alreadyServed(runtimeDirectory: runtimeDirectory, process: nil)
    case let code?: throw .system(SystemError("connect to \(path)", code: code))
    }
  }

  /// Changes the socket's group, through the helper if this process lacks the permission.
  private static func share(_ path: String, with group: UInt32) throws(ControlServerError) {
    var status = stat()
    guard lstat(path, &status) != 0 || status.st_gid != group else { return }
    // The owner stays (chown(2)).
    if chown(path, .max, group) == 0 { return }
    let error = ControlServerError.last("give \(path) to group \(group)")
    guard errno == EPERM, HelperLink.isThere, (try? HelperLink.ask(.share(path: path, group: group))) != nil else {
      throw error
    }
  }

  private static func openSocket() throws(ControlServerError) -> Int32 {
    do throws(Errno) {
      return try OwnedDescriptor.socket(family: AF_UNIX, type: Int32(SOCK_STREAM.rawValue)).release()
    } catch {
      throw .system(SystemError("open a Unix socket", cause: error))
    }
  }

  private static func bind(_ path: String, groupID: UInt32?) throws(ControlServerError) -> Int32 {
    let descriptor = try openSocket()
    do throws(ControlServerError) {
      let result = ControlSocket.withAddress(of: path) { Glibc.bind(descriptor, $0, $1) == 0 ? 0 : errno }
      guard let result else { throw .pathTooLong(path: path) }
      guard result == 0 else { throw .system(SystemError("bind \(path)", code: result)) }
      if let groupID { try share(path, with: groupID) }
      guard chmod(path, 0o660) == 0 else { throw .last("set the mode of \(path)") }
      return descriptor
    } catch {
      close(descriptor)
      throw error
    }
  }
}

extension ControlServerError {
  /// Builds the error for the last system call from `errno`.
  fileprivate static func last(_ operation: String) -> ControlServerError { .system(.last(operation)) }
}
