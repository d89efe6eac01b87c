// The decisions of `baton hand-back`, and the line of bash that calls it.

import Base
import Control
import Glibc
import Testing

@testable import Rollout

/// How web stands on alpha, which is to get it back from beta.
enum Standing: Sendable {
  case standby, master, noMaster, ineligible, weightedFailure, beforeHook

  private var group: GroupReport {
    let own = GroupNodeReport(
      node: "alpha",
      state: .backup,
      priority: 200,
      effectivePriority: 200,
      eligible: true,
      term: 1,
      probes: []
    )
    var web = GroupReport(
      name: "web",
      state: .backup,
      master: "beta",
      term: 1,
      priority: 200,
      effectivePriority: 200,
      virtualAddresses: [],
      reason: "",
      since: Timestamp(milliseconds: 0),
      preempt: true,
      safety: .available,
      nodes: [own],
      probes: []
    )
    switch self {
    case .standby: break
    case .master: (web.state, web.master) = (.master, "alpha")
    case .noMaster: web.master = nil
    case .ineligible: (web.state, web.nodes[0].eligible) = (.fault, false)
    case .weightedFailure:
      web.probes = [
        ProbeReport(
          name: "flag",
          kind: .file,
          target: "",
          verdict: .failing,
          lastOutcome: nil,
          latencyMicroseconds: nil,
          consequence: .weight(10),
          since: nil
        )
      ]
    case .beforeHook:
      web.hooks = [
        HookReport(name: "before-promote", command: [], user: "root", last: nil, runningSince: nil, waiting: 0)
      ]
    }
    return web
  }

  var status: StatusReport {
    StatusReport(
      time: Timestamp(milliseconds: 0),
      cluster: "shop",
      node: "alpha",
      version: "0.5.0",
      uptimeMilliseconds: 0,
      configuration: "",
      intervalMilliseconds: 100,
      realtime: false,
      maintenance: MaintenanceReport(on: false),
      timeout: TimeoutReport(.milliseconds(175), shortest: .milliseconds(175)),
      lease: LeaseReport(
        remainingMilliseconds: nil,
        gate: .on,
        gateProblem: nil,
        addressLifetimeSeconds: 30,
        guardian: 1,
        agent: 2,
        timesLate: 0
      ),
      nodes: [],
      groups: [group],
      rejectedDatagrams: [:]
    )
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
    let standing: Standing
    var standby: String?
    /// How often a refused handover is tried, and how often the status is read in seven rounds.
    let attempts, looks: Int
  }

  static let examples: [Example] = [
    Example(occasion: .drill, standing: .standby, attempts: 5, looks: 5),
    Example(occasion: .drill, standing: .standby, standby: "beta", attempts: 5, looks: 5),
    Example(occasion: .drill, standing: .standby, standby: "gamma", attempts: 0, looks: 1),
    Example(occasion: .drill, standing: .beforeHook, attempts: 1, looks: 1),
    Example(occasion: .drill, standing: .master, attempts: 0, looks: 1),
    Example(occasion: .drill, standing: .noMaster, attempts: 0, looks: 7),
    Example(occasion: .drill, standing: .ineligible, attempts: 0, looks: 7),
    Example(occasion: .drill, standing: .weightedFailure, attempts: 0, looks: 7),
    Example(occasion: .apply, standing: .standby, attempts: 1, looks: 2),
    Example(occasion: .apply, standing: .weightedFailure, attempts: 1, looks: 2),
    Example(occasion: .apply, standing: .master, attempts: 0, looks: 7),
    Example(occasion: .apply, standing: .noMaster, attempts: 0, looks: 7),
    Example(occasion: .apply, standing: .ineligible, attempts: 0, looks: 7),
  ]

  private let afterFault = HandBackRun(after: .drill, groups: ["web"], rounds: 7)

  @discardableResult private func carryOut(_ run: HandBackRun, on daemon: ScriptedDaemon) -> [String] {
    var said: [String] = []
    run.run(on: daemon, pause: {}, say: { said.append($0) })
    return said
  }

  @Test(arguments: examples) func `a group is asked for only while its node is fit`(example: Example) {
    let daemon = ScriptedDaemon([example.standing.status])
    carryOut(HandBackRun(after: example.occasion, groups: ["web"], rounds: 7, standby: example.standby), on: daemon)
    #expect(daemon.requests.count { $0 == "web to alpha" } == example.attempts)
    #expect(daemon.looks == example.looks)
  }

  @Test(arguments: [0, 139]) func `the script reports a failure of the subcommand, and goes on`(ending: Int) throws {
    let run = HandBackRun(after: .drill, groups: ["web", "a b"], rounds: 7, standby: "beta", manual: ["web"])
    let said = try bash("set -e; baton() { printf '%s,' \"$@\"; echo; return \(ending); }; \(run.script); echo end")
    let call = "hand-back,--after=drill,--rounds=7,--from=beta,--manual=web,--,web,a b,"
    let report = ending == 0 ? [] : ["baton hand-back has ended with status 139; see `baton status`"]
    #expect(said == [call] + report + ["end"])
  }

  @Test func `a group that moves on after a fault is left there`() {
    var moved = Standing.standby.status
    moved.groups[0].master = "gamma"
    let daemon = ScriptedDaemon([nil, Standing.noMaster.status, Standing.ineligible.status, moved])
    #expect(carryOut(afterFault, on: daemon) == ["web has moved on, and is left there"])
    #expect(daemon.requests.isEmpty)
  }

  /// A group that has come back by itself may have done so by the operator's handover.
  @Test(
    arguments: [
      (.standby, [], ["web to alpha", "resume web"]), (.standby, ["web"], ["web to alpha"]), (.master, [], []),
    ] as [(Standing, [String], [String])]
  )
  func `a drill ends only the manual handover that it has made`(
    standing: Standing,
    manual: [String],
    requests: [String]
  ) {
    let daemon = ScriptedDaemon([standing.status])
    daemon.accepts = true
    carryOut(HandBackRun(after: .drill, groups: ["web"], rounds: 7, manual: manual), on: daemon)
    #expect(daemon.requests == requests)
  }

  @Test func `an undone step repeats a manual handover only if that has ended`() {
    let run = HandBackRun(after: .apply, groups: ["web"], rounds: 7)
    var master = Standing.master.status
    let preempted = ScriptedDaemon([master, Standing.standby.status])
    preempted.accepts = true
    carryOut(run, on: preempted)
    #expect(preempted.requests == ["web to alpha"])

    master.groups[0].manualHandover = .init(failbackTo: "beta")
    let kept = ScriptedDaemon([master])
    #expect(carryOut(run, on: kept).isEmpty && kept.requests.isEmpty && kept.looks == 1)
  }

  @Test(arguments: [Standing.standby, .master]) func `a refusal is reported unless the group is back`(then: Standing) {
    let daemon = ScriptedDaemon([Standing.standby.status, then.status])
    let said = carryOut(HandBackRun(after: .apply, groups: ["web"], rounds: 7), on: daemon)
    #expect(said == (then == .master ? [] : ["the manual handover of web has ended"]))
  }

  @Test func `a hand-back that times out says so`() {
    #expect(carryOut(afterFault, on: ScriptedDaemon([nil])).first?.contains("web has timed out") == true)
  }
}
