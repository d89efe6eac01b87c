// A cluster in the middle of an upgrade: what a node of a later version would say. The version that is here writes the
// heartbeat, and a later one has more to say in every place where Docs/Design/WireFormat.md lets it: unknown blocks
// between all others, more behind the value of each, and a flag without a meaning. The real codec must decode it as if
// the additions were absent.

import Wire

/// The format of heartbeats as a later version may write it.
enum NextFormat {
  private static let headerSize = 100
  /// What every record says before its first block.
  private static let plainRecordSize = 17
  /// The most bytes that this version reads of handover, verdicts and findings: what a later one adds stands behind them.
  private static let knownSizes: [UInt8: Int] = [2: 6, 3: 8, 4: 12]

  private struct Block {
    let type: UInt8
    var value: [UInt8]

    var bytes: [UInt8] { [type, UInt8(value.count >> 8), UInt8(value.count & 0xff)] + value }
  }

  private static let added: [UInt8] = [0xa5, 0xa5, 0xa5]
  private static let unknown = Block(type: 0xa5, value: added).bytes

  /// A datagram of this version as a later one would have written it.
  static func extend(_ datagram: [UInt8], _ keys: KeyRing) -> [UInt8] {
    var message = Array(datagram[..<headerSize])
    message[6] |= 0x80
    message += unknown
    for record in blocks(in: datagram[headerSize...].dropLast(KeyRing.macSize)) {
      message += extend(record: record).bytes + unknown
    }
    return message + message.withUnsafeBytes { keys.sign($0) }
  }

  private static func extend(record: Block) -> Block {
    guard record.type == 1 else { return Block(type: record.type, value: record.value + added) }
    var value = Array(record.value[..<plainRecordSize])
    value += unknown
    for var block in blocks(in: record.value[plainRecordSize...]) {
      let missing = (knownSizes[block.type] ?? 0) - block.value.count
      block.value += [UInt8](repeating: 0, count: max(missing, 0)) + added
      value += block.bytes + unknown
    }
    return Block(type: record.type, value: value)
  }

  private static func blocks(in bytes: ArraySlice<UInt8>) -> [Block] {
    var blocks: [Block] = []
    var rest = bytes
    while let type = rest.popFirst(), let high = rest.popFirst(), let low = rest.popFirst() {
      let length = Int(high) << 8 | Int(low)
      blocks.append(Block(type: type, value: Array(rest.prefix(length))))
      rest = rest.dropFirst(length)
    }
    return blocks
  }
}
