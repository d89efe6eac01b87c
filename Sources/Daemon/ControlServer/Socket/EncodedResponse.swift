// An answer as it goes over the control socket. A stream can have many readers who all get the same: it is encoded once
// for all of them, and they share the bytes.

import Control
import NIOCore

/// An answer in bytes.
package struct EncodedResponse: Sendable {
  /// One line, with its newline.
  let line: ByteBuffer
  /// Whether it says why there is no answer, which ends a stream.
  let isFailure: Bool

  /// Encodes a response, or a failure if it cannot be encoded as JSON.
  package init(_ response: Response, isPacked: Bool = false) {
    switch Result(catching: { () throws(ProtocolError) -> [UInt8] in try response.encoded(isPacked: isPacked) }) {
    case .success(let bytes):
      line = ByteBuffer(bytes: bytes)
      if case .failure = response { isFailure = true } else { isFailure = false }
    case .failure(let error):
      // A failure consists of text only, which always has a JSON form.
      line = ByteBuffer(bytes: (try? Response.failure(error.failure).encoded()) ?? [])
      isFailure = true
    }
  }
}
