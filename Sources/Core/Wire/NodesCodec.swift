// A list of nodes inside a block: their number, and their IDs.

import Base
import Heartbeats

extension ByteWriter {
  mutating func write(nodes: [WireID]) {
    write(UInt8(clamping: nodes.count))
    for node in nodes { write(node.rawValue) }
  }
}

extension ByteReader {
  mutating func readNodes() -> [WireID]? {
    guard let count = read(UInt8.self), count <= HandoverOnlyRecord.mostNodes, remaining >= 4 * Int(count) else {
      return nil
    }
    return (0..<count).compactMap { _ in read(UInt32.self).map(WireID.init(rawValue:)) }
  }
}
