// Read access needs the token, as a bearer token (RFC 6750) or as the Basic password (RFC 7617).

import Control
import FoundationEssentials
import HTTPTypes
import Sodium

/// Knows a token by its digest; digests are compared in the same time, however alike they are.
struct TokenCheck: Sendable {
  private let digest: Digest

  init(_ token: String) { digest = Digest(sha256: token) }

  /// - Throws: What to send in place of an answer.
  func check(_ headers: HTTPFields) throws(Refusal) {
    guard let given = Self.token(in: headers), Digest(sha256: given) == digest else {
      let failure = Failure(
        .notPermitted,
        "a valid token is required",
        hint: "send `Authorization: Bearer TOKEN`; in a browser, enter it as the password with any user name"
      )
      throw Refusal(.unauthorized, failure, [.wwwAuthenticate: #"Basic realm="Baton", charset="UTF-8""#])
    }
  }

  private static func token(in headers: HTTPFields) -> String? {
    guard let words = headers[.authorization]?.split(separator: " "), words.count == 2 else { return nil }
    switch words[0].lowercased() {
    case "bearer": return String(words[1])
    case "basic":
      guard let pair = Data(base64Encoded: String(words[1])) else { return nil }
      return String(decoding: pair, as: UTF8.self).split(separator: ":", maxSplits: 1).last.map(String.init)
    default: return nil
    }
  }
}
