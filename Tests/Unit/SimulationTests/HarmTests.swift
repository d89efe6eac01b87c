// Several faults at once must keep a few promises, and their lesser harms are counted. The manual's table needs an
// optimised build: `make test-harms`.

import Simulation
import Testing

@Suite("Several faults")
struct HarmTests {
  private static func outcome(_ header: String, _ commands: String, _ exceptions: String = "") throws -> Outcome {
    let lines = ["interval 1s", header, "start a; start b; advance 5s", commands].joined(separator: ";")
    return try Scenario(parsing: lines.replacing(";", with: "\n")).run(exceptions: Exceptions(parsing: exceptions))
  }

  private static let twoStalls = "inflict stall 2500ms on master; advance 9s; inflict stall 2500ms on master"

  // A plain command is no inflicted fault, so the judge takes its consequences for Baton's own doing.
  @Test(
    arguments: [
      ("ride-through 0s", twoStalls, .resetConnection),
      ("", "inflict reload on standby; poweroff a; advance 3s; start a", .extraMove),
      ("", "inflict reload on standby; poweroff a; advance 3s; start a", .wrongReport),
      ("", "kernel b refuse-add 3; inflict power 20s on master", .lateTakeover),
      ("", "kernel a refuse-add 3; inflict power 3s on master", .lateFailback),
      ("", "inflict power 1s on all", .hungConnection),
    ] as [(String, String, Harm)]
  )
  func `a lesser harm is counted, and fails only the strict judge`(header: String, faults: String, harm: Harm) throws {
    let outcome = try Self.outcome(header, "\(faults); judge promises")
    #expect(outcome.violation == nil && outcome.harms.contains { $0.harm == harm }, "\(outcome.findings)")
    #expect(try Self.outcome(header, "\(faults); judge").violation != nil)
  }

  @Test(
    arguments: [
      ("kernel b refuse-add 999; inflict power for good on master", "Served"),
      ("kernel b refuse-add 999; inflict reload on standby; poweroff a; advance 99s; start a", "Served"),
      ("inflict reload on standby; advance 99s; handover a web to b", "Settles"),
      ("inflict reload on standby; cut a | b; advance 5s; heal", "I2"),
    ]
  )
  func `a broken promise fails the history`(faults: String, property: String) throws {
    #expect(try Self.outcome("", "\(faults); judge promises").violation?.check == property)
  }

  @Test(arguments: [("power; reload", true), ("power", true), ("power; stall", false), ("power; master", false)])
  func `a broken promise needs an exception for its faults`(when: String, isExcused: Bool) throws {
    let entry = "fault some\n why It is so.\n finds unserved\n at-most forever\n when \(when)"
    let faults = "kernel b refuse-add 999; inflict reload on standby; inflict power for good on master; judge promises"
    #expect((try Self.outcome("", faults, entry).violation == nil) == isExcused)
  }

  @Test func `the table counts each history once, and not what one of its faults may do`() throws {
    let entry = "fault some\n why It is so.\n finds connection-lost\n at-most 4 moves\n when stall"
    let faults = "\(Self.twoStalls); judge promises"
    var table = HarmTable()
    table.addColumn("Some", try ["", "", entry].map { try Self.outcome("ride-through 0s", faults, $0) })
    let rows = "\(table)".split(separator: "\n")
    #expect(rows.contains("| Histories | 3 |") && rows.contains("| A late takeover | 0 |"), "\(table)")
    #expect(rows.contains("| A reset connection | 2 (2 moves) |"), "\(table)")
  }

  @Test(arguments: [("3", "20s", []), ("3", "1s", [.lateTakeover]), ("999", "1s", nil)] as [(String, String, [Harm]?)])
  func `after a calm, a late takeover is counted until the promised time`(
    refusals: String,
    usual: String,
    harms: [Harm]?
  ) throws {
    let outcome = try Self.outcome(
      "",
      "kernel a refuse-add \(refusals); kernel b refuse-add \(refusals); crash a; mark; recover \(usual) 300s"
    )
    #expect((outcome.violation == nil ? outcome.harms.compactMap(\.harm) : nil) == harms, "\(outcome.findings)")
  }
}
