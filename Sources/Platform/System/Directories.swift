// Directories: made where they are missing, and listed.

import Glibc

package enum Directories {
  /// Makes a directory, unless it is there.
  ///
  /// - Parameter mode: The permissions of a new directory.
  package static func make(_ path: String, mode: mode_t) throws(SystemError) {
    // On a frozen file system, mkdir(2) waits even if the directory exists.
    guard access(path, F_OK) == 0 || mkdir(path, mode) == 0 || errno == EEXIST else { throw .last("make \(path)") }
  }

  /// Gives a file or directory to a user. If that was another one's, what is in it goes along; links are not followed.
  ///
  /// - Parameter parent: The directory in which a relative path begins.
  package static func give(
    _ path: String,
    in parent: Int32 = AT_FDCWD,
    to user: uid_t,
    _ group: gid_t
  ) throws(SystemError) {
    // The user may swap a directory for a symlink at any time, so its entries are reached through a descriptor.
    let directory: Int32 = openat(parent, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
    defer { if directory >= 0 { close(directory) } }
    var status = stat()
    if directory >= 0, fstat(directory, &status) == 0, status.st_uid != user {
      for name in names(in: "/proc/self/fd/\(directory)", areAll: true) {
        try give(name, in: directory, to: user, group)
      }
    }
    // On a frozen file system, chown(2) waits even if it changes nothing.
    if fstatat(parent, path, &status, AT_SYMLINK_NOFOLLOW) == 0, status.st_uid == user, status.st_gid == group {
      return
    }
    guard fchownat(parent, path, user, group, AT_SYMLINK_NOFOLLOW) == 0 else {
      throw .last("give \(path) to user \(user)")
    }
  }

  /// What is in a directory, in any order; nothing when it cannot be read.
  ///
  /// - Parameter areAll: With what begins with a dot.
  package static func names(in path: String, areAll: Bool = false) -> [String] {
    opendir(path).map { names(closing: $0, areAll: areAll) } ?? []
  }

  /// The same for a directory that may be open only to this process's helper.
  package static func namesThroughHelper(in path: String) -> [String] {
    guard let descriptor: Int32 = try? openFile(path, O_RDONLY | O_DIRECTORY) else { return [] }
    guard let directory = fdopendir(descriptor) else {
      close(descriptor)
      return []
    }
    return names(closing: directory, areAll: false)
  }

  private static func names(closing directory: OpaquePointer, areAll: Bool) -> [String] {
    defer { closedir(directory) }
    var names: [String] = []
    while let entry = readdir(directory) {
      let name = withUnsafeBytes(of: &entry.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
      if areAll ? name != "." && name != ".." : !name.hasPrefix(".") { names.append(name) }
    }
    return names
  }
}
