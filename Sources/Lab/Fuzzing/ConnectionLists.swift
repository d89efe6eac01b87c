// A connection list before and behind its encryption.

import Base
import Connections
import Wire

enum ConnectionLists {
  private static let here = ListPeer(id: WireID(name: "alpha"), bootID: 1)
  private static let codec: ListCodec? = Datagrams.codec.map { ListCodec(keys: $0.keys, cluster: 1, here: here) }

  /// Promises that no bytes pass for an encrypted message, and that what is understood in clear text fits a datagram and reads back.
  static func feed(_ bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    try promise((try? codec?.decode(bytes)) == nil, "accepted without the key")
    guard let message = ListCodec.message(plain: bytes), let codec else { return false }
    var generator = SystemRandomNumberGenerator()
    let datagram: [UInt8] = codec.encode(message, to: here, using: &generator)
    try promise(datagram.count <= ListCodec.longest, "\(datagram.count) bytes")
    try promise(message, readsBackAs: (try? codec.decode(datagram))?.message)
    return true
  }
}
