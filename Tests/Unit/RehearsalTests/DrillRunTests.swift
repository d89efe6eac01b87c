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
    #expect(report.steps.first { $0.action == "loss" }?.forecastMilliseconds == 190)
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
