// Tests `baton check` on hosts that do not match their configuration.

import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("baton check on the host itself")
  struct HostCheckTests {
    /// A misconfiguration of the host, and the expected message.
    struct Mistake: Sendable, CustomTestStringConvertible {
      /// Run on alpha, in its network.
      let command: String
      let words: [String]
      var hazard = "blockedPath"

      var testDescription: String { command }
    }

    @Test("A host that is as it should be is not spoken of")
    func silence() throws {
      try Cluster.inLab { pair in
        try pair.write(DaemonPlan(), on: pair.alpha)
        let result = try pair.check(on: pair.alpha, "--strict")
        #expect(result.status == 0 && !result.output.contains("warning"), "\(result)")
        // Nor while the daemon runs, which has the port and the address.
        try pair.start(on: pair.alpha)
        try pair.wait(for: "alpha to be master") { pair.group(on: pair.alpha)?.state == .master }
        let later = try pair.check(on: pair.alpha, "--strict")
        #expect(later.status == 0 && !later.output.contains("warning"), "\(later)")
      }
    }

    @Test(
      "A mistake of the host is named with its place and the way out; --strict ends with status 5",
      arguments: [
        Mistake(
          command: "ip address add \(Lab.virtualAddress)/24 dev eth0",
          words: [
            "`\(Lab.virtualAddress)` by itself, on `eth0`", "if it is the host's own address, choose another VIP",
          ],
          hazard: "unusableAddress"
        ),
        Mistake(
          command: "sysctl -qw net.ipv4.conf.eth0.arp_ignore=8",
          words: [
            "ARP requests for \(Lab.virtualAddress) on `eth0` get no reply: `arp_ignore` is 8",
            "sysctl net/ipv4/conf/eth0/arp_ignore=1",
          ],
          hazard: "unusableAddress"
        ),
        Mistake(
          command:
            "nft 'add table inet filter; add chain inet filter input { type filter hook input priority 0; policy drop; }; "
            + "add rule inet filter input iif lo accept; add rule inet filter input tcp dport { 22, 80 } accept'",
          words: [
            "drops heartbeats from `beta`: chain `input` of table `inet filter`",
            "nft insert rule inet filter input udp dport 7112 accept",
          ]
        ),
        Mistake(
          command:
            "nft 'add table inet firewalld; add chain inet firewalld filter_INPUT { type filter hook input priority 10; }; "
            + "add rule inet firewalld filter_INPUT reject'",
          words: ["`firewall-cmd --add-port=7112/udp` and `firewall-cmd --permanent --add-port=7112/udp`"]
        ),
        Mistake(
          command: "nft 'add table ip mine; add chain ip mine out { type filter hook output priority 0; }; "
            + "add chain ip mine more; add rule ip mine out meta l4proto udp jump more; add rule ip mine more udp dport 7000-7200 drop'",
          words: ["drops heartbeats to `beta`: chain `out` of table `ip mine`"]
        ),
      ]
    )
    func mistakes(mistake: Mistake) throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        try pair.write(DaemonPlan(), on: alpha)
        _ = try Tool.run(["ip", "netns", "exec", alpha.namespace, "sh", "-c", mistake.command])
        let result = try pair.check(on: alpha)
        let warnings = result.output.split(separator: "\n").filter { $0.contains("warning: ") }
        #expect(result.status == 0 && warnings.count == 1, "\(result)")
        let warning = try #require(warnings.first)
        for word in mistake.words { #expect(warning.contains(word), "\(warning)") }
        #expect(warning.prefix { $0 != " " }.split(separator: ":").count == 3, "a line and a column: \(warning)")
        #expect(try pair.check(on: alpha, "--strict").status == 5)
        #expect(try hazards(pair).map { $0.contains(mistake.hazard) } == [true])
      }
    }

    @Test(arguments: [("all", nil, false), ("eth0", 7, false), ("all", 7, true)] as [(String, Int?, Bool)])
    func `arp_ignore 2 for all interfaces silences a virtual MAC`(scope: String, router: Int?, warns: Bool) throws {
      try Cluster.inLab { pair in
        var plan = DaemonPlan()
        plan.virtualRouter = router
        try pair.write(plan, on: pair.alpha)
        let setting = "net.ipv4.conf.\(scope).arp_ignore=2"
        _ = try Tool.run(["ip", "netns", "exec", pair.alpha.namespace, "sysctl", "-qw", setting])
        #expect(try pair.check(on: pair.alpha).output.contains("`arp_ignore` is 2") == warns)
      }
    }

    private func hazards(_ pair: Cluster<DaemonPlan>, asking addresses: String...) throws -> [Substring] {
      let command = [BatonTests.programs + "/baton", "hazards", pair.configurationPath(on: pair.alpha)] + addresses
      return try Tool.run(["ip", "netns", "exec", pair.alpha.namespace] + command).split(separator: "\n")
    }

    @Test("A neighbour's address and a missing interface are hazards", arguments: ["10.77.0.99/24", "fd77::99/64"])
    func takenAddress(network: String) throws {
      try Cluster.inLab { pair in
        let address = String(network.prefix { $0 != "/" })
        var plan = DaemonPlan()
        plan.virtualAddresses = [network]
        try pair.write(plan, on: pair.alpha)
        try pair.ip(pair.alpha.namespace, "address", "add", "fd77::1/64", "dev", "eth0", "nodad")
        #expect(try hazards(pair, asking: address).isEmpty)
        try pair.ip(pair.beta.namespace, "address", "add", network, "dev", "eth0", "nodad")
        #expect(try hazards(pair).isEmpty)
        #expect(try hazards(pair, asking: address).map { $0.contains("takenAddress") } == [true])
        plan.interface = "eht0"
        try pair.write(plan, on: pair.alpha)
        #expect(try hazards(pair, asking: address).map { $0.contains("unusableAddress") } == [true])
      }
    }

    @Test("An interface that can have no other MAC address is named")
    func virtualMAC() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        var plan = DaemonPlan()
        plan.virtualRouter = 51
        try pair.write(plan, on: alpha)
        #expect(try pair.check(on: alpha, "--strict").status == 0)
        let setting = "net.ipv4.conf.all.arp_filter=1"
        _ = try Tool.run(["ip", "netns", "exec", alpha.namespace, "sysctl", "-qw", setting])
        #expect(try pair.check(on: alpha).output.contains("`arp_filter` is 1 for all interfaces"))
        try pair.ip(alpha.namespace, "link", "add", "br0", "type", "bridge")
        try pair.ip(alpha.namespace, "link", "set", "eth0", "master", "br0")
        #expect(try pair.check(on: alpha).output.contains("`eth0` is a port of a bridge"))
      }
    }

    @Test(
      "A packet filter that may let heartbeats in is not spoken of",
      arguments: [
        "ct state established,related accept", "udp dport { 53, 7112 } accept", "ip saddr 10.77.0.0/24 accept",
      ]
    )
    func openFilter(rule: String) throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        try pair.write(DaemonPlan(), on: alpha)
        try pair.nft(alpha, "add table inet filter")
        try pair.nft(alpha, "add chain inet filter input { type filter hook input priority 0; policy drop; }")
        try pair.nft(alpha, "add rule inet filter input \(rule)")
        let result = try pair.check(on: alpha, "--strict")
        #expect(result.status == 0, "\(result)")
      }
    }

    @Test("Behind filters that only let answers in, both hosts hear each other all the same")
    func statefulFilters() throws {
      try Cluster.inLab { pair in
        for host in pair.hosts {
          try pair.nft(host, "add table inet filter")
          try pair.nft(host, "add chain inet filter input { type filter hook input priority 0; policy drop; }")
          try pair.nft(host, "add rule inet filter input ct state established accept")
          try pair.nft(host, "add rule inet filter input meta l4proto icmp accept")
          try pair.write(DaemonPlan(), on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: pair.alpha)
      }
    }

    @Test("A probe for a process that batond may not see is named")
    func hiddenProcesses() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        var plan = DaemonPlan()
        plan.probes = "{ web: { process: nginx } }"
        try pair.write(plan, on: alpha)
        for (option, isWarned) in [("hidepid=0", false), ("hidepid=2", true)] {
          let script =
            "mount -t proc -o \(option) proc /proc && \(BatonTests.programs)/baton check \(pair.configurationPath(on: alpha)) 2>&1"
          let output = try Tool.run(["ip", "netns", "exec", alpha.namespace, "unshare", "--mount", "sh", "-c", script])
          #expect(output.contains("probe `web` fails unless it runs as root") == isWarned, "\(output)")
        }
      }
    }

    @Test("A program that has the port is named")
    func port() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        try pair.write(DaemonPlan(), on: alpha)
        let script =
          "import socket,time; s=socket.socket(socket.AF_INET,socket.SOCK_DGRAM); s.bind(('',7112)); time.sleep(60)"
        let program = try pair.startProgram(["python3", "-c", script], on: alpha)
        defer { program.end() }
        try pair.wait(for: "the port to be taken") {
          (try? pair.check(on: alpha))?.output.contains(
            "(process \(program.pid)) is using UDP port 7112, the heartbeat port"
          )
            ?? false
        }
      }
    }

    @Test("Two interfaces in one network, of which the kernel would hear only one")
    func returnPath() throws {
      try Cluster.inLab(paths: 2) { pair in
        let alpha = pair.alpha
        var plan = DaemonPlan()
        plan.nodeAddresses = [[alpha.addresses[0], "10.77.0.21"], [pair.beta.addresses[0], "10.77.0.22"]]
        try pair.write(plan, on: alpha)
        try pair.ip(alpha.namespace, "address", "add", "10.77.0.21/24", "dev", "eth1")
        _ = try Tool.run(["ip", "netns", "exec", alpha.namespace, "sysctl", "-qw", "net.ipv4.conf.all.rp_filter=1"])
        let result = try pair.check(on: alpha)
        #expect(result.output.contains("heartbeats from `beta` to 10.77.0.21 are dropped"), "\(result)")
        #expect(result.output.contains("run `sysctl net/ipv4/conf/eth1/rp_filter=2`"), "\(result)")
      }
    }
  }
}
