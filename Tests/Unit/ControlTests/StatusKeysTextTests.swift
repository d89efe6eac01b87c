// `baton status` shows the keys that the tests with daemons assert.

import Control
import Testing

@testable import baton

@Suite struct StatusKeysTextTests {
  @Test func `the overview shows the problems of the host and its groups`() {
    var status = Samples.status
    status.nodes[1].paths[0].problem = "no such address"
    status.journal = JournalReport(lost: 3, problem: "EROFS")
    status.lease.gate = .off
    status.unappliedFile = UnappliedFile(path: "baton.yaml", cause: .unsafe, reason: "cluster cannot change")
    status.groups[0].warnings = ["a route is missing"]
    status.groups[0].primaries = ["alpha", "beta"]
    status.groups[0].primaryConflict = true
    status.groups[1].provider = ProviderReport(program: "/bin/cloud", addresses: [])
    status.groups[1].provider?.failure = ProviderReport.Fault(action: "check", kind: "denied", cause: "bad token")
    let text = statusText(status, on: Canvas())
    for words in [
      "no such address", "3 events could not be kept on disk", "gate (self-fencing) is off",
      "baton.yaml is not in force: cluster cannot change", "web: a route is missing",
      "two primaries", "bad token",
    ] {
      #expect(text.contains(words))
    }
  }

  @Test func `the view of one group shows its details`() {
    var group = Samples.web
    let run = HookReport.Run(
      time: Samples.time,
      succeeded: false,
      result: "timed out after 2 s",
      tookMilliseconds: 2000
    )
    group.hooks = [
      HookReport(name: "master", command: ["true"], user: "root", last: run, runningSince: nil, waiting: 0)
    ]
    group.virtualAddresses[0].virtualMAC = "00:00:5e:00:01:33"
    group.nodes[0].lacking = 1
    group.healthPort = HealthPortReport(port: 62500, listening: true)
    group.warnings = ["a route is missing"]
    var status = Samples.status
    status.groups = [group]
    let text = groupText(group, in: status, on: Canvas())
    for words in [
      "timed out after 2 s", "eth0 as 00:00:5e:00:01:33", "yes, 1 VIP unavailable",
      "health port 62500 is open on alpha", "a route is missing",
    ] {
      #expect(text.contains(words))
    }
  }
}
