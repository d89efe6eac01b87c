// `ride-through`, `run-hooks` and `heartbeat.timeout`: their defaults, where they are refused, and what is advised.

import ConfigText
import Base
import ConfigFile
import Settings
import Testing

private func read(_ keys: String = "", top: String = "") throws -> NodeConfiguration {
  let text = """
    cluster: web
    key-file: key
    \(top)
    nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
    groups:
      web: { virtual-addresses: [192.0.2.10/24 on eth0], priority: { alpha: 200, beta: 100 }\(keys) }
    """
  return try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha")
}

private func complaint(_ keys: String = "", top: String = "") -> String {
  do {
    _ = try read(keys, top: top)
    return ""
  } catch {
    return "\(error)"
  }
}

private let vrrp = ", protocol: vrrp, virtual-router: 51"
private let hook = ", hooks: { master: /bin/true }"
private let interval = "heartbeat: { interval: 100ms }"
private let whenFinal = ", run-hooks: when-final"

@Suite struct HiccupKeyTests {
  @Test func `ride-through is on by default, and only an explicit one changes the fingerprint`() throws {
    let files = try ["", ", ride-through: 0s", ", ride-through: 5s"].map { try read($0).settings }
    #expect(files.map { $0.groups[0].rideThrough } == [.seconds(3), .zero, .seconds(5)])
    var released = files[0]
    released.groups[0].rideThrough = .zero
    #expect(released.fingerprint == files[0].fingerprint && Set(files.map(\.fingerprint)).count == 3)
    #expect(TimeoutAdvice(files[0]) == nil)
  }

  @Test(arguments: [hook, hook + ", run-hooks: at-once", ", provider: [/bin/cloud]"])
  func `side effects turn the default off, and beside an interval a timeout is advised`(keys: String) throws {
    #expect(try TimeoutAdvice(read(keys).settings) == nil)
    let file = try read(keys, top: interval)
    #expect(file.settings.groups[0].rideThrough == .zero)
    #expect(ConfigurationReport(file).lines.contains { $0.contains("timeout: 3s") })
    #expect(try read(keys + ", ride-through: 2s").settings.groups[0].rideThrough == .seconds(2))
    #expect(try TimeoutAdvice(read(keys, top: "heartbeat: { timeout: 1s }").settings) == nil)
  }

  @Test(arguments: [("", true), (", preempt: false", true), (vrrp, false), (", direct-return: true", false)])
  func `hooks get when-final as the alternative wherever it is accepted`(keys: String, isNamed: Bool) throws {
    let lines = ConfigurationReport(try read(keys + ", hooks: { master: /bin/true }", top: interval)).lines
    #expect(lines.contains { $0.contains("heartbeat: { timeout:") })
    #expect(lines.contains { $0.contains("only notify or restart, `run-hooks: when-final` keeps") } == isNamed)
  }

  @Test(
    arguments: [
      (", hooks: { before-promote: /bin/true }", "harmless to repeat, `ride-through: 3s` keeps"),
      (hook + ", provider: [/bin/cloud]", "`run-hooks: when-final` with `ride-through: 3s`"),
      (hook + ", ride-through: 0s", "`run-hooks: when-final` with `ride-through: 3s`"),
    ] as [(String, String)]
  )
  func `when-final alone is not advised where it would be refused`(keys: String, advice: String) throws {
    let settings = try read(keys).settings
    #expect(TimeoutAdvice.alternative(for: settings)?.contains(advice) == true)
  }

  @Test(arguments: [", preempt: false", hook + whenFinal])
  func `ride-through stays on where a hiccup has no side effect`(keys: String) throws {
    let file = try read(keys)
    #expect(file.settings.groups[0].rideThrough == .seconds(3))
    #expect(TimeoutAdvice(file.settings) == nil)
    #expect(ConfigurationReport(file).lines.contains { $0.contains("runs no state hook") } == keys.contains(whenFinal))
  }

  @Test func `at-once is the default, and when-final changes the fingerprint`() throws {
    let files = try ["", ", run-hooks: at-once", whenFinal].map { try read(hook + $0).settings }
    #expect(files[0].groups == files[1].groups)
    #expect(files[0].fingerprint != files[2].fingerprint)
    #expect(complaint(", run-hooks: later").contains("expected `at-once` or `when-final`"))
  }

  @Test(arguments: [
    (", ride-through: 0s", "`ride-through: 0s` turns off"),
    (", provider: [/bin/cloud]", "off by default with `provider`"),
    (", hooks: { before-promote: /bin/true }", "cannot delay `before-promote`"),
    (", ride-through: 3s, hooks: { before-release: /bin/true }", "cannot delay `before-release`"),
  ])
  func `when-final is refused without ride-through or with an awaited hook`(keys: String, cause: String) {
    #expect(complaint(keys + whenFinal).contains(cause))
    #expect(complaint(keys + ", run-hooks: at-once") == "")
  }

  @Test func `a provider with an explicit ride-through may have when-final`() {
    #expect(complaint(", provider: [/bin/cloud], ride-through: 3s" + whenFinal) == "")
  }

  @Test(arguments: [
    (vrrp, "", "VRRP has no handover"), ("", "gate: off", "needs nf_tables"),
    (", direct-return: true", "", "real servers"),
    (", probes: { db: { redis: 127.0.0.1:6379, role: primary } }", "", "role decides"),
  ])
  func `it is refused where it cannot work`(keys: String, top: String, cause: String) throws {
    #expect(complaint(keys + ", ride-through: 1s", top: top).contains(cause))
    #expect(complaint(keys + whenFinal, top: top).contains(cause))
    #expect(try read(keys, top: top).settings.groups[0].rideThrough == .zero)
    #expect(complaint(keys + ", ride-through: 0s", top: top) == "")
  }

  @Test func `a timeout is the lease, and each node's own`() throws {
    let (plain, patient) = (try read().settings, try read(top: "heartbeat: { timeout: 3s }").settings)
    #expect(plain.timing.lease == .milliseconds(175) && patient.interval == plain.interval)
    #expect((Duration.seconds(3) ... .milliseconds(3001)).contains(patient.timing.lease))
    #expect(patient.addressLifetime.valid > patient.timing.lease && patient.fingerprint == plain.fingerprint)
  }

  @Test func `the shortest timeout can be written, and changes no time`() throws {
    let fixed = try read(top: "heartbeat: { timeout: 175ms }")
    #expect(try fixed.settings.timing == read().settings.timing && fixed.warnings.isEmpty)
    #expect(!ConfigurationReport(fixed).lines.contains { $0.contains("after a stall") })
  }

  @Test func `a timeout that cannot be honoured is refused`() throws {
    #expect(complaint(top: "heartbeat: { interval: 2s, timeout: 3s }").contains("1.75 intervals"))
    #expect(complaint(vrrp, top: "heartbeat: { timeout: 3s }").contains("another router takes over"))
    let advised = TimeoutAdvice.timeout(for: try read(vrrp).settings)
    #expect(
      advised > .seconds(1)
        && complaint(vrrp, top: "heartbeat: { timeout: \(advised.nanoseconds / 1_000_000)ms }") == ""
    )
  }
}
