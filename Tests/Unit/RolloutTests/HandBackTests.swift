// `baton hand-back` and the script for earlier releases must act alike on what those releases really print.

import Base
import Control
import FoundationEssentials
import Glibc
import Testing

@testable import Rollout

/// The output of a release, as Statuses/record has kept it.
private struct Recording {
  static let folder = String(#filePath.dropLast("HandBackTests.swift".count)) + "Statuses"
  let release: String

  static func all() throws -> [Recording] {
    let releases = try FileManager.default.contentsOfDirectory(atPath: folder).filter { $0 != "record" }
    try #require(!releases.isEmpty)
    return releases.map(Recording.init)
  }

  func path(_ name: String) -> String { "\(Self.folder)/\(release)/\(name).json" }

  /// The status with the recorded group, which is renamed to web.
  func status(_ name: String) throws -> StatusReport {
    var status = try JSONDecoder().decode(StatusReport.self, from: Data(contentsOf: URL(filePath: path("whole-pair"))))
    status.groups = [try JSONDecoder().decode(GroupReport.self, from: Data(contentsOf: URL(filePath: path(name))))]
    status.groups[0].name = "web"
    return status
  }
}

/// Answers with one status after another, and then repeats the last.
private final class ScriptedDaemon: HandBackDaemon {
  var statuses: [StatusReport?]
  var accepts = false
  var looks = 0
  var requests: [String] = []

  init(_ statuses: [StatusReport?]) { self.statuses = statuses }

  func status(of group: String) -> StatusReport? {
    looks += 1
    return statuses[min(looks, statuses.count) - 1]
  }

  func handOver(_ group: String, to node: String) -> Bool {
    requests.append("\(group) to \(node)")
    return accepts
  }

  func resumeFailback(of group: String) { requests.append("resume \(group)") }
}

private func bash(_ script: String) throws -> [String] {
  let shell = try #require(popen("exec bash -c '\(script.replacing("'", with: #"'\''"#))'", "r"))
  defer { pclose(shell) }
  var bytes: [UInt8] = []
  while case let byte = fgetc(shell), byte != EOF { bytes.append(UInt8(byte)) }
  return String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(String.init)
}

@Suite struct HandBackTests {
  struct Example: Sendable {
    let occasion: HandBack.Occasion
    let status: String
    var standby: String?
    /// How often a refused handover is tried, and how many of the seven rounds pass.
    let attempts, looks: Int
  }

  static let examples: [Example] = [
    Example(occasion: .drill, status: "standby", attempts: 5, looks: 5),
    Example(occasion: .drill, status: "standby", standby: "beta", attempts: 5, looks: 5),
    Example(occasion: .drill, status: "standby", standby: "gamma", attempts: 0, looks: 1),
    Example(occasion: .drill, status: "before-hook", attempts: 1, looks: 1),
    Example(occasion: .drill, status: "master", attempts: 0, looks: 1),
    Example(occasion: .drill, status: "no-master", attempts: 0, looks: 7),
    Example(occasion: .drill, status: "ineligible", attempts: 0, looks: 7),
    Example(occasion: .drill, status: "weighted-failure", attempts: 0, looks: 7),
    Example(occasion: .apply, status: "standby", attempts: 1, looks: 1),
    Example(occasion: .apply, status: "weighted-failure", attempts: 1, looks: 1),
    Example(occasion: .apply, status: "master", attempts: 0, looks: 7),
    Example(occasion: .apply, status: "no-master", attempts: 0, looks: 7),
    Example(occasion: .apply, status: "ineligible", attempts: 0, looks: 7),
  ]

  private let recording = Recording(release: "0.3.0")
  private let afterFault = HandBackRun(after: .drill, groups: ["web"], rounds: 7)

  @discardableResult private func carryOut(_ run: HandBackRun, on daemon: ScriptedDaemon) -> [String] {
    var said: [String] = []
    run.run(on: daemon, pause: {}, say: { said.append($0) })
    return said
  }

  /// Runs the lines beside a `baton` that refuses every handover, and whose hidden subcommands end with `ending`.
  private func transcript(of lines: String, status path: String, ending: Int = 64) throws -> [String] {
    try bash(
      """
      exec 3>&1
      sleep() { :; }
      baton() {
        case $1 in
          status) echo look >&3; cat \(shellWord(path)) 2>/dev/null || return 3 ;;
          handover) echo "$*"; return 1 ;;
          is-master) ;;
          *) return \(ending) ;;
        esac
      }
      \(lines)
      """
    )
  }

  @Test(arguments: examples) func `the subcommand and the script act alike`(example: Example) throws {
    let run = HandBackRun(after: example.occasion, groups: ["web"], rounds: 7, standby: example.standby)
    for recording in try Recording.all() {
      let daemon = ScriptedDaemon([try recording.status(example.status)])
      carryOut(run, on: daemon)
      #expect(daemon.requests.count { $0 == "web to alpha" } == example.attempts)
      #expect(daemon.looks == example.looks)

      let lines = "set -e\n\(HiddenCommand.handBack(run, to: "alpha"))\necho end"
      let said = try transcript(of: lines, status: recording.path(example.status))
      #expect(said.count { $0 == "handover --to alpha -- web" } == example.attempts)
      #expect(said.count { $0 == "look" } == example.looks)
      #expect(said.last == "end")
    }
  }

  @Test(arguments: [(0, false), (64, true), (126, true), (127, true), (1, false), (139, false)])
  func `the script runs only if the subcommand has done nothing`(ending: Int, fallsBack: Bool) throws {
    let lines = HiddenCommand.handBack(afterFault, to: "alpha")
    let said = try transcript(of: lines, status: recording.path("standby"), ending: ending)
    #expect(said.contains("look") == fallsBack)
    #expect(said.contains { $0.contains("ended with status \(ending)") } == (ending != 0 && !fallsBack))
  }

  @Test(arguments: [
    ("whole-pair", 64, true), ("whole-alone", 64, false), ("not-running", 64, true), ("whole-alone", 0, true),
    ("whole-pair", 1, false), ("whole-pair", 6, false),
  ])
  func `a stop needs the verdict that it is safe`(status: String, ending: Int, isSafe: Bool) throws {
    let lines = "may_stop() {\n\(HiddenCommand.safeToStop)\n}\nif may_stop; then echo safe; else echo unsafe; fi"
    #expect(
      try transcript(of: lines, status: recording.path(status), ending: ending).last == (isSafe ? "safe" : "unsafe")
    )
  }

  @Test func `a group that moves on after a fault is left there`() throws {
    var moved = try recording.status("standby")
    moved.groups[0].master = "gamma"
    let daemon = ScriptedDaemon([nil, try recording.status("no-master"), try recording.status("ineligible"), moved])
    #expect(carryOut(afterFault, on: daemon) == ["web has moved on, and is left there"])
    #expect(daemon.requests.isEmpty)
  }

  /// A group that has come back by itself may have done so by the operator's handover.
  @Test(
    arguments: [
      ("standby", [], ["web to alpha", "resume web"]), ("standby", ["web"], ["web to alpha"]), ("master", [], []),
    ] as [(String, [String], [String])]
  )
  func `a drill ends only the manual handover that it has made`(status: String, manual: [String], requests: [String])
    throws
  {
    let daemon = ScriptedDaemon([try recording.status(status)])
    daemon.accepts = true
    carryOut(HandBackRun(after: .drill, groups: ["web"], rounds: 7, manual: manual), on: daemon)
    #expect(daemon.requests == requests)
  }

  @Test func `an undone step repeats a manual handover only if that has ended`() throws {
    let run = HandBackRun(after: .apply, groups: ["web"], rounds: 7)
    var master = try recording.status("master")
    let preempted = ScriptedDaemon([master, try recording.status("standby")])
    preempted.accepts = true
    carryOut(run, on: preempted)
    #expect(preempted.requests == ["web to alpha"])

    master.groups[0].manualHandover = .init(failbackTo: "beta")
    let kept = ScriptedDaemon([master])
    #expect(carryOut(run, on: kept).isEmpty && kept.requests.isEmpty && kept.looks == 1)
  }

  @Test func `a hand-back that times out says so`() {
    #expect(carryOut(afterFault, on: ScriptedDaemon([nil])).first?.contains("web has timed out") == true)
  }
}
