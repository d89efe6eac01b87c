// What a probe of a database's role implies for its group, and what is said of probes that harm MySQL.

import ConfigFile
import Health
import Settings
import Testing

private func file(_ probe: String, _ keys: String = "") -> String {
  """
  cluster: db
  key-file: key
  nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
  groups:
    db:
      virtual-addresses: [192.0.2.10/24 on eth0]
      priority: { alpha: 200, beta: 100 }
      probes: { db: { \(probe) }, port: { tcp: 127.0.0.1:80 } }
      \(keys)
  """
}

private func group(_ probe: String, _ keys: String = "") throws -> GroupSettings {
  try parse(file(probe, keys)).settings.groups[0]
}

private let patroni: String = #"http: "http://127.0.0.1:8008/primary", role: primary"#
private let redis: String = "redis: 127.0.0.1:6379, role: master"

@Suite struct RoleTests {
  @Test(arguments: [
    patroni, redis, "redis: 127.0.0.1:6379, role: primary", "postgres: 127.0.0.1:5432, role: primary",
    "mysql: 127.0.0.1:3306, role: primary",
  ])
  func `a group that needs a primary drops and never preempts`(probe: String) throws {
    let group: GroupSettings = try group(probe)
    #expect(group.followsPrimary && !group.preempt && group.whenAllFail == .drop && group.probes[0].rise == 1)
    #expect(complaints(about: file(probe)).isEmpty)
  }

  @Test(arguments: ["redis: 127.0.0.1:6379, role: replica", "mysql: 127.0.0.1:3306, galera: synced"])
  func `priorities choose among replicas and Galera's nodes`(probe: String) throws {
    let group: GroupSettings = try group(probe)
    #expect(!group.followsPrimary && group.preempt && group.whenAllFail == .drop)
  }

  @Test func `a role that the group can do without changes nothing of it`() throws {
    for group in [try group(patroni + ", weight: -150"), try group(patroni, "require: { any: [db, port] }")] {
      #expect(!group.followsPrimary && group.preempt && group.whenAllFail == .keep)
    }
    #expect(try group(patroni, "require: { all: [db, port] }").followsPrimary)
  }

  @Test func `what is written is honoured or refused`() throws {
    #expect(try group(patroni + ", rise: 3").probes[0].rise == 3)
    #expect(try group(patroni, "when-all-fail: keep").whenAllFail == .keep)
    #expect(complaints(about: file(patroni, "when-all-fail: keep")).joined().contains("on a demoted one"))
    #expect(complaints(about: file(patroni, "preempt: false")).isEmpty)
    #expect(complaints(about: file(patroni + ", method: HEAD")).joined().contains("has no body"))
    for keys in ["preempt: true", "preempt-delay: 5s"] {
      #expect(complaints(about: file(patroni, keys)).joined().contains("error: `preempt"))
      #expect(complaints(about: file(redis, keys)).joined().contains("warning: `preempt"))
    }
  }

  @Test func `a file of the first release keeps its fingerprint`() throws {
    let settings: ClusterSettings = try parse(file(redis)).settings
    var former: ClusterSettings = settings
    (former.groups[0].preempt, former.groups[0].whenAllFail, former.groups[0].formerPolicy) = (true, .keep, nil)
    (former.groups[0].probes[0].rise, former.groups[0].probes[0].formerRise) = (2, nil)
    #expect(settings.fingerprint == former.fingerprint)
  }

  @Test func `a bare connection to MySQL is warned of`() {
    let service: String = "services: { sql: { port: 3306, servers: [10.0.0.11, 10.0.0.12] } }"
    let about: (String) -> [String] = { complaints(about: $0).filter { $0.contains("without a login") } }
    #expect(about(file("tcp: 127.0.0.1:3306")).joined().contains("aborted connection"))
    #expect(about(file("tcp: 127.0.0.1:3306, peers: both")).joined().contains("block a host"))
    #expect(about(file("tcp: 127.0.0.1:3307", service)).count == 1)
    #expect(about(file("mysql: 127.0.0.1:3306")).isEmpty)
  }
}
