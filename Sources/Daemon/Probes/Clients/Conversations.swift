// The dialogue and the keep-alive policy of each kind of stream probe.

import Base
import Glibc
import Health
import Protocols
import System

extension Conversation {
  /// The connection is held open only if configured, since the service may allow few connections.
  init(_ probe: TCPProbe) {
    self.init(target: probe.target, keepAlive: probe.isHeld ? .watched : .none) {
      () throws(DialogueUnavailable) in probe.exchange.map { ExchangeDialogue($0) }
    }
  }

  init(_ probe: RedisProbe) {
    self.init(target: probe.target, keepAlive: .askedAgain, tls: probe.tls, beginsWithTLS: probe.tls != nil) {
      () throws(DialogueUnavailable) in
      let password: [UInt8]? = if let path = probe.passwordFile { try Self.password(in: path) } else { nil }
      return RedisDialogue(user: probe.user, password: password, role: probe.role)
    }
    identifiesListener = probe.role == .master
  }

  /// A probe that does not log in needs a new connection for each attempt, because the server times out authentication.
  init(_ probe: PostgresProbe) {
    let cryptography = BoringCryptography()
    func secured(_ dialogue: some Dialogue) -> any Dialogue {
      if probe.tls == nil { dialogue } else { PostgresOverTLS(dialogue) }
    }
    self.init(target: probe.target, keepAlive: probe.logsIn && probe.isHeld ? .askedAgain : .none, tls: probe.tls) {
      () throws(DialogueUnavailable) in
      guard probe.logsIn else { return secured(PostgresDialogue(probe)) }
      return secured(PostgresSession(probe, try Self.credentials(probe.passwordFile, cryptography)))
    }
    identifiesListener = probe.role == .primary
  }

  init(_ probe: MySQLProbe) {
    self.init(target: probe.target, keepAlive: probe.isHeld ? .askedAgain : .none, tls: probe.tls) {
      () throws(DialogueUnavailable) in
      MySQLSession(probe, try Self.credentials(probe.passwordFile, BoringCryptography()))
    }
    identifiesListener = probe.role == .primary
  }

  /// Opens a new TCP connection for each DNS response that is too large for UDP.
  init(_ probe: DNSProbe) {
    self.init(target: .endpoint(probe.endpoint), keepAlive: .none) { () throws(DialogueUnavailable) in
      DNSDialogue(probe, id: .random(in: 0...UInt16.max))
    }
  }

  private static func credentials(_ file: String?, _ cryptography: any LoginCryptography) throws(DialogueUnavailable)
    -> Credentials
  {
    let password: [UInt8]? = if let file { try Self.password(in: file) } else { nil }
    return Credentials(
      password: password,
      random: (0..<18).map { _ in .random(in: 0...UInt8.max) },
      cryptography: cryptography
    )
  }

  /// Reads the password from the first line of a file, up to 1024 bytes.
  private static func password(in path: String) throws(DialogueUnavailable) -> [UInt8] {
    // O_NONBLOCK keeps a FIFO without a writer from blocking the thread that runs all probes.
    let descriptor: Int32
    do throws(Errno) {
      descriptor = try openFile(path, O_RDONLY | O_NONBLOCK)
    } catch {
      throw DialogueUnavailable(outcome: .denied("open \(path)", error) { .unreachable($0) })
    }
    defer { close(descriptor) }
    var buffer = [UInt8](repeating: 0, count: 1024)
    let count = read(descriptor, &buffer, buffer.count)
    guard count >= 0 else {
      throw DialogueUnavailable(outcome: .denied("read \(path)", .current) { .unreachable($0) })
    }
    let line = DecodedText(Array(buffer.prefix(count))).utf8.prefix { $0 != UInt8(ascii: "\n") }
    guard !line.isEmpty else { throw DialogueUnavailable(outcome: .unreachable("no password in \(path)")) }
    return Array(line)
  }
}
