// Tests that a host which starts without hearing its peer does not take the group from a working master.

import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Hosts that meet late")
  struct DaemonMeetingTests {
    @Test("Without preemption a host that begins behind a closed switch port leaves the group where it is")
    func slowPort() throws {
      try Cluster.inLab { pair in
        var plan = DaemonPlan()
        plan.preempt = false
        for host in pair.hosts { try pair.write(plan, on: host) }
        try pair.start(on: pair.beta)
        try pair.wait(for: "beta to be master") { pair.group(on: pair.beta)?.state == .master }
        try pair.inject(.pathCut(0))
        try pair.start(on: pair.alpha)
        try pair.wait(for: "alpha to be master, too") { pair.group(on: pair.alpha)?.state == .master }
        try pair.heal()
        try pair.waitUntilSettled(master: pair.beta)
        try pair.expectToLast("beta stays master") { pair.group(on: pair.beta)?.state == .master }
      }
    }

    @Test("A host takes nothing over before its own address is there", arguments: [false, true])
    func lateAddress(isV6: Bool) throws {
      try Cluster.inLab { pair in
        let own = isV6 ? ["fd00:77::1", "fd00:77::2"] : pair.hosts.map { $0.addresses[0] }
        let entry = isV6 ? [own[0] + "/64", "dev", "eth0", "nodad"] : [own[0] + "/24", "dev", "eth0"]
        if isV6 {
          try pair.ip(pair.beta.namespace, "addr", "add", own[1] + "/64", "dev", "eth0", "nodad")
        } else {
          try pair.ip(pair.alpha.namespace, "addr", "del", own[0] + "/24", "dev", "eth0")
        }
        var plan = DaemonPlan()
        plan.nodeAddresses = own.map { [$0] }
        for host in pair.hosts { try pair.write(plan, on: host) }
        try pair.start(on: pair.beta)
        try pair.wait(for: "beta to be master") { pair.group(on: pair.beta)?.state == .master }
        try pair.start(on: pair.alpha)
        try pair.wait(for: "alpha to listen") { pair.group(on: pair.alpha)?.state == .initial }
        try pair.expectToLast("alpha listens") { pair.group(on: pair.alpha)?.state == .initial }
        try Tool.run(["ip", "-n", pair.alpha.namespace, "addr", "add"] + entry)
        try pair.waitUntilSettled(master: pair.alpha)
      }
    }
  }
}
