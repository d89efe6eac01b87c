// A host has addresses and interfaces for other ends than Baton's: they are left alone, and virtual addresses follow what becomes
// of them.

import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("The host's own addresses and interfaces")
  struct DaemonHostTests {
    private static let address = Lab.virtualAddress

    @Test("An address that the host has by itself stays, and bars the host from the group until it is gone")
    func ownAddress() throws {
      try Cluster.inLab { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        try pair.ip(alpha.namespace, "addr", "add", Self.address + "/24", "dev", "eth0")
        for host in pair.hosts {
          try pair.write(DaemonPlan(), on: host)
          try pair.start(on: host)
        }
        try pair.wait(for: "beta to be master") { pair.group(on: beta)?.state == .master }
        try pair.wait(for: "alpha to say what bars it") {
          let group = pair.group(on: alpha)
          return group?.state == .fault && group?.reason.contains("is already configured on this host") ?? false
        }
        #expect(pair.line(about: Self.address, on: alpha)?.contains(Self.address + "/24") == true)
        try pair.ip(alpha.namespace, "addr", "del", Self.address + "/24", "dev", "eth0")
        try pair.waitUntilSettled(master: alpha)
      }
    }

    @Test("An interface that is renamed gives its addresses up, with a gate and without", arguments: [true, false])
    func renamed(isGated: Bool) throws {
      var plan = DaemonPlan()
      plan.isGated = isGated
      try Cluster.settled(plan) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        try pair.ip(alpha.namespace, "link", "set", "eth0", "name", "lan0")
        try pair.wait(for: "beta to take over") {
          pair.group(on: beta)?.state == .master && pair.has(Self.address, beta)
        }
        #expect(try !pair.ip(alpha.namespace, "-o", "addr").contains(" \(Self.address)/"))
        try pair.ip(alpha.namespace, "link", "set", "lan0", "name", "eth0")
        try pair.waitUntilSettled(master: alpha)
      }
    }
  }
}
