// Docs/Guide/TwoSites.md: its file with the lab's addresses, its table of failures, and its steps.

import Control
import Drill
import Testbed
import Testing

@Suite("The guide to two sites", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct TwoSitesGuideTests {
  @Test("East is lost, the operator moves to west, and later back")
  func loseSite() throws {
    try Sites.inLab { sites in
      let cluster: Cluster<RoutedPlan> = sites.cluster
      try sites.lose([cluster.alpha])
      try cluster.awaitService(by: cluster.beta)
      try sites.lose([cluster.beta])
      try sites.expectWaitingMove()
      try sites.run("baton handover web --to gamma", on: sites.gamma)
      try cluster.awaitService(by: sites.gamma)

      for host in sites.west + [sites.witness] {
        try sites.write(on: host, isWestActive: true)
        try sites.run("baton reload", on: host)
      }
      try cluster.heal()
      // East still has its old file.
      for host in sites.east { try cluster.start(on: host) }
      try sites.awaitEverybody()
      try cluster.expectToLast("west serves", for: .seconds(1)) { sites.masters == [sites.gamma] }
      #expect(cluster.status(of: cluster.alpha)?.groups.first?.handoverOnly?.differing == ["alpha", "beta"])
      try sites.lose([sites.gamma])
      try cluster.awaitService(by: sites.delta)

      try cluster.baton(cluster.alpha, "handover", "web", "--to", "alpha")
      try cluster.awaitService(by: cluster.alpha)
    }
  }

  @Test("East serves while it reaches the witness, and does not take the VIP back after a partition")
  func partitions() throws {
    try Sites.inLab { sites in
      let cluster: Cluster<RoutedPlan> = sites.cluster
      for host in sites.east { try cluster.inject(.cut(host, from: sites.west)) }
      try cluster.expectToLast("east serves", for: .seconds(3)) { sites.masters == [cluster.alpha] }
      #expect(throws: DrillError.self) { try sites.run("baton handover web --to gamma", on: sites.gamma) }
      #expect(sites.masters == [cluster.alpha])

      for host in sites.east { try cluster.inject(.cut(host, from: [sites.witness])) }
      try sites.expectWaitingMove()
      try sites.run("baton handover web --to gamma", on: sites.gamma)
      try cluster.awaitService(by: sites.gamma)

      try cluster.heal()
      try sites.awaitEverybody()
      try cluster.expectToLast("west serves", for: .seconds(3)) { sites.masters == [sites.gamma] }
    }
  }

  @Test("Without a majority the operator cannot move the VIP")
  func loseTwoSites() throws {
    try Sites.inLab { sites in
      try sites.lose(sites.east + [sites.witness])
      try sites.cluster.wait(for: "west to notice") { sites.liveNodes(seenBy: sites.gamma) == 2 }
      #expect(throws: DrillError.self) { try sites.run("baton handover web --to gamma", on: sites.gamma) }
      try sites.cluster.expectToLast("nobody serves", for: .seconds(1)) { sites.masters.isEmpty }
    }
  }
}

/// Five hosts that are set up as the guide says.
private struct Sites {
  let cluster: Cluster<RoutedPlan>
  let guide: Guide

  var gamma: Host { cluster.hosts[2] }
  var delta: Host { cluster.hosts[3] }
  var witness: Host { cluster.hosts[4] }
  var east: [Host] { [cluster.alpha, cluster.beta] }
  var west: [Host] { [gamma, delta] }
  var masters: [Host] { (east + west).filter { cluster.status(of: $0)?.groups.first?.state == .master } }

  /// Gives a lab to a test in which alpha serves.
  static func inLab(_ body: (Sites) throws -> Void) throws {
    var plan = RoutedPlan()
    (plan.size, plan.hasWitness, plan.virtualAddresses) = (5, true, [RoutedLab.virtualAddresses[0]])
    try Cluster.inRoutedLab(plan) { cluster in
      let sites = Sites(cluster: cluster, guide: try Guide("TwoSites.md"))
      for host in cluster.hosts { try sites.write(on: host, isWestActive: false) }
      try cluster.startDaemons()
      try sites.awaitEverybody()
      // Without preemption, beta stays master if it was ready first.
      try cluster.wait(for: "alpha to be master") {
        if sites.masters == [cluster.beta] { _ = try? cluster.baton(cluster.alpha, "handover", "web") }
        return sites.masters == [cluster.alpha]
      }
      try cluster.awaitService(by: cluster.alpha)
      try body(sites)
    }
  }

  func write(on host: Host, isWestActive: Bool) throws {
    var lines: [String] = try guide.block(with: "cluster:").split(separator: "\n").map(String.init)
    for (index, node) in cluster.hosts.enumerated() {
      let (site, number): (Int, Int) = (index / 2 + 1, index % 2 + 11)
      let line: Int = try #require(lines.firstIndex { $0.hasPrefix("  \(node.name):") })
      lines[line] = lines[line].replacing("10.\(site).0.\(number),", with: node.addresses[0] + ",")
        .replacing("10.\(site).0.1,", with: cluster.lab.gateways(of: node)[0] + ",")
    }
    if isWestActive {
      let changed: String = try guide.block(with: "handover-only: [alpha")
      let line: Int = try #require(lines.firstIndex { $0.contains("handover-only") })
      lines[line] = "    " + changed.drop { $0 == " " }.prefix { $0 != "\n" }
    }
    let text: String = (["node: \(host.name)"] + lines).joined(separator: "\n") + "\n"
    try cluster.write(text: text.replacing("/etc/baton/key", with: "key"), on: host)
  }

  /// Runs one of the guide's commands.
  @discardableResult
  func run(_ command: String, on host: Host) throws -> String {
    try #require(guide.text.contains("    \(command)\n"), "the guide has no \(command)")
    // A witness has a directory for each of its clusters.
    let place: String =
      " --runtime-directory " + cluster.agent.runtimeDirectory(of: host) + (host == witness ? "/shop" : "")
    return try cluster.lab.shell(on: host, cluster.agent.tool + command.dropFirst("baton".count) + place)
  }

  /// Simulates a power failure of some hosts.
  func lose(_ hosts: [Host]) throws {
    for host in hosts {
      try cluster.inject(.powerOff(host))
      cluster.daemons[host]?.end()
    }
  }

  func liveNodes(seenBy host: Host) -> Int { cluster.status(of: host)?.nodes.count { $0.state == .alive } ?? 0 }

  /// Waits until all hear each other, and the servers have their sessions.
  func awaitEverybody() throws {
    try cluster.wait(for: "all nodes and sessions", atMost: .seconds(40)) {
      (east + west).allSatisfy {
        liveNodes(seenBy: $0) == 5 && cluster.status(of: $0)?.bgp?.sessions.first?.isUp == true
      }
    }
  }

  /// Checks that no node serves, and that the status tells the operator what to do.
  func expectWaitingMove() throws {
    try cluster.wait(for: "the warning") { cluster.status(of: gamma)?.groups.first?.pendingMove?.node == "gamma" }
    try cluster.expectToLast("nobody serves", for: .seconds(1)) { masters.isEmpty }
    #expect(cluster.server(at: RoutedLab.virtualAddresses[0]) == nil)
    let place: String = cluster.agent.runtimeDirectory(of: gamma)
    let status: String = try Cluster.baton(["status", "web", "--runtime-directory", place]).output
    #expect(status.contains("baton handover web --to gamma"), "\(status)")
  }
}
