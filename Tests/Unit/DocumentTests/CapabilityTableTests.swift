import Settings
import Testing

@Test func `the manual says what each delivery and election rules out`() throws {
  let columns: [Capability: String] = [
    .ping: "Ping", .reset: "`reset-connections`", .hold: "`ride-through`", .drain: "`drain`", .quorum: "`safety`",
    .announce: "`announce`", .virtualMAC: "`virtual-mac`", .conflictRule: "`on-conflict`", .preemption: "`preempt`",
    .manualMoves: "`handover-only`", .keepUnhealthy: "`when-all-fail`",
  ]
  for capability in Capability.allCases {
    expectSame(
      try DocumentTable.named("capabilities").rows("With", try #require(columns[capability])),
      GroupTrait.allCases.map { ["`\($0.rawValue)`", $0.obstacle(to: capability) == nil ? "yes" : "no"] }
    )
  }
}
