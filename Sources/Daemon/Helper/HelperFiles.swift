// The helper resolves each path once, so that the file which it checks is the one that it uses.

import CLinux
import ConfigFile
import Glibc
import System

/// The helper's access to the file system. A descriptor that is returned is the caller's to close.
enum HelperFiles {
  static func open(_ path: String) throws(Errno) -> Int32 { try ResolvedPath.resolve(path).openForReading() }

  static func look(_ path: String) throws(Errno) -> Int32 { try ResolvedPath.resolve(path).reopen(O_PATH) }

  static func connect(to path: String) throws(Errno) -> Int32 {
    let socket: OwnedDescriptor = try .socket(family: AF_UNIX, type: Int32(SOCK_STREAM.rawValue), protocolNumber: 0)
    let number: Int32 = socket.number
    _ = try ResolvedPath.resolve(path).withHandle { (handle: String) -> Int32 in
      SocketName(path: handle)?.with { Glibc.connect(number, $0, $1) } ?? -1
    }
    return socket.release()
  }

  /// Gives a socket of `user` to a group.
  static func share(_ path: String, of user: uid_t?, with group: gid_t) throws(Errno) {
    // The caller chooses the path, so all failures get one answer, which does not reveal whether a file exists.
    guard let file: ResolvedPath = try? .resolve(path, followsLast: false),
      file.status.st_mode & S_IFMT == S_IFSOCK, file.status.st_uid == user
    else { throw Errno(code: EPERM, detail: "\(path) is not a socket owned by the caller") }
    _ = try file.withHandle { chown($0, .max, group) }
  }

  /// Reads a configuration for the helper's own use.
  static func configuration(at path: String, hostName: String) throws(ConfigurationErrors) -> NodeConfiguration {
    let bytes: [UInt8]
    do throws(FileError) {
      bytes = try FileContent(limit: ConfigurationText.maximumSize) { () throws(Errno) in try open(path) }.bytes
    } catch {
      throw ConfigurationErrors([Diagnostic(file: path, position: .wholeFile, severity: .error, message: error.message)]
      )
    }
    return try NodeConfiguration.parse(bytes: bytes, fileName: path, hostName: hostName)
  }
}
