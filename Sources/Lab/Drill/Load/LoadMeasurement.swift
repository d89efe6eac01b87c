// Runs the rows of `failover-drill measure load`: those that count events side by side, and those that need the processor alone.

import Base
import Testbed

/// Measures some contenders in front of real servers under traffic.
package struct LoadMeasurement: Sendable {
  private let contenders: [LoadContender]
  package var situations: [LoadSituation] = LoadSituation.allCases
  /// How long a service stays full.
  package var duration: Duration = .seconds(60)
  /// How often each throughput is measured, and for how long.
  package var runs: Int = 5
  package var round: Duration = .seconds(1)
  /// The numbers of idle connections, and how long the processor time is measured with each.
  package var sizes: [Int] = [100_000]
  package var window: Duration = .seconds(10)

  package init(contenders: [LoadContender]) {
    self.contenders = contenders
  }

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var programs: [String] = ["nginx", "python3"]
    if situations.contains(where: \.hasProxy) { programs.append("haproxy") }
    if situations.contains(where: { $0.family == .throughput }) { programs.append("wrk") }
    if let missing = programs.first(where: { Tool.find($0) == nil }) {
      throw DrillError("find", missing, "not installed; run etc/dev/install-dependencies test")
    }
    var findings: [Finding] = []
    // Each row shows at once, so that a later error does not lose it.
    func report(_ finding: Finding) {
      narrate("\(finding.subject): \(finding.measured)")
      findings.append(finding)
    }
    for family in LoadSituation.Family.allCases {
      let chosen: [LoadSituation] = situations.filter { $0.family == family }
      guard !chosen.isEmpty else { continue }
      narrate("load: " + chosen.map(\.rawValue).joined(separator: ", "))
      switch family {
      case .full, .fullFails, .busy: try sideBySide(chosen, workspace, narrate, report)
      case .throughput: for situation in chosen { try throughput(situation, workspace).forEach(report) }
      case .cpu:
        for situation in chosen {
          for size in sizes {
            // The variants concern only a product that looks at connections.
            for contender in contenders where situation == .idle || contender.agent.resetsConnections {
              report(try cost(situation, of: contender, size: size, workspace))
            }
          }
        }
      }
    }
    return findings
  }

  /// Builds a settled cluster for each contender in each situation. The caller tears down their labs.
  private func prepare(_ situations: [LoadSituation], _ workspace: Workspace) throws(DrillError) -> [Cluster<LoadSetup>]
  {
    var clusters: [Cluster<LoadSetup>] = []
    do throws(DrillError) {
      for situation in situations {
        for contender in contenders {
          clusters.append(try Cluster(situation, contender, workspace: workspace, number: clusters.count))
        }
      }
      // Building a lab could stall a daemon, whose timeout would then grow.
      for cluster in clusters { try cluster.startDaemons() }
      for cluster in clusters { try cluster.settle() }
    } catch {
      SideBySide.remove(clusters)
      throw error
    }
    return clusters
  }

  private func sideBySide(
    _ situations: [LoadSituation],
    _ workspace: Workspace,
    _ narrate: (String) -> Void,
    _ report: (Finding) -> Void
  )
    throws(DrillError)
  {
    let clusters: [Cluster<LoadSetup>] = try prepare(situations, workspace)
    defer { SideBySide.remove(clusters) }
    try SideBySide.run(clusters.map { TrafficRun(cluster: $0, duration: duration) }) { number, finding in
      report(finding)
      if finding.passed == false { narrate(clusters[number].logTails(lines: 25).joined(separator: "\n")) }
    }
  }

  /// The contenders take turns, since the speed of the machine varies.
  private func throughput(_ situation: LoadSituation, _ workspace: Workspace) throws(DrillError) -> [Finding] {
    let clusters: [Cluster<LoadSetup>] = try prepare([situation], workspace)
    defer { SideBySide.remove(clusters) }
    let keepsAlive: Bool = situation == .keepAlive
    var rates: [[Double]] = clusters.map { _ in [] }
    for run in 0..<runs {
      for turn in clusters.indices.map({ ($0 + run) % clusters.count }) {
        rates[turn].append(try clusters[turn].lab.requestRate(for: round, keepsAlive: keepsAlive))
      }
    }
    var findings: [Finding] = []
    for (cluster, sorted) in zip(clusters, rates.map { $0.sorted() }) {
      let opened: Int = try cluster.number(after: "TcpPassiveOpens", from: "nstat -asz TcpPassiveOpens")
      guard keepsAlive == (Double(opened) < sorted.reduce(0, +) / 2) else {
        throw cluster.failure("bring about", situation.rawValue, "the master accepted \(opened) connections")
      }
      let median: Double = (sorted[runs / 2] + sorted[(runs - 1) / 2]) / 2
      let moves: Int = cluster.moves.count
      let text: String = "\(Int(median)) requests/s (\(Int(sorted[0])) to \(Int(sorted[runs - 1]))), \(moves) moves"
      let figures: [String: Double] = ["requestsPerSecond": median, "moves": Double(moves)]
      findings.append(cluster.agent.finding(in: situation, text, figures: figures))
    }
    return findings
  }

  /// No other lab may exist meanwhile: all namespaces share the kernel's table of sockets, which a listing walks.
  private func cost(_ situation: LoadSituation, of contender: LoadContender, size: Int, _ workspace: Workspace)
    throws(DrillError) -> Finding
  {
    let cluster = try Cluster(situation, contender, workspace: workspace)
    defer { SideBySide.remove([cluster]) }
    for host in cluster.hosts where situation == .idleConntrack {
      try ConnectionMeasurement.dropInvalidPackets(in: host.namespace)
    }
    try cluster.startDaemons()
    try cluster.settle()
    // Without any connection to the VIP, a master would have nothing to list.
    let single = try Connection(
      from: cluster.lab.clientNamespace,
      to: Lab.virtualAddress,
      servedIn: cluster.alpha.namespace
    )
    let address: String = situation == .idleElsewhere ? cluster.alpha.addresses[0] : Lab.virtualAddress
    _ = try Load(.idle(count: size, to: address), in: cluster)
    if contender.agent.resetsConnections, situation != .idleElsewhere {
      try cluster.require("the backup to know all connections") {
        contender.agent.listedConnections(on: cluster.beta) >= size
      }
    }
    let shares: [Double] = ResourceUse.percentages(of: [cluster], during: window)[0]
    var held: Int = try cluster.number(after: "estab", from: "ss --summary")
    if situation == .idleConntrack {
      held = min(held, try cluster.number(after: "count", from: "sysctl net.netfilter.nf_conntrack_count"))
    }
    guard held >= size, single.carries() else {
      throw cluster.failure("bring about", situation.rawValue, "the master lost connections, and has \(held)")
    }
    let texts: [String] = shares.map(ResourceUse.hundredths)
    var text: String = "master \(texts[0]) %, backup \(texts[1]) % of a core with \(size)"
    var figures: [String: Double] = [
      "masterPercent": shares[0], "backupPercent": shares[1], "connections": Double(size),
    ]
    if contender.agent.resetsConnections {
      let age: Duration = try listAge(in: cluster, of: contender)
      text += ", listed within \(age.readable)"
      figures["listAgeMilliseconds"] = age.milliseconds
    }
    withExtendedLifetime(single) {}
    return contender.finding(in: situation, text, figures: figures)
  }

  /// Returns the longest time until the backup knew of a new connection. All but the first have just missed a listing.
  private func listAge(in cluster: Cluster<LoadSetup>, of contender: LoadContender) throws(DrillError) -> Duration {
    var connections: [Connection] = []
    defer { withExtendedLifetime(connections) {} }
    var longest: Duration = .zero
    for _ in 0..<3 {
      let known: Int = contender.agent.listedConnections(on: cluster.beta)
      let began: Instant = MonotonicClock.now
      connections.append(
        try Connection(from: cluster.lab.clientNamespace, to: Lab.virtualAddress, servedIn: cluster.alpha.namespace)
      )
      try cluster.require("the backup to know a new connection") {
        contender.agent.listedConnections(on: cluster.beta) > known
      }
      longest = max(longest, MonotonicClock.now - began)
    }
    return longest
  }
}
