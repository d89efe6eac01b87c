// Has every host check the files that it is to get before any host is changed, and reports all obstacles together.

import Base
import ConfigFile
import Health
import Settings

struct Preflight {
  let fleet: Fleet
  let console: any Console
  let cluster: ClusterState
  let target: ClusterFile

  private var hosts: [HostState] { target.names.sorted().compactMap { cluster.hosts[$0] } }

  func check(_ rounds: [Round], isForced: Bool) throws(RolloutError) {
    let steps: [Step] = rounds.flatMap(\.steps).filter { $0.action != .stop }
    let (hazards, replaced): ([String: [String]], Set<String>) = try introducedHazards()
    var refusing: [String] = []
    var obstacles: [String] = []
    for node in cluster.hosts.keys.sorted() {
      let answer: HostAnswer = try verdict(of: node, on: steps.filter { $0.node == node })
      let dangerous: [String] = hazards[node] ?? []
      let said = Set<String>(dangerous)
      let others: [String] = answer.lines.filter { !said.contains($0) }
      var warnings: [String] = answer.isSuccess ? others : []
      var blocking: [String] = answer.isSuccess ? [] : others
      if isForced { warnings += dangerous } else { blocking += dangerous }
      if !warnings.isEmpty { (warnings.map { "\(node): \($0)" } + [""]).forEach(console.say) }
      if !answer.isSuccess || !blocking.isEmpty { refusing.append(node) }
      obstacles += blocking.map { "\(node): \($0)" }
    }
    guard !refusing.isEmpty else { return }
    let mayForce: Bool = !isForced && hazards.values.contains { !$0.isEmpty }
    let risk: String =
      replaced.isEmpty
      ? "this risks two masters, a lost VIP or another host's address"
      : printable("this change removes \(listed(replaced)), and clients may not reach the VIP that it adds")
    throw RolloutError(
      .invalid,
      "\(listed(refusing)) \(refusing.count == 1 ? "refuses" : "refuse") the file; nothing was changed",
      details: obstacles,
      hint: mayForce ? "\(risk); --force accepts that" : nil
    )
  }

  /// The texts by node, without an entry for a host that finds the file invalid, and the VIPs that a stray one replaces.
  private func introducedHazards() throws(RolloutError) -> ([String: [String]], Set<String>) {
    let known = Set<String>(cluster.running.compactMap(\.daemon).flatMap(\.addresses.keys))
    let new: [String] = target.addresses.filter { !known.contains($0) }
    var coming: [String: [HazardReport]] = [:]
    for host in hosts {
      coming[host.node] = try fleet.host(host.node).hazards(of: target.bytes(for: host), at: host.place, asking: new)
    }
    var present: [String: [Hazard]] = [:]
    for host in hosts where coming.values.contains(where: { !$0.isEmpty }) {
      guard let bytes = cluster.inForce[host.node]?.bytes(for: host) else { continue }
      present[host.node] = try fleet.host(host.node).hazards(of: bytes, at: host.place, asking: [])?.map(\.hazard)
    }
    let rules = HazardRules(
      cluster: cluster,
      target: target,
      coming: coming.mapValues { Set($0.map(\.hazard)) },
      present: present.mapValues { Set($0) }
    )
    var texts: [String: [String]] = [:]
    var replaced: Set<String> = []
    for (node, reports) in coming {
      replaced.formUnion(reports.flatMap { rules.replaced(by: $0.hazard, on: node) })
      texts[node] = reports.filter { rules.introduces($0.hazard, on: node) }.map { printable($0.text) }.uniqued()
    }
    return (texts, replaced)
  }

  /// A host's first refusal, or else its warnings about the operator's file.
  private func verdict(of node: String, on steps: [Step]) throws(RolloutError) -> HostAnswer {
    let host: any RemoteHost = try fleet.host(node)
    let withKey: Bool = !steps.contains { $0.key != nil || $0.host.place.isWitness }
    var warnings: [String] = []
    // The operator's own file first: its mistakes are those of the intermediate ones too.
    for step in steps.reversed() {
      guard let file = step.file else { continue }
      let answer: HostAnswer = try host.check(file.bytes(for: step.host), at: step.host.place, withKey: withKey)
      let missing: [String] = file.isIntermediate ? [] : try host.missing(try newPaths(for: node))
      guard answer.isSuccess, missing.isEmpty else {
        let lines: [String] = missing.map { "\(printable($0)) does not exist; copy it to this host first" }
        return HostAnswer(isSuccess: false, lines: (answer.isSuccess ? [] : answer.lines) + lines)
      }
      if !file.isIntermediate { warnings = answer.lines }
    }
    return HostAnswer(isSuccess: true, lines: warnings)
  }

  /// The programs, certificates and password files that a node needs and has not needed so far. They may differ from
  /// host to host, so they are not copied.
  private func newPaths(for node: String) throws(RolloutError) -> [String] {
    let paths = { (configuration: NodeConfiguration?) -> Set<String> in
      guard let configuration, !configuration.settings.ownGroups.isEmpty else { return [] }
      let probes: [ProbeSpecification] = configuration.settings.ownGroups.flatMap(\.allProbes)
      return Set(configuration.programs.compactMap(\.arguments.first)).union(probes.flatMap(\.kind.files))
        .union(configuration.etcd?.tls?.files ?? []).union(configuration.bgpPasswordFiles)
    }
    let old: NodeConfiguration? = try cluster.inForce[node]?.configuration(of: node)
    return paths(try target.configuration(of: node)).subtracting(paths(old)).sorted()
  }
}
