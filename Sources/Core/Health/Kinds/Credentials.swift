import Base
import Protocols

/// The password, random bytes and cryptographic functions for one database login.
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
  /// Whether the target is a loopback address or a Unix socket, so that traffic to it crosses no network.
  var isOnThisHost: Bool { endpoint?.address.isLoopback ?? true }
}

extension ProbeOutcome {
  /// Returns a login failure. The server's message names user and host, so it gets a higher length limit than usual.
  static func loginFailed(because reason: String) -> ProbeOutcome {
    .unexpected("login failed: \(ReceivedText.shown(reason, atMost: 160))")
  }
}

extension DialogueProgress {
  /// Returns a completed exchange that failed, with the failure's description as the summary of the response.
  static func failed(_ fault: ProbeOutcome) -> DialogueProgress { .complete(fault: fault, said: "\(fault)") }
}
