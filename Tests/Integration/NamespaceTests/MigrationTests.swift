// The guide "From keepalived", step by step: a pair that runs keepalived changes to Baton, and from VRRP to Baton's own election,
// while a client asks all the time.

import Base
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("From keepalived by VRRP", .enabled(if: Tool.find("keepalived") != nil, "needs keepalived"))
  struct MigrationTests {
    @Test("Hosts are exchanged one by one, and then leave VRRP, without an outage or two masters")
    func oneByOne() throws {
      try Cluster.inLab { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        var old = try pair.hosts.map { try startKeepalived(on: $0, in: pair) }
        defer { old.forEach { $0.end() } }
        let file = try importedFile(pair)
        try pair.startServices()
        try pair.wait(for: "keepalived to serve") { pair.has(Lab.virtualAddress, alpha) }
        let watch = try ARPWatch(in: pair.lab)
        let client = try Prober(in: pair.lab.clientNamespace)
        try pair.wait(for: "an answer") { client.isAnswered }

        // 1. The standby changes over, and takes the address from the living master.
        try stop(&old, beta)
        try write(file.replacing("\(beta.name): 100", with: "\(beta.name): 254"), on: beta, in: pair)
        try pair.start(on: beta)
        try pair.wait(for: "the address to move to Baton") {
          pair.has(Lab.virtualAddress, beta) && !pair.has(Lab.virtualAddress, alpha)
        }
        // 2. The former master changes over.
        try stop(&old, alpha)
        try write(file, on: alpha, in: pair)
        try pair.start(on: alpha)
        try pair.wait(for: "alpha to stand by") { pair.group(on: alpha)?.state == .backup }
        #expect(pair.group(on: alpha)?.safety == .vrrp)
        // 3. The standby gets its own priority again, and the address goes back.
        try write(file, on: beta, in: pair)
        try pair.reload(beta)
        try pair.wait(for: "the address to come back") { pair.isHeld(by: alpha) }
        // 4. Both leave VRRP.
        for host in pair.hosts {
          try write(file.split(separator: "\n").filter(isKept).joined(separator: "\n"), on: host, in: pair)
          try pair.reload(host)
          try pair.expectToLast("alpha serves", for: .seconds(5)) { pair.has(Lab.virtualAddress, alpha) }
        }
        try pair.waitUntilSettled(master: alpha)
        #expect(pair.group(on: alpha)?.safety == .available)

        let outage = try client.stop().longestOutage
        let answers = try watch.stop()
        // When a master stops, VRRP needs 0.6 s.
        #expect(outage < .milliseconds(500), "\(outage)")
        #expect(answers.longestTwoHosts < .milliseconds(50), "\(answers.longestTwoHosts)")
      }
    }

    private func isKept(_ line: Substring) -> Bool {
      !["protocol:", "virtual-router:", "vrrp:"].contains { line.drop { $0 == " " }.hasPrefix($0) }
    }

    private func startKeepalived(on host: Host, in pair: Cluster<DaemonPlan>) throws -> ChildProcess {
      let program = try #require(Tool.find("keepalived"))
      let text = """
        vrrp_instance VI_1 {
          state \(host == pair.alpha ? "MASTER" : "BACKUP")
          interface eth0
          virtual_router_id 51
          priority \(host == pair.alpha ? 150 : 100)
          advert_int 1
          authentication {
            auth_type PASS
            auth_pass 1111
          }
          virtual_ipaddress {
            \(Lab.virtualAddress)/\(Lab.prefixLength)
          }
        }

        """
      let path = host.directory + "/keepalived.conf"
      try Files.write(text, to: path)
      let pids = ["--pid", host.directory + "/keepalived.pid", "--vrrp_pid", host.directory + "/vrrp.pid"]
      return try pair.startProgram(
        [program, "--dont-fork", "--vrrp", "--log-console", "--no-syslog", "--use-file", path] + pids,
        on: host
      )
    }

    private func stop(_ processes: inout [ChildProcess], _ host: Host) throws {
      processes[host.number].signal(SIGTERM)
      try #require(processes[host.number].waitForEnd(atMost: .seconds(10)))
    }

    private func importedFile(_ pair: Cluster<DaemonPlan>) throws -> String {
      let result = pair.lab.directory + "/imported.yaml"
      let files = pair.hosts.map { $0.directory + "/keepalived.conf" }
      let nodes = pair.hosts.flatMap { ["--node", "\($0.name)=\($0.addresses[0])"] }
      let (status, output) = try Cluster.baton(
        ["import", "keepalived", "--protocol", "vrrp", "--output", result] + files + nodes
      )
      try #require(status == 0, "\(output)")
      return try #require(Files.text(of: result))
    }

    /// In the lab all hosts have one name.
    private func write(_ text: String, on host: Host, in pair: Cluster<DaemonPlan>) throws {
      try Files.write(
        "node: \(host.name)\n\(text)\n",
        to: pair.configurationPath(on: host)
      )
    }
  }
}

extension String {
  fileprivate func replacing(_ old: String, with new: String) -> String {
    let parts = split(separator: old, maxSplits: 1, omittingEmptySubsequences: false)
    if parts.count != 2 { Issue.record("the file does not contain \(old)") }
    return parts.joined(separator: new)
  }
}
