// journald's native protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL): one datagram for each entry. Unlike a line on standard
// error it carries fields, so `journalctl` shows the sentence alone and `journalctl BATON_GROUP=web` selects by them.

import CLinux
import Glibc

/// A log message with its fields, as journald takes it.
struct JournaldEntry {
  static let socketPath = "/run/systemd/journal/socket"

  private var bytes: [UInt8] = []

  init(message: String, priority: Int, identifier: String, fields: [(key: String, value: String)]) {
    add("MESSAGE", message)
    add("PRIORITY", "\(priority)")
    add("SYSLOG_IDENTIFIER", identifier)
    add("SYSLOG_FACILITY", "3")  // daemon, as for a service's standard error
    for (key, value) in fields { add(Self.name(of: key), value) }
  }

  /// Returns whether journald accepted the entry. Blocks while journald is behind, as a write to standard error does.
  func send(to path: String) -> Bool {
    guard let socket = try? OwnedDescriptor.socket(family: AF_UNIX, type: Int32(SOCK_DGRAM.rawValue), isBlocking: true)
    else { return false }
    return SocketName(path: path)?.with { sendto(socket.number, bytes, bytes.count, Int32(MSG_NOSIGNAL), $0, $1) }
      == bytes.count
  }

  /// `tookMicroseconds` becomes `BATON_TOOK_MICROSECONDS`: journald allows only capitals, digits and underscores.
  private static func name(of key: String) -> String {
    "BATON_" + key.map { $0.isUppercase ? "_\($0)" : $0.isLetter || $0.isNumber ? $0.uppercased() : "_" }.joined()
  }

  /// Uses the length-prefixed form, so that a line break in a value cannot begin another field.
  private mutating func add(_ name: String, _ value: String) {
    bytes += "\(name)\n".utf8
    withUnsafeBytes(of: UInt64(value.utf8.count).littleEndian) { bytes += $0 }
    bytes += "\(value)\n".utf8
  }
}
