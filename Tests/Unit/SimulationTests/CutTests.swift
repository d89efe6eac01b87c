// Ways between hosts that lead in one direction only. Whatever they were like before, where two voters hear each other and one of them may
// have the group, it has a master.

import Simulation
import Testing

@Suite("One-way cuts")
struct CutTests {
  /// The ways between two hosts and a witness, by the bits of a number.
  private static let ways = ["a > b", "b > a", "a > c", "c > a", "b > c", "c > b"]

  private static func commands(open ways: Int) -> String {
    Self.ways.enumerated().filter { ways >> $0.offset & 1 == 0 }.map { "cut \($0.element)\n" }.joined()
  }

  /// What is open first, and what then. After the first ones a vote was left with a host that could not hear of it.
  private static let changes: [(Int, Int)] = [
    (55, 49), (19, 53), (6, 49), (41, 30), (46, 54), (10, 28), (24, 53), (40, 54), (25, 29), (17, 46), (33, 14),
    (54, 54),
    (63, 12), (0, 3), (21, 48), (42, 51), (7, 56), (60, 15),
  ]

  @Test("a majority has a master", arguments: changes)
  func majority(before: Int, after: Int) throws {
    let text = """
      nodes 3
      interval 100ms
      quorum on
      witness on

      start a
      start b
      start c
      advance 3s
      \(Self.commands(open: before))advance 4s
      heal
      \(Self.commands(open: after))advance 4s
      mark
      advance 1s
      expect web outage <= 0s
      """
    #expect(try Scenario(parsing: text).run(keepsLines: false).violation == nil)
  }
}
