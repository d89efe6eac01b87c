// Walks every directory and link of a path, to find which users could replace the file and which can reach it.

import CLinux
import Glibc

/// The directories and symlinks that lead to a file, followed by the file itself.
package struct PathWalk: Hashable, Sendable {
  /// A directory, link or file on the way.
  package struct Entry: Hashable, Sendable {
    package let path: String
    package let owner: uid_t
    package let group: gid_t
    /// Kind and permission bits, as in `st_mode`.
    package let mode: mode_t

    package init(path: String, owner: uid_t, group: gid_t, mode: mode_t) {
      (self.path, self.owner, self.group, self.mode) = (path, owner, group, mode)
    }

    package var isDirectory: Bool { mode & S_IFMT == S_IFDIR }
    package var isRegularFile: Bool { mode & S_IFMT == S_IFREG }
    /// Whether anybody at all may run it.
    package var isExecutable: Bool { isRegularFile && mode & (S_IXUSR | S_IXGRP | S_IXOTH) != 0 }
    fileprivate var isLink: Bool { mode & S_IFMT == S_IFLNK }
  }

  package let places: [Entry]

  package init(_ places: [Entry]) { self.places = places }

  /// Resolves a path as path_resolution(7) describes.
  ///
  /// - Throws: The component at which resolution fails, and the cause.
  package init(to path: String) throws(SystemError) {
    var places = [try Self.look(at: "/")]
    var rest = Self.names(in: path.utf8.first == Self.slash ? path : Self.workingDirectory + "/" + path)
    var directory = ""
    var links = 0
    while let name = rest.popLast() {
      if name == ".." {
        directory = String(
          decoding: directory.utf8[..<(directory.utf8.lastIndex(of: Self.slash) ?? directory.startIndex)],
          as: UTF8.self
        )
        continue
      }
      let place = try Self.look(at: "\(directory)/\(name)")
      places.append(place)
      guard place.isLink else {
        directory = place.path
        continue
      }
      links += 1
      guard links <= Self.mostLinks else { throw SystemError("follow \(path)", code: ELOOP) }
      let target = try Self.target(of: place.path)
      if target.utf8.first == Self.slash { directory = "" }
      rest += Self.names(in: target)
    }
    self.places = places
  }

  /// The kernel's limit on symlinks in one path.
  private static let mostLinks = 40
  /// Paths are split as bytes. As a Character, a slash merges with a combining mark behind it.
  private static let slash = UInt8(ascii: "/")

  private static var workingDirectory: String {
    guard let buffer = getcwd(nil, 0) else { return "" }
    defer { free(buffer) }
    return String(cString: buffer)
  }

  /// The components of a path, in reverse order.
  private static func names(in path: String) -> [String] {
    path.utf8.split(separator: slash).reversed().map { String(decoding: $0, as: UTF8.self) }.filter { $0 != "." }
  }

  private static func look(at path: String) throws(SystemError) -> Entry {
    var status = stat()
    guard lstat(path, &status) == 0 else { throw .last("stat \(path)") }
    return Entry(path: path, owner: status.st_uid, group: status.st_gid, mode: status.st_mode)
  }

  private static func target(of link: String) throws(SystemError) -> String {
    var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
    let count = readlink(link, &buffer, buffer.count)
    guard count >= 0 else { throw .last("follow \(link)") }
    return String(decoding: buffer[..<count], as: UTF8.self)
  }
}

// MARK: Write access

extension PathWalk {
  /// A path component that an untrusted user could replace.
  package struct Weakness: Hashable, Sendable {
    package enum Cause: Hashable, Sendable {
      /// It belongs to a user who is not trusted.
      case owner(uid_t)
      /// Its group may write it.
      case group(gid_t)
      /// Everybody may write it.
      case everybody
    }

    package let place: Entry
    package let cause: Cause

    /// Whether only a group has write access, which may be deliberate.
    package var isOfGroup: Bool {
      if case .group = cause { true } else { false }
    }
  }

  /// The components that untrusted users could replace, once for a foreign owner and once for an open mode. In a sticky
  /// directory, such as /tmp, users cannot replace each other's entries.
  package func weaknesses(trusting users: Set<uid_t>) -> [Weakness] {
    places.flatMap { (place: Entry) -> [Weakness] in
      let owner: Weakness.Cause? = users.contains(place.owner) ? nil : .owner(place.owner)
      return [owner, Self.writers(of: place)].compactMap { $0 }.map { Weakness(place: place, cause: $0) }
    }
  }

  private static func writers(of place: Entry) -> Weakness.Cause? {
    if place.isLink || place.isDirectory && place.mode & S_ISVTX != 0 { return nil }
    if place.mode & S_IWOTH != 0 { return .everybody }
    return place.mode & S_IWGRP != 0 ? .group(place.group) : nil
  }
}

extension PathWalk.Weakness: CustomStringConvertible {
  /// For example, `everybody may write to /srv (mode 0777)`.
  package var description: String {
    let mode = String(place.mode & 0o7777, radix: 8)
    return switch cause {
    case .owner(let user): "\(place.path) belongs to user \(user)"
    case .group(let group): "group \(group) may write to \(place.path) (mode 0\(mode))"
    case .everybody: "everybody may write to \(place.path) (mode 0\(mode))"
    }
  }
}

// MARK: Read and execute access

extension PathWalk.Entry {
  /// Whether the mode grants a user S_IROTH or S_IXOTH. Root is denied only the execution of a file without any execute
  /// bit.
  package func grants(_ right: mode_t, to user: uid_t, in groups: [gid_t]) -> Bool {
    if user == 0 { return right != S_IXOTH || !isRegularFile || isExecutable }
    let shift: mode_t = user == owner ? 6 : groups.contains(group) ? 3 : 0
    return mode & (right << shift) != 0
  }
}
