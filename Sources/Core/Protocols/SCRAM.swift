// The client's side of SCRAM-SHA-256 (RFC 5802 and 7677), without channel binding. The password is taken as it is,
// without SASLprep.

/// One exchange.
package struct SCRAM {
  package enum Failure: Error, Hashable {
    case malformed
    case tooManyIterations(Int)
  }

  package static let mechanism: String = "SCRAM-SHA-256"
  /// The server chooses the count, and all probes wait while it is computed. PostgreSQL's default is 4096.
  package static let mostIterations: Int = 100_000

  private let password: [UInt8]
  private let nonce: [UInt8]
  private let cryptography: any LoginCryptography
  /// What only a server that knows the password can say; nil before the proof.
  private var serverFinal: [UInt8]?

  /// - Parameter random: Unpredictable bytes, new for each exchange.
  package init(password: [UInt8], random: [UInt8], cryptography: any LoginCryptography) {
    self.password = password
    self.cryptography = cryptography
    nonce = cryptography.base64(random)
  }

  package var clientFirst: [UInt8] { Array("n,,".utf8) + clientFirstBare }

  /// PostgreSQL takes the user from the startup message.
  private var clientFirstBare: [UInt8] { Array("n=,r=".utf8) + nonce }

  /// The proof that the server's first message asks for.
  package mutating func clientFinal(for serverFirst: [UInt8]) throws(Failure) -> [UInt8] {
    let fields: [ArraySlice<UInt8>] = serverFirst.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
    func value(_ index: Int, _ name: String) -> [UInt8]? {
      index < fields.count && fields[index].starts(with: name.utf8) ? Array(fields[index].dropFirst(2)) : nil
    }
    guard serverFinal == nil, let both = value(0, "r="), both.starts(with: nonce), both.count > nonce.count,
      let salt = value(1, "s=").flatMap(cryptography.decoded),
      let iterations = value(2, "i=").flatMap({ Int(String(decoding: $0, as: UTF8.self)) }), iterations > 0
    else { throw .malformed }
    guard iterations <= Self.mostIterations else { throw .tooManyIterations(iterations) }

    let salted: [UInt8] = cryptography.saltedPassword(password, salt: salt, iterations: iterations)
    let withoutProof: [UInt8] = Array("c=biws,r=".utf8) + both
    let transcript: [UInt8] = Array([clientFirstBare, serverFirst, withoutProof].joined(separator: ",".utf8))
    let clientKey: [UInt8] = cryptography.hmacSHA256(Array("Client Key".utf8), key: salted)
    let serverKey: [UInt8] = cryptography.hmacSHA256(Array("Server Key".utf8), key: salted)
    let signature: [UInt8] = cryptography.hmacSHA256(transcript, key: cryptography.sha256(clientKey))
    serverFinal = Array("v=".utf8) + cryptography.base64(cryptography.hmacSHA256(transcript, key: serverKey))
    return withoutProof + Array(",p=".utf8) + cryptography.base64(clientKey.masked(with: signature))
  }

  /// Whether the server's last message proves that it knows the password. A signature is good for one try, so the time
  /// that the comparison takes gives nothing away.
  package func accepts(_ message: [UInt8]) -> Bool {
    Array(message.prefix { $0 != UInt8(ascii: ",") }) == serverFinal
  }
}
