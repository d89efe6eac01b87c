// The block with a group's `handover-only` lists.

import Base
import Heartbeats

extension ByteWriter {
  mutating func write(_ record: HandoverOnlyRecord) {
    write(record.list.term)
    write(record.list.revision)
    write(nodes: record.list.nodes)
    write(nodes: record.file)
  }
}

extension ByteReader {
  /// Whether the block is whole, and its lists are no longer than a file's.
  mutating func readHandoverOnly(into record: inout GroupRecord) -> Bool {
    guard let term = read(UInt64.self), let revision = read(UInt32.self), let nodes = readNodes(),
      let file = readNodes()
    else { return false }
    record.handoverOnly = HandoverOnlyRecord(
      list: HandoverOnlyList(term: term, revision: revision, nodes: nodes),
      file: file
    )
    return true
  }
}
