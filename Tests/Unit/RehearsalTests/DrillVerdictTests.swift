import Base
import ConfigFile
import Control
import Testing

@testable import Rehearsal

struct DrillVerdictTests {
  private func hook(_ name: String, took: Int64?) -> HookReport {
    let run = took.map {
      HookReport.Run(time: Timestamp(milliseconds: -1), succeeded: true, result: "status 0", tookMilliseconds: $0)
    }
    return HookReport(name: name, command: ["/bin/true"], user: "root", last: run, runningSince: nil, waiting: 0)
  }

  private func verdict(of site: FakeSite) throws -> String? { try site.run().lines.first { $0.hasPrefix("Passed") } }

  @Test func saysWhatItMeasured() throws {
    #expect(
      try verdict(of: FakeSite())
        == "Passed. The longest gap was 0 ms, measured with pings, HTTP requests and TCP connects to port 80."
    )
    #expect(
      try verdict(of: FakeSite(probe: "exec: [/bin/true]"))
        == "Passed, but only pings were measured for web. The longest gap was 0 ms, measured with pings."
    )
    #expect(try verdict(of: FakeSite(db: ""))?.hasPrefix("Passed, but only pings were measured for db.") == true)
  }

  @Test func countsTheReturnIntoTheOutageOfAFailedStep() throws {
    let site = try FakeSite(probe: "tcp: '127.0.0.1:80'")
    var failed: [Duration] = []
    site.returnTime = .seconds(2)
    site.onStandby = { target in
      guard target.port != nil else { return .answered }
      failed.append(site.now)
      return .silent
    }
    let report = try site.run()
    let whole = (try #require(failed.last) - failed[0]).roundedMilliseconds + 10
    #expect(report.totalOutage == .init(target: "tcp 192.0.2.10:80", milliseconds: whole, ended: true))
    #expect(whole > report.steps[0].outageMilliseconds + 1500)
    #expect(
      report.lines.contains { $0.hasPrefix("In all, tcp 192.0.2.10:80 failed for \(whole.readableMilliseconds)") }
    )
  }

  @Test func addsUpTheGapsOfAllTrials() throws {
    let site = try FakeSite(probe: "exec: [/bin/true]")
    var outcomes: [String: [Reading.Outcome]] = ["beta": [.silent, .silent], "gamma": [.silent, .answered, .silent]]
    site.onStandby = { _ in outcomes[site.masters["web"] ?? ""]?.popLast() ?? .answered }
    #expect(try site.run().totalOutage?.milliseconds == 105 + 5 + 5)
  }

  @Test(arguments: [true, false])
  func claimsNoEndThatItHasNotSeen(losesHost: Bool) throws {
    let site = try FakeSite()
    site.undoes = false
    if losesHost { site.edit = { _, _ in site.isConnected = site.active == nil } }
    site.onStandby = { _ in losesHost ? .answered : .silent }
    let report = try site.run()
    #expect(report.totalOutage?.ended == false && report.lines.contains { $0.contains("may still be failing") })
  }

  @Test(arguments: [(2000, 2190), (nil, nil)] as [(Int64?, Int?)])
  func forecastsTheSuccessorsHooks(took: Int64?, forecast: Int?) throws {
    let site = try FakeSite()
    (site.options.group, site.options.faults, site.options.allowsHooks) = ("web", [.loss], true)
    site.edit = { node, view in
      view.groups["web"]?.hooks =
        node == "beta"
        ? [hook("before-promote", took: took), hook("master", took: 300), hook("backup", took: 50)]
        : [hook("master", took: 7000)]
    }
    #expect(try site.run().steps.first { $0.action == "loss" }.map(\.forecastMilliseconds) == .some(forecast))
  }

  @Test func forecastsAMasterHookAsFarAsClientsWaitedForIt() throws {
    let site = try FakeSite(probe: "exec: [/bin/true]")
    (site.options.group, site.options.faults, site.options.allowsHooks) = ("web", [.loss], true)
    site.edit = { $1.groups["web"]?.hooks = [hook("master", took: 3000)] }
    var outcomes: [Reading.Outcome] = [.silent, .silent, .silent]
    site.onStandby = { _ in outcomes.popLast() ?? .answered }
    let steps = try site.run().steps
    #expect(steps[0].outageMilliseconds > 0)
    #expect(steps.compactMap(\.forecastMilliseconds) == [190 + steps[0].outageMilliseconds])
  }

  @Test func asksForTheGroupsNameInPlainWords() throws {
    #expect(try FakeSite(web: "hooks: { master: [/bin/true] }").refuses("the command lacks `web`: web has hooks"))
  }

  @Test func listsNoHooksOnAWitness() throws {
    let site = try FakeSite()
    let text = """
      cluster: shop
      key-file: key
      nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 }, gamma: { address: 192.0.2.13, role: witness } }
      groups: { web: { priority: { alpha: 200, beta: 100 }, virtual-addresses: [192.0.2.10/24 on eth0] } }
      """
    site.settings["gamma"] = try NodeConfiguration.parse(
      bytes: Array(text.utf8),
      fileName: "baton.yaml",
      hostName: "",
      node: "gamma",
      tick: .milliseconds(1)
    ).settings
    (site.options.group, site.options.isDryRun) = ("web", true)
    site.edit = { $1.groups["web"]?.hooks = [hook("master", took: nil)] }
    #expect(try site.run().plan.contains("  web: `master` hook /bin/true on alpha, beta"))
  }

  @Test func forecastsNothingOnTheNodeThatIsLost() throws {
    let site = try FakeSite()
    (site.options.faults, site.localNode) = ([.loss], "alpha")
    #expect(try site.run().steps.compactMap(\.forecastMilliseconds) == [])
  }

  @Test func showsOnlyColumnsWithValues() throws {
    let site = try FakeSite(probe: "exec: [/bin/true]")
    let header = { try site.run().lines[1].split(separator: " ").joined(separator: " ") }
    #expect(try header() == "STEP PING MOVED TO CONNECTIONS RESULT")
    site.options.faults = [.loss]
    #expect(try header() == "STEP PING FORECAST MOVED TO CONNECTIONS RESULT")
  }

  @Test func usesPlainWordsAndKeepsThoseOfTheJSON() throws {
    let site = try FakeSite()
    site.options.faults = [.loss]
    let report = try site.run()
    let text = (report.plan + report.lines).joined(separator: "\n")
    for word in ["1 reset", "simulate a power failure of alpha"] { #expect(text.contains(word)) }
    for word in ["told", "lose alpha", "outage", "backup"] { #expect(!text.contains(word)) }
    #expect(report.steps.map(\.title).contains("lose alpha"))
  }

  @Test func fitsAHundredColumnsWithLongNames() throws {
    let name = String(repeating: "n", count: 63)
    var step = DrillReport.Step(
      title: "",
      description: "hand frontend-one, frontend-two, \(name) and 2 more to standby-in-frankfurt",
      action: "handover",
      groups: [],
      began: .now,
      ended: .now
    )
    step.measurements = DrillReport.Measurement.Kind.allCases.map {
      .init(group: name, kind: $0, address: "", port: nil, outageMilliseconds: 59_900, recovered: false)
    }
    (step.successors, step.connections) = ([name, "beta"], .init(kept: 10, told: 11, hung: 12))
    (step.forecastMilliseconds, step.twoHoldersMilliseconds) = (59_900, 300)
    step.hooks = [.init(node: name, group: name, name: "master", succeeded: true, result: "", tookMilliseconds: 12)]
    let lines = DrillTable(steps: [step, step]).lines
    #expect(lines.allSatisfy { $0.count <= 100 && !$0.contains("…") })
    for part in ["standby-in", "12 hung", "took 12 ms", "split brain"] {
      #expect(lines.count { $0.contains(part) } == 2)
    }
  }
}
