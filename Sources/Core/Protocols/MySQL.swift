// The client/server protocol of MySQL and MariaDB, version 10 with the capabilities of 4.1: packets, the login, and
// results as text.

import Base

/// A packet of either side.
package struct MySQLPacket: Hashable {
  /// Counts the packets of a login or a command, in both directions.
  package let sequence: UInt8
  package let payload: [UInt8]

  package static let quit = MySQLPacket(sequence: 0, payload: [1])

  package init(sequence: UInt8, payload: [UInt8]) {
    self.sequence = sequence
    self.payload = payload
  }

  package static func query(_ text: String) -> MySQLPacket { MySQLPacket(sequence: 0, payload: [3] + text.utf8) }

  package var bytes: [UInt8] { littleEndian(payload.count, width: 3) + [sequence] + payload }

  /// The packet that follows this one.
  package func followed(by payload: [UInt8]) -> MySQLPacket { MySQLPacket(sequence: sequence &+ 1, payload: payload) }

  /// What an error packet says; nil for any other.
  package var error: (code: Int, message: String)? {
    guard payload.count >= 3, payload[0] == 0xff else { return nil }
    // An error in place of the greeting has no SQLSTATE.
    let text: ArraySlice<UInt8> = payload.dropFirst(payload.dropFirst(3).first == UInt8(ascii: "#") ? 9 : 3)
    return (Int(payload[1]) | Int(payload[2]) << 8, String(decoding: text, as: UTF8.self))
  }
}

/// Cuts a stream into packets.
package struct MySQLReader {
  package enum Progress {
    case packet(MySQLPacket)
    case malformed([UInt8])
  }

  /// In bytes.
  private static let longestPayload: Int = 16 * 1024

  private var bytes: [UInt8] = []

  package init() {}

  /// Whether all that came has been read.
  package var isEmpty: Bool { bytes.isEmpty }

  package mutating func add(_ more: some Collection<UInt8>) { bytes += more }

  /// The next packet; nil until it is complete.
  package mutating func next() -> Progress? {
    guard bytes.count >= 4 else { return nil }
    let length = Int(bytes[0]) | Int(bytes[1]) << 8 | Int(bytes[2]) << 16
    guard (1...Self.longestPayload).contains(length) else { return .malformed(bytes) }
    guard bytes.count >= 4 + length else { return nil }
    defer { bytes.removeFirst(4 + length) }
    return .packet(MySQLPacket(sequence: bytes[3], payload: Array(bytes[4..<4 + length])))
  }
}

/// How the server wants the password proven.
package struct MySQLChallenge: Hashable {
  package static let native: String = "mysql_native_password"
  package static let cachingSHA2: String = "caching_sha2_password"
  fileprivate static let nonceLength: Int = 20

  package let method: String
  fileprivate let nonce: [UInt8]

  fileprivate init(method: String, nonce: [UInt8]) {
    self.method = method
    self.nonce = nonce
  }

  /// Reads an AuthSwitchRequest; nil when the payload is none.
  package init?(switching payload: [UInt8]) {
    guard payload.first == 0xfe else { return nil }
    let name: ArraySlice<UInt8> = payload.dropFirst().prefix { $0 != 0 }
    method = String(decoding: name, as: UTF8.self)
    nonce = Array(payload.dropFirst(name.count + 2).prefix(Self.nonceLength))
  }

  /// The proof, which is empty without a password; nil when the method is another one, or its nonce too short.
  package func proof(of password: [UInt8]?, _ cryptography: any LoginCryptography) -> [UInt8]? {
    guard nonce.count == Self.nonceLength, [Self.native, Self.cachingSHA2].contains(method) else { return nil }
    guard let password else { return [] }
    if method == Self.native {
      let hash: [UInt8] = cryptography.sha1(password)
      return hash.masked(with: cryptography.sha1(nonce + cryptography.sha1(hash)))
    }
    let hash: [UInt8] = cryptography.sha256(password)
    return hash.masked(with: cryptography.sha256(cryptography.sha256(hash) + nonce))
  }

  /// The password itself under the server's public key; nil when that is not possible.
  package func sealed(_ password: [UInt8], forPEM key: [UInt8], _ cryptography: any LoginCryptography) -> [UInt8]? {
    cryptography.encrypted((password + [0]).masked(with: nonce), forPEM: key)
  }
}

/// The server's first packet.
package struct MySQLGreeting {
  private static let longPassword: Int = 0x1
  private static let protocol41: Int = 0x200
  private static let tls: Int = 0x800
  private static let secureConnection: Int = 0x8000
  private static let pluginAuthentication: Int = 0x8_0000
  private static let utf8mb4: UInt8 = 45

  package let offersTLS: Bool
  /// With a method that is known here: where the account has another one, the server switches to it.
  package let challenge: MySQLChallenge

  /// Nil when the payload is no greeting.
  package init?(_ payload: [UInt8]) {
    guard payload.first == 10, let versionEnd = payload.firstIndex(of: 0) else { return nil }
    // Connection id (4), nonce (8), filler, capabilities (2), 16 more bytes, the rest of the nonce (12), a zero, the
    // method.
    let rest: [UInt8] = Array(payload[(versionEnd + 1)...])
    guard rest.count >= 43 else { return nil }
    let capabilities = Int(rest[13]) | Int(rest[14]) << 8
    guard capabilities & Self.protocol41 != 0 else { return nil }
    offersTLS = capabilities & Self.tls != 0
    let isSHA2: Bool = rest.dropFirst(44).starts(with: MySQLChallenge.cachingSHA2.utf8)
    challenge = MySQLChallenge(
      method: isSHA2 ? MySQLChallenge.cachingSHA2 : MySQLChallenge.native,
      nonce: Array(rest[4..<12] + rest[31..<43])
    )
  }

  /// SSLRequest, after which the handshake of TLS begins.
  package static var tlsRequest: [UInt8] { header(usesTLS: true) }

  /// HandshakeResponse41.
  package func response(user: String, proof: [UInt8], usesTLS: Bool) -> [UInt8] {
    var payload: [UInt8] = Self.header(usesTLS: usesTLS) + user.utf8
    payload += [0, UInt8(clamping: proof.count)] + proof
    return payload + challenge.method.utf8 + [0]
  }

  private static func header(usesTLS: Bool) -> [UInt8] {
    let capabilities: Int = longPassword | protocol41 | secureConnection | pluginAuthentication | (usesTLS ? tls : 0)
    let longestPacket: [UInt8] = littleEndian(1 << 24, width: 4)
    return littleEndian(capabilities, width: 4) + longestPacket + [utf8mb4] + [UInt8](repeating: 0, count: 23)
  }
}

/// Puts the result of a query together: a count, the columns, an end, the rows, an end.
package struct MySQLResult {
  package enum Progress {
    case incomplete
    case complete(rows: [[String]])
    case malformed
  }

  private static let mostRows: Int = 16
  /// A length above it marks NULL, or a longer value than any that a probe asks for.
  private static let longestValue: UInt8 = 250

  /// Nil before the end of the columns.
  private var rows: [[String]]?
  private var hasBegun: Bool = false

  package init() {}

  /// Takes a packet that is no error.
  package mutating func take(_ payload: [UInt8]) -> Progress {
    guard hasBegun else {
      hasBegun = true
      return payload.count == 1 && payload != [0] ? .incomplete : .malformed
    }
    let isEnd: Bool = payload.first == 0xfe && payload.count < 9
    switch (rows, isEnd) {
    case (nil, false): break
    case (nil, true): rows = []
    case (let rows?, true): return .complete(rows: rows)
    case (let before?, false):
      guard before.count < Self.mostRows, let row = Self.row(payload[...]) else { return .malformed }
      rows = before + [row]
    }
    return .incomplete
  }

  private static func row(_ payload: ArraySlice<UInt8>) -> [String]? {
    var rest: ArraySlice<UInt8> = payload
    var values: [String] = []
    while let length = rest.popFirst() {
      guard length <= longestValue, let value = rest.take(Int(length)) else { return nil }
      values.append(String(decoding: value, as: UTF8.self))
    }
    return values
  }
}

private func littleEndian(_ number: Int, width: Int) -> [UInt8] {
  (0..<width).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
}
