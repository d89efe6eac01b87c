import Base
import Protocols

/// What one login to a database is made with.
package struct Credentials {
  /// Nil when the probe has no password file.
  let password: [UInt8]?
  /// Unpredictable bytes, new for each login.
  let random: [UInt8]
  let cryptography: any LoginCryptography

  package init(password: [UInt8]?, random: [UInt8], cryptography: any LoginCryptography) {
    self.password = password
    self.random = random
    self.cryptography = cryptography
  }
}

extension Target {
  /// Whether what is sent there crosses no network.
  var isOnThisHost: Bool { endpoint?.address.isLoopback ?? true }
}

extension ProbeOutcome {
  /// A server's reasons name user and host, and are longer than other text that is shown.
  static func loginFailed(because reason: String) -> ProbeOutcome {
    .unexpected("login failed: \(ReceivedText.shown(reason, atMost: 160))")
  }
}

extension DialogueProgress {
  /// An end with a fault, which is all that there is to say.
  static func failed(_ fault: ProbeOutcome) -> DialogueProgress { .complete(fault: fault, said: "\(fault)") }
}
