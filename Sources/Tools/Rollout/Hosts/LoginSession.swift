// The ssh session in which this process runs, as /proc shows it.

import Base
import Glibc
import System

/// The operator's TCP connection to this host's sshd.
package struct LoginSession: Sendable {
  /// The address of this host at which the operator has logged in.
  package let address: IPAddress
  package let clientAddress: IPAddress
  /// The local and the remote end, as /proc/net/tcp writes them.
  private let ends: [String]

  /// Nil outside ssh, and if the variable has outlived its connection, as under tmux.
  package static var current: LoginSession? {
    variable.flatMap(LoginSession.init(variable:)).flatMap { $0.unacknowledged == nil ? nil : $0 }
  }

  /// - Parameter variable: `SSH_CONNECTION`: the client's address and port, and then the server's.
  init?(variable: String) {
    let words: [String] = variable.split(separator: " ").map { String($0.prefix { $0 != "%" }) }
    guard words.count == 4, let client = IPAddress(words[0])?.unmapped, let clientPort = UInt16(words[1]),
      let server = IPAddress(words[2])?.unmapped, let serverPort = UInt16(words[3])
    else { return nil }
    clientAddress = client
    (address, ends) = (server, [Self.end(server, serverPort), Self.end(client, clientPort)])
  }

  /// Whether the operator's machine acknowledges what has been printed. A closed connection counts as such: a command
  /// that survives the hangup was meant to run unattended.
  package func acknowledges(within limit: Duration) -> Bool {
    let began: Instant = BootClock.now
    var previous: Int = 0
    repeat {
      // sshd needs a moment to pass the output on.
      usleep(100_000)
      guard let count = unacknowledged, count > 0, count >= previous else { return true }
      previous = count
    } while BootClock.now - began < limit
    return false
  }

  private var unacknowledged: Int? {
    for path in ["/proc/net/tcp", "/proc/net/tcp6"] {
      // A busy server has too many lines to keep in memory.
      guard let table = fopen(path, "re") else { continue }
      defer { fclose(table) }
      var line = [CChar](repeating: 0, count: 512)
      while fgets(&line, Int32(line.count), table) != nil {
        guard strstr(line, ends[1]) != nil else { continue }
        let text = String(decoding: line.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        if let count = unacknowledged(in: text) { return count }
      }
    }
    return nil
  }

  /// The length of the send queue, if the line is that of this connection and it is established.
  func unacknowledged(in line: String) -> Int? {
    let fields: [Substring] = line.split(separator: " ")
    // An IPv6 socket shows an IPv4 address with a prefix.
    guard fields.count > 4, fields[1].hasSuffix(ends[0]), fields[2].hasSuffix(ends[1]), fields[3] == "01" else {
      return nil
    }
    return Int(fields[4].prefix { $0 != ":" }, radix: 16)
  }

  private static func end(_ address: IPAddress, _ port: UInt16) -> String {
    let hex = { (number: UInt32) -> Substring in ("0000000" + String(number, radix: 16, uppercase: true)).suffix(8) }
    let words: [Substring] = stride(from: address.width - 32, through: 0, by: -32).map {
      hex(UInt32(truncatingIfNeeded: address.number >> $0).bigEndian)
    }
    return "\(words.joined(separator: "")):\(hex(UInt32(port)).suffix(4))"
  }

  /// sudo and su remove the variable, so the nearest ancestor's counts.
  private static var variable: String? {
    if let own = getenv("SSH_CONNECTION") { return String(cString: own) }
    var process: String = "\(getppid())"
    for _ in 0..<32 {
      if let found = value(after: "SSH_CONNECTION=", in: "/proc/\(process)/environ", separator: 0) { return found }
      guard let parent = value(after: "PPid:\t", in: "/proc/\(process)/status", separator: UInt8(ascii: "\n")) else {
        break
      }
      process = parent
    }
    return nil
  }

  private static func value(after key: String, in path: String, separator: UInt8) -> String? {
    let bytes: [UInt8] = (try? FileContent(path: path, limit: 1 << 20))?.bytes ?? []
    let entry: ArraySlice<UInt8>? = bytes.split(separator: separator).first { $0.starts(with: key.utf8) }
    return entry.map { String(decoding: $0.dropFirst(key.utf8.count), as: UTF8.self) }
  }
}
