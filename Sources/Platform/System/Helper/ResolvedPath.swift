// Resolves a path on behalf of less privileged processes. A symlink that another user could have placed is followed only
// if that user owns its target, so that nobody can point root at a file that is closed to them.
//
// Each step opens one name relative to the previous descriptor, so nothing can be swapped between the check and the use.

import CLinux
import Glibc

/// The file at the end of a path, held by an O_PATH descriptor.
package final class ResolvedPath {
  private let descriptor: OwnedDescriptor
  package let status: stat
  /// The path without symlinks, for messages.
  private let shown: String

  /// A path that leads to this very file for as long as this object lives.
  private var handle: String { "/proc/self/fd/\(descriptor.number)" }
  private var kind: mode_t { status.st_mode & S_IFMT }

  private init(owning number: Int32, shown: String) throws(Errno) {
    guard number >= 0 else { throw .current }
    var status = stat()
    fstat(number, &status)
    (self.status, self.shown) = (status, shown)
    descriptor = OwnedDescriptor(owning: number)
  }

  /// - Parameter followsLast: Whether a symlink in the last component is followed.
  /// - Throws: What open(2) would, or an error that `isRefusedSymlink`.
  package static func resolve(_ path: String, followsLast: Bool = true) throws(Errno) -> ResolvedPath {
    var walk = Walk()
    return try walk.resolve(Array(path.utf8), from: nil, followsLast: followsLast)
  }

  /// Opens the file for reading. Devices and FIFOs are refused, since merely opening one can have effects.
  ///
  /// - Returns: A descriptor for the caller to close.
  package func openForReading() throws(Errno) -> Int32 {
    guard kind == S_IFREG || kind == S_IFDIR else { throw Errno(code: EINVAL, detail: "not a regular file") }
    return try reopen(O_RDONLY | O_NONBLOCK)
  }

  /// - Returns: A descriptor for the caller to close.
  package func reopen(_ flags: Int32) throws(Errno) -> Int32 {
    try withHandle { open($0, flags | O_CLOEXEC) }
  }

  /// Makes a system call that takes a path on this very file.
  package func withHandle(_ call: (String) -> Int32) throws(Errno) -> Int32 {
    defer { withExtendedLifetime(self) {} }
    let result: Int32 = call(handle)
    guard result >= 0 else { throw .current }
    return result
  }

  private func entry(_ name: ArraySlice<UInt8>, flags: Int32) throws(Errno) -> ResolvedPath {
    let path: String = "\(shown)/\(String(decoding: name, as: UTF8.self))"
    let text: [CChar] = name.map { CChar(truncatingIfNeeded: $0) } + [0]
    // Only O_DIRECTORY triggers an automount.
    var number: Int32 = openat(descriptor.number, text, flags | O_PATH | O_CLOEXEC | O_DIRECTORY)
    if number < 0, errno == ENOTDIR { number = openat(descriptor.number, text, flags | O_PATH | O_CLOEXEC) }
    return try ResolvedPath(owning: number, shown: path)
  }

  private func linkText() throws(Errno) -> [UInt8] {
    var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
    let count: Int = readlinkat(descriptor.number, "", &buffer, Int(PATH_MAX))
    guard count >= 0 else { throw .current }
    return buffer[..<count].map { UInt8(truncatingIfNeeded: $0) }
  }

  /// Kubernetes' volumes have mode 0777, and are mounted read-only.
  private var isWritableByEverybody: Bool {
    guard status.st_mode & S_IWOTH != 0, status.st_mode & S_ISVTX == 0 else { return false }
    var system = statvfs()
    return fstatvfs(descriptor.number, &system) != 0 || system.f_flag & UInt(ST_RDONLY) == 0
  }

  /// The symlinks in /proc are the kernel's, and the text of /proc/PID/root does not say where it leads.
  private var isInProc: Bool {
    var proc = stat()
    return lstat("/proc/self", &proc) == 0 && proc.st_dev == status.st_dev
  }
}

extension ResolvedPath {
  private struct Walk {
    private var links: Int = 0
    /// The directories in which a name has been looked up.
    private var searched: [stat] = []

    /// As many as the kernel follows.
    private static let mostLinks: Int = 40
    /// Stands for all users, and owns no file.
    private static let anybody: uid_t = .max

    /// - Parameter start: Where a relative path begins; nil for the working directory.
    mutating func resolve(_ path: [UInt8], from start: ResolvedPath?, followsLast: Bool) throws(Errno) -> ResolvedPath {
      guard !path.isEmpty else { throw Errno(code: ENOENT) }
      let slash = UInt8(ascii: "/")
      var current: ResolvedPath
      if path.first == slash {
        current = try ResolvedPath(owning: open("/", O_PATH | O_CLOEXEC), shown: "")
      } else if let start {
        current = start
      } else {
        current = try ResolvedPath(owning: open(".", O_PATH | O_CLOEXEC), shown: ".")
      }
      // A trailing slash demands a directory.
      var names: [ArraySlice<UInt8>] = path.split(separator: slash)
      if path.last == slash { names.append([UInt8(ascii: ".")]) }
      for (index, name) in names.enumerated() {
        searched.append(current.status)
        let next: ResolvedPath = try current.entry(name, flags: O_NOFOLLOW)
        let isFollowed: Bool = next.kind == S_IFLNK && (followsLast || index < names.count - 1)
        current = isFollowed ? try follow(next, named: name, in: current) : next
      }
      return current
    }

    private mutating func follow(_ link: ResolvedPath, named name: ArraySlice<UInt8>, in directory: ResolvedPath)
      throws(Errno) -> ResolvedPath
    {
      links += 1
      guard links <= Self.mostLinks else { throw Errno(code: ELOOP) }
      let first: Int = searched.count
      let placer: uid_t? = Self.placer(of: link, in: directory)
      do throws(Errno) {
        let target: ResolvedPath =
          try link.isInProc
          ? directory.entry(name, flags: 0) : resolve(link.linkText(), from: directory, followsLast: true)
        if placer == nil || target.status.st_uid == placer { return target }
      } catch {
        // The user's own file may be missing, but the error must not reveal what a directory that is closed to them contains.
        let isVisible: Bool = searched[first...].allSatisfy { $0.st_uid == placer || $0.st_mode & S_IXOTH != 0 }
        if placer == nil || isVisible { throw error }
      }
      let user: uid_t = placer ?? Self.anybody
      let cause: String =
        user == Self.anybody
        ? "everybody may write to its directory" : "user \(user) could have placed it and does not own its target"
      throw Errno(
        code: EACCES,
        detail:
          "the helper does not follow the symlink \(link.shown), because \(cause); configure the target's own path"
      )
    }

    /// The untrusted user who could have put a symlink there: by creating it, or by renaming one of root's.
    private static func placer(of link: ResolvedPath, in directory: ResolvedPath) -> uid_t? {
      let trusted: Set<uid_t> = HelperLink.trustedUsers
      return [link.status.st_uid, directory.status.st_uid].first { !trusted.contains($0) }
        ?? (directory.isWritableByEverybody ? anybody : nil)
    }
  }
}

extension Errno {
  /// Whether `ResolvedPath` refused a symlink. The file system's own EACCES has no detail.
  package var isRefusedSymlink: Bool { code == EACCES && detail != nil }
}
