// Records when the agent was last alive, in a file that is rewritten every few seconds. The journal alone cannot tell a
// quiet night from a power cut.

import Base
import Control
import FoundationEssentials
import Glibc
import System

/// The last sign of life of an agent, on disk.
package struct AliveMark: Codable {
  var time: Timestamp
  /// The host's boot ID (random(4), boot_id).
  var boot: String
  /// Whether the agent shut down cleanly.
  var hasLeft: Bool

  static let name = "alive.json"

  /// The last agent's mark; nil if it is missing or unreadable.
  static func load(directory: String) -> AliveMark? {
    guard let content = try? FileContent(ownPath: "\(directory)/\(name)", limit: 4_096) else { return nil }
    return try? JSONDecoder().decode(AliveMark.self, from: Data(content.bytes))
  }

  /// Overwrites the last mark in place. That is atomic, since it has a fixed length within one sector.
  func save(directory: String) throws(SystemError) {
    try Directories.make(directory, mode: 0o700)
    let path = "\(directory)/\(Self.name)"
    guard var text = (try? JSONEncoder().encode(self)).map({ Array($0) }) else { return }
    text += Array(repeating: UInt8(ascii: " "), count: max(0, Self.length - text.count - 1)) + [UInt8(ascii: "\n")]
    let descriptor = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard descriptor >= 0 else { throw .last("open \(path)") }
    defer { close(descriptor) }
    do throws(Errno) { try WholeFile.write(text, to: descriptor) } catch {
      throw SystemError("write \(path)", cause: error)
    }
    guard fdatasync(descriptor) == 0 else { throw .last("sync \(path)") }
  }

  private static let length = 160

  /// The host's current boot ID.
  static var presentBoot: String {
    let content = try? FileContent(ownPath: "/proc/sys/kernel/random/boot_id", limit: 4_096)
    return String(decoding: content?.bytes.prefix { $0 != UInt8(ascii: "\n") } ?? [], as: UTF8.self)
  }
}

/// How the agent before this one ended.
package struct FormerRun: Hashable, Sendable, CustomStringConvertible {
  /// Nothing is known of the time between this and the start.
  let aliveUntil: Timestamp
  let end: StartPayload.End

  init(aliveUntil: Timestamp, end: StartPayload.End) {
    self.aliveUntil = aliveUntil
    self.end = end
  }

  init(_ mark: AliveMark, boot: String) {
    self.init(aliveUntil: mark.time, end: mark.hasLeft ? .inOrder : mark.boot == boot ? .alone : .withHost)
  }

  package var description: String {
    switch end {
    case .inOrder: "the previous run stopped cleanly at \(aliveUntil)"
    case .alone: "the previous run crashed; last known alive at \(aliveUntil)"
    case .withHost: "the host went down without a clean shutdown; last known alive at \(aliveUntil)"
    }
  }
}
