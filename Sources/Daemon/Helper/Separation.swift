// Drops root where no service manager does: the helper stays root, and everything else runs as another user.

import CLinux
import Glibc
import System

/// The first steps of a batond that was started as root.
package enum Separation {
  /// A unique name for a helper's socket. The socket is abstract, so it leaves no file behind.
  package static var socketName: String { "@baton-helper-\(getpid())" }

  /// Starts a helper that listens under this name.
  ///
  /// - Returns: The helper's lifeline. The helper runs as long as any process keeps this descriptor open.
  package static func startHelper(_ name: String, _ program: Program) throws(SystemError) -> Int32 {
    let operation = "start a helper"
    let socket = try OwnedDescriptor.socket(
      to: operation,
      family: AF_UNIX,
      type: Int32(SOCK_SEQPACKET.rawValue),
      isBlocking: true
    )
    guard let name = SocketName(path: name), name.with({ bind(socket.number, $0, $1) }) == 0,
      listen(socket.number, 64) == 0
    else {
      throw .last(operation)
    }
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      throw .last(operation)
    }
    defer { close(ends[1]) }
    do throws(SystemError) {
      _ = try program.start(as: .helper, socket.number, ends[1])
    } catch {
      close(ends[0])
      throw error
    }
    return ends[0]
  }

  /// The files that batond creates there and reopens. An earlier run as root may have left them.
  private static let ownedFiles = ["batond.pid", "control.lock", "state.json", "journal", "flights"]

  /// Switches user, keeping by default the capabilities for network changes, raw frames, locked memory and real-time work.
  ///
  /// - Parameter directories: The directories that the user will own. Missing ones are created.
  package static func become(
    _ name: String,
    owning directories: Set<String>,
    keeping capabilities: [Int32] = [CAP_NET_ADMIN, CAP_NET_RAW, CAP_IPC_LOCK, CAP_SYS_NICE]
  ) throws(SystemError) {
    guard let identity = try? Identity(of: name) else {
      throw SystemError("become user \(name)", cause: Errno(code: ENOENT, detail: "there is no such user"))
    }
    for directory in directories { try give(directory, to: identity.user) }
    let kept = capabilities.reduce(0) { $0 | UInt64(1) << UInt64($1) }
    let groups = identity.groups
    guard become_user(identity.user.id, identity.user.group, groups, groups.count, kept) == 0 else {
      throw .last("become user \(name)")
    }
  }

  /// Gives a directory and batond's files in it to a user. The path is resolved once, by the helper's rule for symlinks.
  static func give(_ directory: String, to user: User) throws(SystemError) {
    try Directories.make(directory, mode: 0o755)
    let operation = "give \(directory) to \(user.name)"
    let number: Int32
    do throws(Errno) {
      number = try ResolvedPath.resolve(directory).reopen(O_RDONLY | O_DIRECTORY)
    } catch {
      throw SystemError(operation, cause: error)
    }
    defer { close(number) }
    var status = stat()
    let isGiven: Bool = fstat(number, &status) == 0 && status.st_uid == user.id && status.st_gid == user.group
    guard isGiven || fchown(number, user.id, user.group) == 0 else { throw .last(operation) }
    for name in ownedFiles where faccessat(number, name, F_OK, 0) == 0 {
      do throws(SystemError) {
        try Directories.give(name, in: number, to: user.id, user.group)
      } catch {
        throw SystemError("give \(directory)/\(name) to \(user.name)", cause: error.cause)
      }
    }
  }
}
