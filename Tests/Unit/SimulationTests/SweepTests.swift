// The judge finds what it should, and the exceptions excuse no more than they say. The sweep itself needs an optimised
// build: `make test-sweep`.

import Foundation
import Simulation
import Testing

@Suite("Sweep")
struct SweepTests {
  private static func outcome(_ header: String, _ commands: String, _ exceptions: String = "") throws -> Outcome {
    let lines = [header, "start a; start b; advance 2s", commands, "judge"].joined(separator: ";")
    return try Scenario(parsing: lines.replacing(";", with: "\n")).run(exceptions: Exceptions(parsing: exceptions))
  }

  private static let withoutRideThrough = "interval 300ms; ride-through 0s"

  @Test(arguments: ["stall 1s on master", "power 5s on master", "restart 1s on standby", "forgery on all"])
  func `a fault that is handled well breaks no property`(fault: String) throws {
    let outcome = try Self.outcome("interval 300ms", "inflict \(fault)")
    #expect(outcome.findings.isEmpty && outcome.violation == nil)
  }

  @Test func `a long absence is no hiccup, even if the stand-in is interrupted`() throws {
    let faults = "inflict stall 6s on master; advance 2500ms; inflict stall 1s on master"
    #expect(try Self.outcome("interval 300ms", faults).findings.isEmpty)
  }

  // A plain command is no inflicted fault, so the judge takes its consequences for Baton's own doing.
  @Test(
    arguments: [
      ("", "kernel b refuse-add 100; inflict power 5s on master", [.unserved]),
      ("", "inflict reload on standby; poweroff a; advance 1s; start a", [.needlessMove, .extraMoves, .wrongCause]),
      ("", "inflict reload on standby; cut a | b; advance 1s; heal", [.twoWithoutPartition]),
      ("", "handover a web to b; advance 1s; inflict reload on standby; stop b", [.handoverUndone]),
      ("hooks on", "inflict power 1s on master; hooks a refuse 1ms", [.restless]),
      ("ride-through 0s", "inflict stall 1s on master", [.connectionLost]),
      ("preempt off\nride-through 0s", "inflict stall 1s on master", [.placeLost]),
      ("drain 9s", "connect web 8s; handover a web; advance 1s; inflict reload on master; crash a", [.drainLost]),
      ("", "kernel a refuse-add 999; inflict power 1s on master", [.notBest]),
      ("", "advance 1s; inflict power 1s on all", [.hungClient]),
      (
        "probes on; default-probe http; weight on",
        "reload all priority b 1; inflict service-hang for good with stalls on master",
        [.deadService]
      ),
    ] as [(String, String, [Finding.Symptom])]
  )
  func `the judge finds each symptom`(header: String, commands: String, symptoms: [Finding.Symptom]) throws {
    let outcome = try Self.outcome("interval 300ms; \(header)", commands)
    #expect(Set(outcome.findings.map(\.symptom)).isSuperset(of: symptoms), "\(outcome.findings)")
    #expect(outcome.violation != nil)
  }

  @Test(arguments: [
    ("connection-lost", "stall|cut master no-ride-through !long", true),
    ("place-lost", "stall master", false),
    ("connection-lost", "stall standby", false),
    ("connection-lost", "stall !master", false),
  ])
  func `an exception excuses its symptoms in its circumstances`(finds: String, when: String, isExcused: Bool) throws {
    let entry = "fault some\n why It is so.\n finds \(finds)\n at-most 2 moves\n when \(when)"
    let outcome = try Self.outcome(Self.withoutRideThrough, "inflict stall 1s on master", entry)
    #expect(outcome.findings.map(\.symptom) == [.connectionLost])
    #expect((outcome.violation == nil) == isExcused)
  }

  @Test(arguments: [("advance 1s", true), ("poweroff b", false)])
  func `only deaths that end in a takeover make a crash loop`(first: String, isExcused: Bool) throws {
    let entry = "fault some\n why It is so.\n finds connection-lost\n at-most 2 moves\n when stall crash-loop"
    let death = "crash a; advance 50ms; start a; advance 20s"
    let commands = "\(first); \(death); \(death); start b; advance 20s; inflict stall 1s on master"
    let outcome = try Self.outcome(Self.withoutRideThrough, commands, entry)
    let finding = try #require(outcome.findings.first { $0.symptom == .connectionLost })
    #expect(finding.excuses.isEmpty != isExcused)
  }

  @Test(arguments: [
    ("why No entry has begun.", 1), ("fault x\n why y\n finds nonsense", 3), ("fault x\n when stall|stal", 2),
    ("fault x\n when stall;", 2), ("fault x\nfault x", 2),
    ("\nlimit x\n why No manual states it.\n finds unserved\n at-most 1s\n when stall", 2),
    ("fault x\n finds unserved\n at-most 1s\n when cut", 1), ("fault x\n at-most soon", 2),
    ("fault x\n why No bound.\n finds unserved\n when cut", 1),
    ("fault x\n why An outage is a time.\n finds unserved\n at-most 2 moves\n when cut", 1),
    ("fault x\n why That is a lesser harm.\n finds connection-lost\n at-most 2 moves\n when cut; stall", 1),
  ])
  func `a mistake in the exceptions is named with its line`(text: String, line: Int) {
    #expect { try Exceptions(parsing: text) } throws: { ($0 as? ScenarioError)?.line == line }
  }

  @Test func `an exception that excuses nothing is found, also where an earlier one covers it`() throws {
    let entry = "\n why It is so.\n finds connection-lost\n at-most 2 moves\n when stall\n"
    let text = "fault first\(entry)fault covered\(entry)fault rare\(entry) needs pairs\nfault odd\(entry) needs seeds"
    let outcome = try Self.outcome(Self.withoutRideThrough, "inflict stall 1s on master", text)
    var report = SweepReport(try Exceptions(parsing: text))
    report.add(outcome, of: try #require(Combination.singles().first))
    #expect(report.excused.map(\.count) == [1, 0, 0, 0] && report.failures.isEmpty)
    #expect(report.unused(withPairs: false).map(\.name) == ["covered"])
    #expect(report.unused(withPairs: true).map(\.name) == ["covered", "rare"])
  }

  @Test(arguments: [
    ("power 5s", "1s", false), ("power 5s", "9s", true), ("power for good", "9000s", false),
    ("power for good", "forever", true),
  ])
  func `an exception excuses no longer outage than it states`(fault: String, bound: String, isExcused: Bool) throws {
    let entry = "fault some\n why It is so.\n finds unserved\n at-most \(bound)\n when power"
    let outcome = try Self.outcome(
      "interval 1s",
      "advance 3s; kernel b refuse-add 999; inflict \(fault) on master",
      entry
    )
    let finding = try #require(outcome.findings.first { $0.symptom == .unserved })
    #expect(finding.excuses.isEmpty != isExcused)
  }

  @Test(arguments: [("2 moves", true), ("1 move", false), ("2 moves\n needs pairs", false)])
  func `a single fault is excused within the stated moves, and not by an entry for pairs`(
    bound: String,
    isExcused: Bool
  ) throws {
    let entry = "fault some\n why It is so.\n finds connection-lost\n when stall\n at-most \(bound)"
    let single = try #require(Combination.singles().first { "\($0)" == "hasty-hook, steady, stall 1s on master" })
    let findings = try single.run(exceptions: Exceptions(parsing: entry)).findings
    let finding = try #require(findings.first { $0.symptom == .connectionLost })
    #expect(finding.excuses.isEmpty != isExcused)
  }

  @Test(arguments: [("pairs", true), ("seeds", false)])
  func `a pair is not excused by an entry for seeds`(scope: String, isExcused: Bool) throws {
    let entry = "fault some\n why It is so.\n finds connection-lost\n when stall\n at-most 2 moves\n needs \(scope)"
    let name = /hasty-hook, steady, stall 1s on master, after \w+ reload on standby/
    let pair = try #require(
      Combination.pairsOfFaults(round: 0, with: [.hastyHook]).first { "\($0)".starts(with: name) }
    )
    let findings = try pair.run(exceptions: Exceptions(parsing: entry)).findings
    let finding = try #require(findings.first { $0.symptom == .connectionLost })
    #expect(finding.excuses.isEmpty != isExcused)
  }

  @Test func `each limit names a section of the manual`() throws {
    let root = URL(filePath: #filePath).appending(path: "../../../..").standardized
    let limits = try Exceptions(parsing: Exceptions.standardText).entries.compactMap(\.manual)
    #expect(!limits.isEmpty)
    for parts in limits.map({ $0.split(separator: "#") }) {
      let page = try String(contentsOf: root.appending(path: String(parts[0])), encoding: .utf8)
      let anchors = page.split(separator: "\n").filter { $0.hasPrefix("#") }
        .map { $0.drop { $0 == "#" || $0 == " " }.lowercased().replacing(" ", with: "-") }
      #expect(parts.count == 2 && anchors.contains(String(parts[1])), "\(parts)")
    }
  }

  @Test func `every setting is tried, and each combination reads the same as a scenario file`() throws {
    let all = Combination.singles()
    for setting in Setting.allCases { #expect(all.contains { "\($0)".hasPrefix("\(setting.rawValue),") }) }
    for situation in Situation.allCases { #expect(all.contains { "\($0)".contains(", \(situation.rawValue),") }) }
    for scenario in stride(from: 0, to: all.count, by: 37).map({ all[$0].scenario() }) {
      #expect(try Scenario(parsing: scenario.text) == scenario)
    }
  }
}
