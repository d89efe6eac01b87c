import Base
import Heartbeats
import Journal
import Testing

@Test func `a damaged handover-only list in the state file costs only its own group`() throws {
  let text = """
    {"handoverOnly": {"web": {"term": 3, "revision": 2, "nodes": [7], "file": [8]}, "db": {"term": -1},
      "mail": {"term": 3, "revision": 2, "nodes": \(Array(1...17)), "file": []}}}
    """
  let (file, damaged) = try #require(StateFile.read(Array(text.utf8)))
  let record = HandoverOnlyRecord(
    list: HandoverOnlyList(term: 3, revision: 2, nodes: [WireID(rawValue: 7)]),
    file: [WireID(rawValue: 8)]
  )
  #expect(file.memory(at: Instant(nanoseconds: 0)).handoverOnly == [WireID(name: "web"): record])
  #expect(damaged == ["handoverOnly"])
}
