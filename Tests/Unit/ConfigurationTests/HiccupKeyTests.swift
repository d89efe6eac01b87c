// `ride-through` and `heartbeat.timeout`: their defaults, where they are refused, and what is advised.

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

@Suite struct HiccupKeyTests {
  @Test func `ride-through is on by default, and only an explicit one changes the fingerprint`() throws {
    let files = try ["", ", ride-through: 0s", ", ride-through: 5s"].map { try read($0).settings }
    #expect(files.map { $0.groups[0].rideThrough } == [.seconds(3), .zero, .seconds(5)])
    var released = files[0]
    released.groups[0].rideThrough = .zero
    #expect(released.fingerprint == files[0].fingerprint && Set(files.map(\.fingerprint)).count == 3)
    #expect(TimeoutAdvice(files[0]) == nil)
  }

  @Test(arguments: [", preempt: false", ", hooks: { master: /bin/true }", ", provider: [/bin/cloud]"])
  func `side effects turn the default off, and a timeout is advised`(keys: String) throws {
    let file = try read(keys)
    #expect(file.settings.groups[0].rideThrough == .zero)
    #expect(ConfigurationReport(file).lines.contains { $0.contains("timeout: 3s") })
    #expect(try read(keys + ", ride-through: 2s").settings.groups[0].rideThrough == .seconds(2))
    #expect(try TimeoutAdvice(read(keys, top: "heartbeat: { timeout: 1s }").settings) == nil)
  }

  @Test(arguments: [("", true), (", preempt: false", true), (vrrp, false), (", direct-return: true", false)])
  func `hooks get ride-through as the alternative wherever it is accepted`(keys: String, isNamed: Bool) throws {
    let lines = ConfigurationReport(try read(keys + ", hooks: { master: /bin/true }")).lines
    #expect(lines.contains { $0.contains("heartbeat: { timeout:") })
    #expect(lines.contains { $0.contains("harmless to repeat, `ride-through: 3s`") } == isNamed)
  }

  @Test(arguments: [
    (vrrp, "", "VRRP has no handover"), ("", "gate: off", "needs nf_tables"),
    (", direct-return: true", "", "real servers"),
    (", probes: { db: { redis: 127.0.0.1:6379, role: primary } }", "", "role decides"),
  ])
  func `it is refused where it cannot work`(keys: String, top: String, cause: String) throws {
    #expect(complaint(keys + ", ride-through: 1s", top: top).contains(cause))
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
