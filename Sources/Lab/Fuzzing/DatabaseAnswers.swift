// What PostgreSQL and MySQL answer to a probe that logs in.
//
// The first byte chooses who is asked and how, the second the portions in which the answers arrive.

import Base
import Health
import Probes
import Protocols

enum DatabaseAnswers {
  private static let password: [UInt8] = Array("the password".utf8)

  /// Promises that the password crosses no network in the clear, that the portions make no difference to the verdict, and that what
  /// is shown of an answer fits into a line.
  static func feed(_ bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard bytes.count >= 2 else { return false }
    func has(_ bit: UInt8) -> Bool { bytes[0] & bit != 0 }
    let isRemote: Bool = has(2)
    let target: Target = .endpoint(Endpoint(address: IPAddress(v4: isRemote ? 0xc000_0201 : 0x7f00_0001), port: 1))
    let tls: TLSSettings? = has(4) ? TLSSettings(serverName: nil) : nil
    let role: DatabaseRole? = has(8) ? .primary : nil
    let credentials = Credentials(
      password: has(16) ? nil : password,
      random: [0, 0, 0],
      cryptography: Unhashed()
    )
    let postgres = PostgresSession(PostgresProbe(target: target, tls: tls, role: role), credentials)
    let dialogue: any Dialogue =
      if has(1) {
        MySQLSession(MySQLProbe(target: target, tls: tls, role: role, galera: has(32) ? .synced : nil), credentials)
      } else if tls == nil {
        postgres
      } else {
        PostgresOverTLS(postgres)
      }
    let answers: ArraySlice<UInt8> = bytes.dropFirst(2)
    let cut: ProbeOutcome? = try verdict(of: dialogue, on: answers.portions(of: Int(bytes[1]) + 1), isRemote: isRemote)
    // What comes together with the server's consent to TLS is refused.
    if tls == nil {
      let whole: ProbeOutcome? = try verdict(of: dialogue, on: [answers], isRemote: isRemote)
      try promise(whole == cut, "\(whole, default: "nothing") became \(cut, default: "nothing") in portions")
    }
    return cut?.isSuccess ?? false
  }

  /// Nil while the answer is incomplete.
  private static func verdict(of dialogue: any Dialogue, on portions: [ArraySlice<UInt8>], isRemote: Bool)
    throws(BrokenPromise) -> ProbeOutcome?
  {
    var dialogue: any Dialogue = dialogue
    var isOverheard: Bool = isRemote
    _ = dialogue.question()
    for portion in portions {
      switch dialogue.hear(portion) {
      case .incomplete: break
      case .reply(let bytes):
        let tells: Bool = bytes.indices.contains { bytes[$0...].starts(with: password) }
        try promise(
          !isOverheard || !tells || portions.joined().firstRange(of: password) != nil,
          "the password was sent in the clear"
        )
      case .startTLS:
        isOverheard = false
        _ = dialogue.question()
      case .complete(let fault, let said):
        for text in [said, fault.map { "\($0)" } ?? ""] { try promise(isOneLine: text) }
        return fault ?? .passed(.zero)
      }
    }
    return nil
  }
}

/// Every hash is three zeros, so that a fuzzer can forge the server's signature and reach what follows. What parses is real.
private struct Unhashed: LoginCryptography {
  private let real = BoringCryptography()
  private let zeros: [UInt8] = [0, 0, 0]

  func md5(_ message: [UInt8]) -> [UInt8] { zeros }
  func sha1(_ message: [UInt8]) -> [UInt8] { zeros }
  func sha256(_ message: [UInt8]) -> [UInt8] { zeros }
  func hmacSHA256(_ message: [UInt8], key: [UInt8]) -> [UInt8] { zeros }
  func saltedPassword(_ password: [UInt8], salt: [UInt8], iterations: Int) -> [UInt8] { zeros }
  func encrypted(_ message: [UInt8], forPEM key: [UInt8]) -> [UInt8]? { real.encrypted(message, forPEM: key) }
  func base64(_ bytes: [UInt8]) -> [UInt8] { real.base64(bytes) }
  func decoded(base64 text: [UInt8]) -> [UInt8]? { real.decoded(base64: text) }
}
