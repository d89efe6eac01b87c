// The blocks of heartbeats, as Docs/Design/WireFormat.md lists them.

import Heartbeats
import Testing

@Suite("Documents: blocks of heartbeats")
struct BlockTableTests {
  @Test func blocks() throws {
    let documented = try DocumentTable.named("blocks").rows("Type", "Name").map { $0.map(plain) }
    expectSame(documented, BlockType.allCases.map { ["\($0.rawValue)", "\($0)"] })
  }
}
