// Tests the most nodes that a file may name, and a group with more VIPs than the kernel adds at once.

import Base
import Control
import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite("Large clusters")
  struct LargeClusterTests {
    @Test("Sixteen nodes start together, and follow their ranks after a power failure and a stop")
    func sixteenNodes() throws {
      let workspace = try Workspace()
      defer { workspace.close() }
      let lab = try Lab(workspace: workspace)
      let more = try (20..<34).map { try lab.addHost("n\($0)", number: $0, address: "10.77.0.\($0)") }
      let hosts = lab.hosts + more
      var baton = try Baton(directory: BatonTests.programs)
      baton.isPatient = true
      let cluster = try Cluster(of: hosts, in: lab, plan: DaemonPlan(), agent: baton)
      defer { cluster.tearDown() }
      let key = DaemonKey(id: 1)
      let nodes = hosts.map { "\($0.name): { address: \($0.addresses[0]) }" }.joined(separator: ", ")
      let ranks = hosts.enumerated().map { "\($1.name): \(200 - $0)" }.joined(separator: ", ")
      for host in hosts {
        let text = """
          cluster: lab
          node: \(host.name)
          key-file: key
          safety: quorum
          heartbeat: { interval: 1s }
          nodes: { \(nodes) }
          groups:
            web: { virtual-addresses: [\(Lab.virtualAddress)/24 on eth0], priority: { \(ranks) } }

          """
        try cluster.write(keys: [key], on: host)
        try Files.write(text, to: cluster.configurationPath(on: host))
      }
      try cluster.startDaemons()
      func awaitMaster(among living: ArraySlice<Host>) throws {
        try cluster.wait(for: "all to follow \(living.first?.name ?? "")", atMost: .seconds(60)) {
          MonotonicClock.sleep(for: .seconds(1))
          return living.allSatisfy { cluster.group(on: $0)?.master == living.first?.name }
        }
        let holders = try living.filter {
          try !cluster.ip($0.namespace, "-oneline", "address", "show", "to", Lab.virtualAddress).isEmpty
        }
        #expect(holders == Array(living.prefix(1)))
      }
      try awaitMaster(among: hosts[...])
      try cluster.inject(.powerOff(hosts[0]))
      try awaitMaster(among: hosts[1...])
      try cluster.stop(hosts[1])
      try awaitMaster(among: hosts[2...])
    }

    @Test("After a stop, a client has learned the successor's MAC address for each of 600 VIPs")
    func manyVIPs() throws {
      var plan = DaemonPlan()
      let vips = (0..<600).map { "10.88.\($0 / 250).\($0 % 250 + 1)" }
      plan.virtualAddresses += vips.map { $0 + "/32" }
      try Cluster.settled(plan) { pair in
        let client = pair.lab.clientNamespace
        try Tool.run(["ip", "netns", "exec", client, "sysctl", "--write", "net.ipv4.conf.eth0.arp_accept=1"])
        let link = try pair.ip(pair.beta.namespace, "-brief", "link", "show", "eth0")
        let mac = String(link.split(separator: " ")[2])
        try pair.stop(pair.alpha)
        try pair.wait(for: "the client to know all") {
          let table = (try? pair.ip(client, "neighbour", "show", "to", "10.88.0.0/16")) ?? ""
          return table.split(separator: "\n").count { $0.contains(mac) } == vips.count
        }
        let held = try pair.ip(pair.beta.namespace, "-oneline", "address", "show", "to", "10.88.0.0/16")
        #expect(held.split(separator: "\n").count == vips.count)
      }
    }
  }
}
