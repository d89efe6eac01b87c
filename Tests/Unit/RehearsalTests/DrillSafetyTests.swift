import Base
import Control
import Settings
import Testing

@testable import Rehearsal

struct DrillSafetyTests {
  @Test func changesNothingWithoutConsent() throws {
    let site = try FakeSite()
    site.answer = { false }
    #expect(site.refuses("nothing was changed"))
    (site.answer, site.options.isDryRun) = ({ true }, true)
    #expect(try site.run().result == .planned && site.orders.isEmpty)
  }

  @Test func needsHealthAndAStandby() throws {
    let site = try FakeSite()
    site.edit = { if $0 == "gamma" { $1.problems = ["path down"] } }
    #expect(site.refuses("gamma: path down"))
    site.edit = { $1.groups["web"]?.standbys = [] }
    #expect(site.refuses("no standby"))
  }

  @Test func looksAgainAfterTheQuestion() throws {
    let site = try FakeSite()
    site.answer = {
      site.masters["web"] = "beta"
      return true
    }
    #expect(try site.run().result == .failed && site.orders.isEmpty)
  }

  @Test func refusesASessionThroughAMovingVIP() throws {
    let site = try FakeSite(db: "")
    site.sessions = [try #require(IPAddress("192.0.2.20"))]
    (site.options.group, site.options.faults) = ("web", [.kill])
    #expect(site.refuses("192.0.2.20"))
    site.options.faults = []
    #expect(try site.run().result == .passed)
  }

  @Test(arguments: [
    ("probes: { role: { redis: '127.0.0.1:6379', role: primary } }", "role"),
    ("handover-only: [alpha]", "handover-only"),
  ])
  func neverMovesAProtectedGroup(keys: String, reason: String) throws {
    let site = try FakeSite(db: keys)
    (site.options.group, site.options.allowsHooks) = ("db", true)
    #expect(site.refuses(reason))
    (site.options.group, site.options.faults) = ("web", [.kill])
    #expect(site.refuses(reason))
    (site.options.group, site.options.faults) = (nil, [])
    #expect(try Set(site.run().steps.flatMap(\.groups)) == ["web"])
  }

  @Test func stopsNoServiceBesideAReplica() throws {
    let site = try FakeSite(db: "probes: { role: { redis: '127.0.0.1:6379', role: primary } }")
    (site.options.faults, site.masters["db"]) = ([.unit("redis-sentinel.service")], "beta")
    #expect(site.refuses("role"))
  }

  @Test func refusesAFailingProbeOfAMovedGroup() throws {
    let site = try FakeSite(db: "")
    site.edit = { if $0 == "gamma" { $1.groups["db"]?.failingProbes = ["lag"] } }
    (site.options.group, site.options.faults) = ("web", [.kill])
    #expect(site.refuses("gamma: probe lag"))
    site.options.faults = []
    #expect(try site.run().result == .passed)
  }

  @Test(arguments: [("", "etcd", "arbiter"), ("hooks: { master: [/bin/true] }", "shop", "second instance")])
  func refusesAUnitDespiteTheFlag(keys: String, unit: String, reason: String) throws {
    let site = try FakeSite(web: keys)
    (site.options.group, site.options.faults, site.options.allowsHooks) = ("web", [.unit(unit)], true)
    #expect(site.refuses(reason))
  }

  @Test func hooksOfAStandbyNeedTheFlag() throws {
    let site = try FakeSite(db: "hooks: { fault: [/bin/true] }")
    (site.options.faults, site.masters["db"]) = ([.stop], "beta")
    #expect(site.refuses("--allow-hooks"))
    site.options.allowsHooks = true
    #expect(try site.run().result == .passed)
  }

  @Test(arguments: [true, false], ["198.51.100.7", "192.0.2.2"])
  func refusesASessionThatTheGroupRoutes(byRule: Bool, client: String) throws {
    let site = try FakeSite()
    if byRule {
      site.settings["beta"]?.groups[0].rules = [try VirtualRule(from: nil, to: IPNetwork("198.51.100.0/24"), table: 7)]
    } else {
      site.settings["beta"]?.groups[0].routes = [try VirtualRoute(to: nil, via: IPAddress("192.0.2.1"))]
    }
    site.sessions = [try #require(IPAddress(client))]
    #expect(site.refuses("routes or rules") == (client != "192.0.2.2"))
  }

  @Test(arguments: [true, false])
  func stopsOnlyAServiceThatCanStartAgain(can: Bool) {
    let facts = ServiceFacts(names: ["shop.service"], isActive: true, canStartAgain: can)
    #expect((facts.obstacle(to: .unit("shop.service")) == nil) == can)
  }

  @Test func skipsAHandoverOnlyStandby() throws {
    let site = try FakeSite(web: "handover-only: [gamma]")
    _ = try site.run()
    #expect(site.orders == ["beta", "undo"])
    #expect(try FakeSite(web: "handover-only: [beta, gamma]").refuses("no standby besides its `handover-only` nodes"))
  }

  @Test func hooksNeedTheNameAndFaultsAFlag() throws {
    let site = try FakeSite(web: "hooks: { master: [/bin/true] }")
    #expect(site.refuses("baton drill web"))
    (site.options.group, site.options.faults) = ("web", [.loss])
    #expect(site.refuses("--allow-hooks"))
    site.options.allowsHooks = true
    #expect(try site.run().result == .passed)
  }

  @Test func asksForAllMissingArgumentsAtOnce() throws {
    let site = try FakeSite(web: "hooks: { master: [/bin/true] }")
    (site.options.faults, site.options.needsYes) = ([.loss, .kill], true)
    #expect(site.refusal()?.hint?.contains("`web --allow-hooks --yes`") == true)
    (site.options.ports, site.closed) = ([81], [81])
    for part in ["port 81", "baton drill web", "--allow-hooks", "--yes"] { #expect(site.refuses(part)) }
    site.edit = { $1.groups["web"]?.standbys = [] }
    for part in ["no standby", "baton drill web", "--yes"] { #expect(site.refuses(part)) }
  }

  @Test func faultsSpareGroupsOnOtherNodes() throws {
    let site = try FakeSite(db: "")
    (site.options.group, site.options.faults, site.masters["db"]) = ("web", [.stop], "beta")
    site.edit = { $1.groups["db"]?.stopObstacle = .noMajority }
    #expect(site.refuses("majority"))
    site.edit = { $1.groups["db"]?.holdsFailback = true }
    #expect(site.refuses("failback"))
    site.edit = { _, view in
      view.groups["db"]?.holdsFailback = true
      view.groups["db"]?.hasManualHandover = true
    }
    #expect(try site.run().result == .passed)
  }

  @Test func stopsNoServiceThatOthersNeed() throws {
    let site = try FakeSite()
    site.options.faults = [.unit("NetworkManager.service")]
    #expect(site.refuses("never stopped"))
    (site.options.faults, site.dependents) = ([.unit("nginx.service")], ["shop.service"])
    #expect(site.refuses("shop.service"))
  }

  @Test(arguments: ["", "all", "unit", "unit=", "unit=*", "unit=-x", "unit=a b"])
  func refusesOtherFaults(word: String) { #expect(Fault(word) == nil) }

  @Test(arguments: [
    ("http: 'http://127.0.0.1/'", ["ping", "tcp", "http"]), ("tcp: '127.0.0.1:22'", ["ping"]),
    ("tcp: '127.0.0.1:3306'", ["ping"]),
  ])
  func asksOnlyHarmlessQuestions(probe: String, kinds: [String]) throws {
    #expect(try FakeSite(probe: probe).run().steps.first?.measurements.map(\.kind.rawValue) == kinds)
  }

  @Test func planNamesAllThatIsAffected() throws {
    let site = try FakeSite(db: "hooks: { master: [/bin/fence, secret] }")
    let hook = HookReport(
      name: "master",
      command: ["/bin/fence", "secret"],
      user: "root",
      last: nil,
      runningSince: nil,
      waiting: 0
    )
    site.edit = {
      $1.groups["db"]?.hooks = [hook]
      $1.groups["db"]?.connections = 41
    }
    (site.options.faults, site.options.allowsHooks, site.options.isDryRun) = ([.stop], true, true)
    let plan = try site.run().plan.joined()
    for part in ["also move db", "/bin/fence", "now 41"] { #expect(plan.contains(part)) }
    #expect(!plan.contains("secret"))
  }
}
