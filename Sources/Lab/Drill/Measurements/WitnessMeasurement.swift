// What a witness costs that votes in one cluster, and in many. Each cluster has two hosts that serve an address, so there is as much to
// answer as there ever is while nothing happens.

import Base
import Election
import Settings
import Testbed

package struct WitnessMeasurement: Sendable {
  let agent: Baton
  /// How many clusters it votes in, for each measurement.
  package var loads = [1, 50]
  package var interval = ClusterSettings.defaultInterval
  package var duration: Duration = .seconds(60)

  package init(agent: Baton) { self.agent = agent }

  /// Measures each load in a fresh lab.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var findings: [Finding] = []
    for clusters in loads {
      narrate("witness: \(clusters) cluster(s), \(duration.readable) of rest")
      let lab = try Lab(workspace: workspace)
      defer { lab.tearDown() }
      findings.append(try measure(clusters, in: lab))
    }
    return findings
  }

  private func measure(_ clusters: Int, in lab: Lab) throws(DrillError) -> Finding {
    let witness = lab.hosts[0]
    try Files.write(Baton.freshKey(), to: lab.directory + "/key", mode: 0o600)
    var (agents, hosts): ([ChildProcess], [Host]) = ([], [])
    defer {
      for agent in agents { agent.end() }
      for host in hosts { Workspace.removeNamespace(host.namespace) }
    }
    let files = witness.directory + "/clusters"
    try Files.makeDirectory(files)
    for number in 0..<clusters {
      try Files.write(configuration(number, of: "witness", in: lab), to: "\(files)/c\(number).yaml")
      for name in ["alpha", "beta"] {
        let host = try lab.addHost(
          name,
          number: 10 + 2 * number + (name == "alpha" ? 0 : 1),
          address: address(of: name, number)
        )
        hosts.append(host)
        let file = host.directory + "/baton.yaml"
        try Files.write(configuration(number, of: name, in: lab), to: file)
        agents.append(try agent.start(["--config", file, "--runtime-directory", host.directory], on: host, in: lab))
      }
    }
    let directory = witness.directory + "/run"
    let process = try agent.start(["--witness", files, "--runtime-directory", directory], on: witness, in: lab)
    agents.append(process)
    try awaitMasters(on: hosts.filter { $0.name == "alpha" })
    // Announcements go on for some seconds.
    MonotonicClock.sleep(for: .seconds(8))
    let (share, memory) = ResourceUse.measure(process.family, for: duration)
    let own = Double(process.family.reduce(0) { $0 + ProcessTable.memory(of: $1.pid).anonymous }) / 1_024
    let (mostShare, mostMemory) = clusters == 1 ? (0.2, 10.0) : (1.0, 20.0)
    return Finding(
      subject: "a witness in \(clusters) cluster\(clusters == 1 ? "" : "s")",
      measured: "\(ResourceUse.hundredths(share)) % of a core, \(ResourceUse.hundredths(memory)) MiB resident, "
        + "\(ResourceUse.hundredths(own)) MiB of it its own",
      budget: "≤ \(mostShare) %, ≤ \(Int(mostMemory)) MiB",
      passed: share <= mostShare && memory <= mostMemory,
      figures: ["processorPercent": share, "residentMiB": memory, "anonymousMiB": own]
    )
  }

  /// Waits until these hosts have the address of their cluster.
  private func awaitMasters(on hosts: [Host]) throws(DrillError) {
    let isMaster = { (host: Host) in
      let listing = try? Tool.run(["ip", "-n", host.namespace, "-4", "-oneline", "address", "show", "dev", "eth0"])
      return (listing ?? "").utf8.count { $0 == UInt8(ascii: "\n") } > 1
    }
    guard MonotonicClock.wait(atMost: .seconds(60), every: .milliseconds(200), until: { hosts.allSatisfy(isMaster) })
    else {
      throw DrillError("start", "\(hosts.count) clusters", "\(hosts.count { !isMaster($0) }) have no master")
    }
  }

  private func address(of name: String, _ cluster: Int) -> String {
    switch name {
    case "alpha": "10.77.0.\(10 + 2 * cluster)"
    case "beta": "10.77.0.\(11 + 2 * cluster)"
    // The same in all clusters.
    default: "10.77.0.1"
    }
  }

  private func configuration(_ number: Int, of host: String, in lab: Lab) -> String {
    let nodes = ["alpha", "beta", "witness"].map { "\($0): { address: \(address(of: $0, number)) }" }
    return """
      cluster: c\(number)
      node: \(host)
      key-file: \(lab.directory)/key
      heartbeat: { interval: \(interval.nanoseconds / 1_000_000)ms }
      safety: quorum
      nodes: { \(nodes.joined(separator: ", ")) }
      groups:
        web: { virtual-addresses: [10.77.0.\(number + 150)/24 on eth0], priority: { alpha: 200, beta: 100 } }

      """
  }
}
