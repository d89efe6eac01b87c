// Runs the recovery recipes of Docs/Guide/Troubleshooting.md, with the lab's names in place of the printed ones.

import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite struct RecipeTests {
    /// Runs the manual's block that has these words. The lab stands in for systemd and SSH.
    private func follow(_ words: String, on host: Host, of pair: Cluster<DaemonPlan>) throws {
      for line in try Guide("Troubleshooting.md").block(with: words).split(separator: "\n").map(String.init) {
        switch line {
        case "systemctl stop batond": if pair.status(of: host) != nil { try pair.end(host, by: SIGTERM) }
        case "systemctl start batond": try pair.start(on: host)
        case "baton check": #expect(try pair.check(on: host).status == 0)
        case _ where line.hasPrefix("scp "):
          let copy = String(line.dropFirst()).replacing("beta:/etc/baton", with: pair.beta.directory)
          try pair.lab.shell(on: host, copy.replacing("/etc/baton", with: host.directory))
          try pair.lab.shell(on: host, "sed -i 's/^node: .*/node: \(host.name)/' \(pair.configurationPath(on: host))")
        default:
          try #require(!line.hasPrefix("systemctl"), "the lab cannot run \(line)")
          let command = line.replacing("192.0.2.10", with: Lab.virtualAddress).replacing("-shop", with: "-lab")
          // One arping fails when nobody replies, as is usual for an announcement.
          try pair.lab.shell(on: host, line.hasPrefix("arping") ? command + " || [ $? = 1 ]" : command)
        }
      }
    }

    private func clientIsAnswered(_ pair: Cluster<DaemonPlan>) -> Bool {
      (try? pair.lab.shell(in: pair.lab.clientNamespace, "ping -c 1 -W 1 \(Lab.virtualAddress)")) != nil
    }

    @Test func forcedVIP() throws {
      try Cluster.settled { pair in
        // Only an announcement can correct the client's ARP entry in time.
        let neighbours = "/proc/sys/net/ipv4/neigh/*/delay_first_probe_time"
        try pair.lab.shell(in: pair.lab.clientNamespace, "for file in \(neighbours); do echo 600 >$file; done")
        #expect(clientIsAnswered(pair))
        // A killed daemon leaves its closed gate behind.
        try pair.end(pair.beta, by: SIGKILL)
        try pair.end(pair.alpha, by: SIGTERM)
        try follow("ip address replace", on: pair.beta, of: pair)
        #expect(!clientIsAnswered(pair))
        let isIputils = try pair.lab.shell(on: pair.beta, "arping -V 2>&1 || true").contains("iputils")
        try follow(isIputils ? "arping -U -c 3 -I" : "arping -U -c 3 -i", on: pair.beta, of: pair)
        #expect(clientIsAnswered(pair))

        try follow("ip address del", on: pair.beta, of: pair)
        try pair.wait(for: "beta to serve") { pair.group(on: pair.beta)?.state == .master && clientIsAnswered(pair) }
      }
    }

    @Test func restoredHost() throws {
      var plan = DaemonPlan()
      plan.virtualAddresses.append("10.77.0.101/24")
      try Cluster.settled(plan) { pair in
        try pair.end(pair.alpha, by: SIGTERM)
        try pair.wait(for: "beta to take over") { pair.group(on: pair.beta)?.state == .master }
        try pair.write(DaemonPlan(), on: pair.beta)
        try pair.reload(pair.beta)
        try pair.start(on: pair.alpha)
        try pair.wait(for: "alpha to join") { pair.group(on: pair.alpha)?.state == .backup }
        try pair.expectToLast("the removed VIP stays away") { !pair.has("10.77.0.101", pair.alpha) }

        try follow("scp ", on: pair.alpha, of: pair)
        try pair.waitUntilSettled(master: pair.alpha)
        #expect(pair.status(of: pair.alpha)?.configuration == pair.status(of: pair.beta)?.configuration)
        #expect(!pair.has("10.77.0.101", pair.alpha))
        #expect(clientIsAnswered(pair))
      }
    }
  }
}
