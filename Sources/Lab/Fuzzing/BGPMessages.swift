// The stream that a router sends.

import BGP

enum BGPMessages {
  private struct Reading: Equatable {
    var messages: [BGPMessage] = []
    var refusal: BGPNotification?
  }

  /// Promises that it does not matter how the bytes arrive, and that each message is written as one that reads the same.
  static func feed(_ bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    let whole: Reading = read([bytes[...]])
    try promise(whole == read(bytes[...].portions(of: 1 + bytes.count % 23)), "the portions change the meaning")
    for message in whole.messages {
      let again: BGPMessage? = read([message.bytes[...]]).messages.first
      // No bytes say that a router has no family: without the capability it has IPv4.
      if case .open(let open) = message, open.families.isEmpty { continue }
      try promise(message, readsBackAs: again)
      if case .notification(let notification) = message { try promise(isOneLine: notification.description) }
    }
    return whole.refusal == nil && !whole.messages.isEmpty
  }

  private static func read(_ portions: [ArraySlice<UInt8>]) -> Reading {
    var (stream, reading): (BGPStream, Reading) = (BGPStream(), Reading())
    do {
      for portion in portions {
        stream.append(portion)
        while let message = try stream.next() { reading.messages.append(message) }
      }
    } catch {
      reading.refusal = error
    }
    return reading
  }
}
