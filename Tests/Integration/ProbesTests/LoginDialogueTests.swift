// What no real server on loopback does to a login: ask for too much, prove too little, or sit across a network.

import Base
import Health
import Protocols
import Testing

@testable import Probes

@Suite struct LoginDialogueTests {
  private let cryptography = BoringCryptography()
  private let remote: Target = .endpoint(Endpoint(address: IPAddress(v4: 0xc000_0201), port: 1))

  private var credentials: Credentials {
    Credentials(password: Array("pencil".utf8), random: [0, 0, 0], cryptography: cryptography)
  }

  private func demand(_ method: UInt8, _ text: String = "") -> [UInt8] {
    [UInt8(ascii: "R"), 0, 0, 0, UInt8(8 + text.utf8.count), 0, 0, 0, method] + text.utf8
  }

  private func scram(_ serverFirst: String = "r=AAAAx,s=c2FsdA==,i=4096") -> [UInt8] {
    demand(10, "SCRAM-SHA-256\0\0") + demand(11, serverFirst)
  }

  private func postgres(hearing bytes: [UInt8], tls: TLSSettings? = nil) -> String {
    var session = PostgresSession(PostgresProbe(target: remote, tls: tls, role: .primary), credentials)
    return words(for: session.hear(bytes))
  }

  private func words(for progress: DialogueProgress) -> String {
    switch progress {
    case .complete(let fault?, _): "\(fault)"
    case .reply(let bytes): "reply " + String(decoding: bytes, as: UTF8.self)
    default: "\(progress)"
    }
  }

  @Test(arguments: [3, 5] as [UInt8])
  func weakMethodsNeedAVerifiedServer(_ method: UInt8) {
    let bytes: [UInt8] = demand(method, "salt")
    #expect(postgres(hearing: bytes).contains("use scram-sha-256 there"))
    #expect(
      postgres(hearing: bytes, tls: TLSSettings(serverName: nil, verifies: false)).contains("use scram-sha-256 there")
    )
    #expect(postgres(hearing: bytes, tls: TLSSettings(serverName: nil)).hasPrefix("reply"))
  }

  @Test func aServerMustProveItself() {
    #expect(postgres(hearing: scram() + demand(0)).contains("did not prove"))
    #expect(postgres(hearing: scram() + demand(12, "v=AAAA")).contains("did not prove"))
    #expect(postgres(hearing: demand(10, "SCRAM-SHA-256\0\0") + demand(12)).contains("did not prove"))
    #expect(postgres(hearing: scram("r=BBBBx,s=c2FsdA==,i=4096")) == "malformed answer: not SCRAM")
  }

  @Test func theSaltedPasswordIsBoundedAndComputedOnce() {
    #expect(postgres(hearing: scram("r=AAAAx,s=c2FsdA==,i=100001")).contains("100001 SCRAM iterations"))
    #expect(cryptography.derivations == 0)
    for _ in 0..<3 { #expect(postgres(hearing: scram()).contains(",p=")) }
    #expect(cryptography.derivations == 1)
    _ = postgres(hearing: scram("r=AAAAx,s=b3RoZXI=,i=4096"))
    #expect(cryptography.derivations == 2)
  }

  @Test func nothingInTheClearFollowsTheConsentToTLS() {
    var dialogue = PostgresOverTLS<PostgresDialogue>(PostgresDialogue(PostgresProbe(target: remote)))
    #expect(words(for: dialogue.hear(Array("N".utf8))) == "TLS failed: the server does not speak TLS")
    #expect(words(for: dialogue.hear(Array("S".utf8) + demand(0))) == "malformed answer: not PostgreSQL")
  }

  @Test func mysqlGetsNoPasswordAcrossANetworkWithoutTLS() {
    let nonce: String = "abcdefgh\0\0\u{2}" + String(repeating: "\0", count: 16) + "ijklmnopqrst\0"
    let greeting: [UInt8] = Array("\n8.4.0\0\0\0\0\0\(nonce)caching_sha2_password\0".utf8)
    var session = MySQLSession(MySQLProbe(target: remote), credentials)
    #expect(
      words(for: session.hear(MySQLPacket(sequence: 0, payload: greeting).bytes)).hasSuffix("caching_sha2_password\0")
    )
    let zeros = MySQLPacket(sequence: 3, payload: [UInt8](repeating: 0, count: 64))
    #expect(session.hear(MySQLPacket(sequence: 2, payload: [1, 4]).bytes) == .reply(zeros.bytes))
    #expect(
      words(for: session.hear(MySQLPacket(sequence: 4, payload: [0xff, 0x15, 4]).bytes)).hasSuffix("add `tls: true`")
    )
  }
}
