// Scripted scenarios, and one for each defect that the simulation has found: none may break a promise, and each must come out as
// it once did. Below a scenario stands who changed from what to what, and in which term. Beside one that is worth reading
// lies its transcript instead, of which each line must come out again. `make golden` keeps both anew.
//
// Only the short ones run here. Tests/seeds runs all of them in an optimised build.

import Foundation
import Simulation
import Testing

@Suite("Scenarios")
struct ScenarioTests {
  private static let directory = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Scenarios")

  /// The scenarios' names.
  static let names: [String] = {
    let files = (try? FileManager.default.contentsOfDirectory(atPath: directory.path)) ?? []
    return files.filter { $0.hasSuffix(".txt") }.map { String($0.dropLast(4)) }.sorted()
  }()

  @Test("can be read, and if it is short, comes out as it once did", arguments: names)
  func scenario(name: String) throws {
    let text = try String(contentsOf: Self.directory.appending(path: "\(name).txt"), encoding: .utf8)
    let scenario = try Scenario(parsing: text)
    #expect(scenario.commands.contains { $0.isExpecting }, "a scenario says what must be so")
    guard scenario.isShort else { return }
    let outcome = scenario.run(keepsLines: true)
    #expect(outcome.violation == nil)
    let transcript = Self.directory.appending(path: "\(name).transcript")
    guard let kept = try? String(contentsOf: transcript, encoding: .utf8) else {
      #expect(outcome.changes == Scenario.kept(in: text))
      return
    }
    let lines = kept.split(separator: "\n").map(String.init)
    let difference = zip(outcome.transcript, lines).first { $0 != $1 }
    #expect(difference == nil)
    #expect(outcome.transcript.count == lines.count)
  }

  @Test("there are scenarios")
  func some() { #expect(Self.names.count >= 15) }

  @Test(
    "a line that is no command is refused, and named with its number",
    arguments: ["dance a", "advance", "start h", "cut a", "expect web on", "trap a before send", "weather loss 3"]
  )
  func refusal(line: String) {
    #expect {
      try Scenario(parsing: "nodes 2\n\n\(line)\n")
    } throws: { error in
      (error as? ScenarioError)?.line == 3
    }
  }
}

extension Scenario {
  /// Whether a debug build runs it in about a second: it takes a millisecond for each heartbeat.
  var isShort: Bool {
    let time: Duration = commands.reduce(.zero) { sum, command in
      switch command {
      case .advance(let span): sum + span
      case .judge: sum + .seconds(20)
      default: sum
      }
    }
    let routes: Int = plan.nodes * (plan.nodes - 1) * plan.paths
    return time / plan.interval * Double(routes * (1 + plan.groups / 10)) <= 800
  }
}

extension Command {
  fileprivate var isExpecting: Bool {
    switch self {
    case .expect, .await, .judge: true
    default: false
    }
  }
}
