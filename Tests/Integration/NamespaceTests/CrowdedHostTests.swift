// Tests daemons on a host with many interfaces that no setting concerns.

import Control
import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite("On a crowded host")
  struct CrowdedHostTests {
    @Test("Hundreds of other interfaces come and go, and nothing moves")
    func otherInterfaces() throws {
      try Cluster.settled { pair in
        let mark = try pair.mark()
        let lines = (0..<300).map { "link add v\($0) group 7 up type veth peer name w\($0)\n" }
        _ = try Tool.run(["ip", "-n", pair.alpha.namespace, "-batch", "-"], input: lines.joined())
        try pair.ip(pair.alpha.namespace, "link", "del", "group", "7")
        try pair.expectToLast("alpha has the VIP") { pair.has(Lab.virtualAddress, pair.alpha) }
        pair.expectSameMaster(since: mark)
      }
    }

    @Test("A reload finds an interface that no setting named before")
    func reload() throws {
      try Cluster.settled { pair in
        let mark = try pair.mark()
        var plan = DaemonPlan()
        plan.virtualAddresses.append("198.51.100.5/24 on late0")
        for host in pair.hosts {
          try pair.ip(host.namespace, "link", "add", "late0", "up", "type", "veth", "peer", "name", "late1")
          try pair.ip(host.namespace, "link", "set", "late1", "up")
          try pair.wait(for: "late0 to be up") {
            (try? pair.ip(host.namespace, "link", "show", "late0"))?.contains("state UP") == true
          }
        }
        for host in pair.hosts {
          try pair.write(plan, on: host)
          try pair.reload(host)
        }
        try pair.wait(for: "the new VIP on alpha") {
          (try? pair.ip(pair.alpha.namespace, "address", "show", "late0"))?.contains("198.51.100.5") == true
        }
        pair.expectSameMaster(since: mark)
      }
    }
  }
}
