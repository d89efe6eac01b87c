// Directories: made where they are missing, and listed.

import Glibc

package enum Directories {
  /// Makes a directory, unless it is there.
  ///
  /// - Parameter mode: The permissions of a new directory.
  package static func make(_ path: String, mode: mode_t) throws(SystemError) {
    guard mkdir(path, mode) == 0 || errno == EEXIST else { throw .last("make \(path)") }
  }

  /// Gives a file or directory to a user. If that was another one's, what is in it goes along; links are not followed.
  package static func give(_ path: String, to user: uid_t, _ group: gid_t) throws(SystemError) {
    var status = stat()
    guard lstat(path, &status) == 0 else { throw .last("stat \(path)") }
    if status.st_mode & S_IFMT == S_IFDIR, status.st_uid != user {
      for name in names(in: path, areAll: true) { try give("\(path)/\(name)", to: user, group) }
    }
    guard lchown(path, user, group) == 0 else { throw .last("give \(path) to user \(user)") }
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
