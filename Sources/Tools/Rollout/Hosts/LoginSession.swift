// The ssh session in which this process runs, as /proc shows it.

import Base
import Glibc
import System

/// The operator's TCP connection to this host's sshd.
package struct LoginSession: Sendable {
  private let server: Endpoint
  private let client: Endpoint

  /// The address of this host at which the operator has logged in.
  package var address: IPAddress { server.address }
  package var clientAddress: IPAddress { client.address }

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
    self.server = Endpoint(address: server, port: serverPort)
    self.client = Endpoint(address: client, port: clientPort)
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
    var count: Int?
    for family in [IPAddress.Family.v4, .v6] where count == nil {
      try? TCPTable.scan(family) { row in
        count = unacknowledged(in: row)
        return count == nil
      }
    }
    return count
  }

  /// The length of the send queue, if the row is that of this connection and it is established.
  func unacknowledged(in row: TCPTable.Row) -> Int? {
    row.isEstablished && row.local == server && row.remote == client ? row.sendQueue : nil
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
