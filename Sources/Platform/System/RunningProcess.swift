// Looks up this host's processes: the owner of a socket, and whether a program is running.

import Glibc

/// A process that was there a moment ago.
package struct RunningProcess: Hashable, Sendable {
  package let id: pid_t
  /// The name of its program, as `ps -o comm` shows it.
  package let name: String

  /// All that can be seen from here.
  package static func all() -> [RunningProcess] {
    Directories.names(in: "/proc").compactMap { pid_t($0).flatMap(with(id:)) }
  }

  /// The process with this id; nil if there is none.
  package static func with(id: pid_t) -> RunningProcess? {
    (try? SystemFile.text(of: "/proc/\(id)/comm")).map {
      RunningProcess(id: id, name: String($0.prefix { $0 != "\n" }))
    }
  }

  /// The user who logged in to its session, which sudo does not change; nil for a service.
  package var login: String? {
    guard let user = (try? SystemFile.text(of: "/proc/\(id)/loginuid")).flatMap({ UInt32($0) }), user != .max else {
      return nil
    }
    return (try? UserDatabase(path: UserDatabase.systemPath))?.user("\(user):0")?.name ?? "\(user)"
  }

  /// Whether it sees the same network as the calling thread, and not that of a container.
  package var sharesNetwork: Bool {
    guard let own = Self.target(of: "/proc/thread-self/ns/net") else { return true }
    return Self.target(of: "/proc/\(id)/ns/net") == own
  }

  /// The numbers of the sockets that it has open (proc(5), /proc/pid/fd); none where this user may not see them.
  package var sockets: Set<UInt32> {
    let targets = Directories.names(in: "/proc/\(id)/fd").compactMap { Self.target(of: "/proc/\(id)/fd/\($0)") }
    return Set(targets.filter { $0.hasPrefix("socket:[") }.compactMap { UInt32($0.dropFirst(8).dropLast()) })
  }

  /// Whether a process has ended except for a thread in uninterruptible sleep, as on a disk that hangs.
  package static func isStuckExiting(_ id: pid_t) -> Bool {
    func state(of thread: String) -> Character? {
      let text: String? = try? SystemFile.text(of: "/proc/\(id)/task/\(thread)/stat")
      // The state follows the name, which is in parentheses and may contain any character.
      return text?.split(separator: ")").last?.dropFirst().first
    }
    return state(of: "\(id)") == "Z" && Directories.names(in: "/proc/\(id)/task").contains { state(of: $0) == "D" }
  }

  /// Whether a process has the right to add addresses: CAP_NET_ADMIN, number 12 in linux/capability.h.
  static func mayChangeNetwork(_ id: pid_t) -> Bool {
    let lines = (try? SystemFile.text(of: "/proc/\(id)/status"))?.split(separator: "\n") ?? []
    let line = lines.first { $0.hasPrefix("CapEff:") }
    return line.flatMap { $0.split(separator: "\t").last }.flatMap { UInt64($0, radix: 16) }.map { $0 >> 12 & 1 == 1 }
      ?? false
  }

  private static func target(of link: String) -> String? {
    var buffer = [UInt8](repeating: 0, count: 256)
    let count = readlink(link, &buffer, buffer.count)
    return count > 0 ? String(decoding: buffer[..<count], as: UTF8.self) : nil
  }
}

extension RunningProcess: CustomStringConvertible {
  /// `nginx (process 812)`
  package var description: String { "\(name) (process \(id))" }
}
