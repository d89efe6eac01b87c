import Base
import Control
import Testing

@testable import Rehearsal

struct DrillRunTests {
  @Test func visitsEachStandbyAndThenInjectsFaults() throws {
    let site = try FakeSite()
    site.options.faults = [.stop, .kill, .stall, .loss, .unit("nginx.service")]
    site.onStandby = { _ in site.marked == ["web"] ? .answered : .silent }
    let report = try site.run()
    #expect(site.orders == ["beta", "gamma", "stop", "kill", "stall", "loss", "unit"].flatMap { [$0, "undo"] })
    #expect(report.result == .passed && site.marked.isEmpty)
    #expect(report.steps.prefix(3).map(\.successors) == [["beta"], ["alpha"], ["gamma"]])
    #expect(report.steps.filter { $0.forecastMilliseconds != nil }.map(\.action) == ["loss"])
    #expect(report.steps.compactMap(\.forecastMilliseconds) == [190])
  }

  @Test(arguments: [
    (["ping", "tcp", "http"], Reading.Outcome.silent, "announcement"), (["tcp", "http"], .silent, "firewall"),
    (["tcp", "http"], .refused, "service"), (["http"], .status(502), "service"),
  ])
  func stopsAtTheFirstMiss(kinds: [String], outcome: Reading.Outcome, cause: String) throws {
    let site = try FakeSite()
    site.onStandby = { kinds.contains($0.word) ? outcome : .answered }
    let report = try site.run()
    #expect(report.result == .failed && report.failure?.cause.rawValue == cause)
    #expect(site.orders == ["beta", "undo"] && report.leftovers.isEmpty)
  }

  @Test func saysOnceThatItRunsOnANode() throws {
    let site = try FakeSite()
    site.localNode = "alpha"
    let report = try site.run()
    let notes = (report.plan + report.lines).filter { $0.contains("This host is the node alpha") }
    #expect(notes.count == 1)
  }

  @Test func measuresTheOutageAgainstTheBudget() throws {
    let site = try FakeSite(probe: "tcp: '127.0.0.1:80'")
    var outcomes: [Reading.Outcome] = [.silent, .answered, .silent, .refused, .pending]
    site.onStandby = { $0.kind == .ping || outcomes.isEmpty ? .answered : outcomes.removeFirst() }
    site.options.budget = .milliseconds(200)
    let report = try site.run()
    #expect(report.steps.map(\.outageMilliseconds) == [210, 0] && report.failure?.cause == .budget)
  }

  @Test(arguments: [-1, 1])
  func blamesOnlyHooksOfThisStep(time: Int64) throws {
    let site = try FakeSite()
    let run = HookReport.Run(
      time: Timestamp(milliseconds: time),
      succeeded: false,
      result: "status 1",
      tookMilliseconds: 3
    )
    let hook = HookReport(
      name: "master",
      command: ["/bin/false"],
      user: "root",
      last: run,
      runningSince: nil,
      waiting: 0
    )
    site.options.group = "web"
    site.edit = { $1.groups["web"]?.hooks = [hook] }
    #expect(try site.run().failure?.cause == (time > 0 ? .hook : nil))
  }

  @Test(arguments: [true, false])
  func waitsForAMoveOnlyIfAProbeNotices(notices: Bool) throws {
    let site = try FakeSite()
    site.options.faults = [.unit("cron.service")]
    var (times, limit): ([Duration], Duration) = ([], .zero)
    site.edit = { node, view in
      guard let trial = site.active, trial.fault != nil else { return }
      view.groups["web"] = .init(isMaster: node == "alpha", hasFailedAttempt: notices)
      times.append(site.now)
      limit = trial.moveTime
    }
    #expect(try site.run().failure?.cause == .noMove)
    let span = try #require(times.last) - times[0]
    #expect((span > limit / 2) == notices)
  }

  @Test func waitsForTheSlowestStateHookAndNotForAll() throws {
    let site = try FakeSite(web: "hooks: { master: [/bin/true], backup: [/bin/true], fault: [/bin/true] }")
    (site.options.group, site.options.faults, site.options.allowsHooks) = ("web", [.loss], true)
    var limit = Duration.zero
    site.edit = { _, _ in limit = site.active?.moveTime ?? limit }
    _ = try site.run()
    #expect(limit > .seconds(60) && limit < .seconds(120))
  }

  @Test func letsADrainEndBeforeTheNextTrial() throws {
    let site = try FakeSite()
    site.edit = { _, view in
      guard site.orders.count >= 2, site.now < .seconds(100) else { return }
      view.groups["web"]?.drainTime = .seconds(100) - site.now
      #expect(site.orders.count == 2)
    }
    #expect(try site.run().result == .passed)
  }

  @Test func plansWithTheTimeoutInForceAndOutlastsItsChange() throws {
    let site = try FakeSite()
    var limit = Duration.zero
    site.edit = { _, view in
      view.timeout = site.orders.isEmpty ? .seconds(3) : .milliseconds(175)
      limit = site.active?.moveTime ?? limit
    }
    #expect(try site.run().result == .passed)
    let calm = try FakeSite()
    calm.edit = { _, _ in if let trial = calm.active { #expect(limit - trial.moveTime > .seconds(5)) } }
    #expect(try calm.run().result == .passed)
  }

  @Test func deadlineCoversBothOfSystemdsLimits() {
    let trial = Trial(action: .fault(.loss), master: "alpha", groups: ["web"], moveTime: .seconds(12))
    let limits = TrialScript(trial: trial, node: NodeView()).options
      .filter { $0.contains("TimeoutStartSec") || $0.contains("RuntimeMaxSec") }
      .compactMap { Int($0.drop { !$0.isNumber }) }
    #expect(trial.deadline == .seconds(limits.reduce(0, +)))
  }

  @Test func trustsNoAnswerWhileItsOwnNodeDrains() throws {
    let site = try FakeSite(web: "safety: available, drain: 30s")
    let drains = { site.active != nil && site.now < .seconds(30) }
    site.localNode = "alpha"
    site.edit = { if $0 == "alpha", drains() { $1.groups["web"]?.drainTime = .seconds(1) } }
    site.onStandby = { _ in drains() ? .answered : .refused }
    #expect(try site.run().steps.first?.failure?.cause == .service)
  }

  @Test(arguments: ["alpha", "beta"])
  func notesALossOfItsOwnNode(node: String) throws {
    let site = try FakeSite(web: "preempt: false")
    (site.localNode, site.options.faults) = (node, [.loss])
    let report = try site.run()
    let loss = try #require(report.steps.first { $0.action == "loss" })
    #expect(loss.measurements.isEmpty == (node == "alpha"))
    #expect(report.lines.joined().contains("Not measured: the outage") == (node == "alpha"))
  }

  @Test func findsTwoHolders() throws {
    let site = try FakeSite()
    site.edit = { if $0 == "alpha" { $1.groups["web"]?.isMaster = true } }
    let report = try site.run()
    #expect(report.failure?.cause == .twoHolders && report.steps.first?.twoHoldersMilliseconds == 100)
  }

  @Test func saysWhatIsLeft() throws {
    let site = try FakeSite()
    site.undoes = false
    site.edit = { $1.groups["web"]?.holdsFailback = $0 == "alpha" && site.active != nil }
    let report = try site.run()
    #expect(report.failure?.cause == .noMove)
    for part in ["alpha: still undoing", "web is on beta", "failback"] {
      #expect(report.leftovers.joined().contains(part))
    }
  }

  @Test func claimsNothingOfLostHosts() throws {
    let site = try FakeSite()
    site.edit = { _, _ in site.isConnected = site.active == nil }
    let report = try site.run()
    #expect(report.failure?.cause == .host && report.leftovers.count == 3 && site.orders == ["beta"])
  }
}
