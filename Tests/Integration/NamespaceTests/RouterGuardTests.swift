// Two routers that know of each other by VRRP alone: each is the only node of its own cluster.

import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite("The guards of a VRRP group")
  struct RouterGuardTests {
    private static let address: String = Lab.virtualAddress

    private func start(
      _ host: Host,
      _ pair: Cluster<DaemonPlan>,
      _ addresses: [String] = [Lab.virtualAddress],
      keys: String = "",
      vrrp: String = ""
    ) throws {
      let list: String = addresses.map { "\"\($0)/\($0.contains(":") ? 64 : 24) on eth0\"" }.joined(separator: ", ")
      let text: String = """
        cluster: \(host.name)
        node: \(host.name)
        key-file: key
        heartbeat: { interval: 300ms }
        nodes: { \(host.name): { address: \(host.addresses[0]) } }
        groups:
          web:
            protocol: vrrp
            virtual-router: 51
            vrrp: { \(vrrp) interval: 400ms }
            virtual-addresses: [\(list)]
            priority: { \(host.name): \(host == pair.alpha ? 200 : 100) }
            \(keys)

        """
      try Files.write(text, to: pair.configurationPath(on: host))
      try pair.start(on: host)
    }

    private func waitForAlpha(_ pair: Cluster<DaemonPlan>) throws {
      try pair.wait(for: "alpha to be master, and beta to hear it") {
        let backup = pair.group(on: pair.beta)
        return pair.group(on: pair.alpha)?.state == .master && backup?.state == .backup && backup?.master != nil
      }
    }

    private func waitForFault(of host: Host, _ pair: Cluster<DaemonPlan>, _ cause: String) throws {
      try pair.wait(for: "\(host.name) to say: \(cause)") {
        pair.group(on: host).map { $0.state == .fault && $0.reason.contains(cause) } ?? false
      }
    }

    @Test("A host without an address to send from, or whose firewall refuses, is in fault until that is over")
    func unavailable() throws {
      try Cluster.inLab { pair in
        let (alpha, beta): (Host, Host) = (pair.alpha, pair.beta)
        for host in pair.hosts { try start(host, pair) }
        try waitForAlpha(pair)
        try pair.ip(beta.namespace, "address", "del", beta.addresses[0] + "/24", "dev", "eth0")
        try waitForFault(of: beta, pair, "eth0 has no IPv4 source address")
        try pair.expectToLast("beta takes nothing", for: .seconds(2)) { !pair.has(Self.address, beta) }
        try pair.ip(beta.namespace, "address", "add", beta.addresses[0] + "/24", "dev", "eth0")
        try waitForAlpha(pair)

        let rules: String = "table ip wall { chain out { type filter hook output priority 0; ip protocol 112 drop; }; }"
        _ = try pair.nft(alpha, rules)
        try waitForFault(of: alpha, pair, "EPERM")
        try pair.wait(for: "beta to take over") { pair.has(Self.address, beta) }
        try pair.expectToLast("alpha takes nothing", for: .seconds(2)) { !pair.has(Self.address, alpha) }
        _ = try pair.nft(alpha, "delete table ip wall")
        try waitForAlpha(pair)
      }
    }

    @Test("A router with the same number counts if it has an address in common", arguments: [false, true])
    func otherAddresses(overlaps: Bool) throws {
      try Cluster.inLab { pair in
        try start(pair.alpha, pair, overlaps ? ["10.77.0.240", Self.address] : ["10.77.0.240"])
        try start(pair.beta, pair)
        let warning: String = overlaps ? "advertises other addresses" : "lists none of the group's addresses"
        let isRight: () -> Bool = {
          guard let group = pair.group(on: pair.beta) else { return false }
          return group.state == (overlaps ? .backup : .master) && group.warnings.contains { $0.contains(warning) }
        }
        try pair.wait(for: "beta to warn", until: isRight)
        try pair.expectToLast("beta stays so", for: .seconds(2), isRight)
        #expect(pair.log(of: pair.beta).split(separator: "\n").count { $0.contains(warning) } == 1)
      }
    }

    @Test(
      "A switch learns the virtual MAC address with each advertisement",
      arguments: [(Lab.virtualAddress, false), (Lab.virtualAddress, true), ("fd77::100", false)]
    )
    func virtualMAC(address: String, isUnicast: Bool) throws {
      try Cluster.inLab { pair in
        let peers: String = "peers: [\(pair.hosts.map { $0.addresses[0] }.joined(separator: ", "))],"
        let keys: String = "virtual-mac: true\n    announce: { count: 1 }"
        for host in pair.hosts { try start(host, pair, [address], keys: keys, vrrp: isUnicast ? peers : "") }
        try waitForAlpha(pair)
        let mac: String = address.contains(":") ? "00:00:5e:00:02:33" : "00:00:5e:00:01:33"
        let table: [String] = ["ip", "netns", "exec", pair.lab.networkSwitch.namespace, "bridge", "fdb"]
        // More often than the kernel speaks by itself from a new interface.
        for _ in 0..<6 {
          try Tool.run(table + ["replace", mac, "dev", "beta0", "master", "dynamic"])
          try pair.wait(for: "the switch to learn", atMost: .seconds(3)) {
            (try? Tool.run(table + ["show"]))?.contains("\(mac) dev alpha0") ?? false
          }
        }
        #expect(pair.group(on: pair.beta)?.state == .backup)
      }
    }
  }
}
