// Baton's configuration in a routed lab, as a value that a test can change and then write as YAML.

import Settings
import Testbed

/// A cluster with the one group `web`, whose hosts each have the router as their peer.
package struct RoutedPlan: BatonSetup, Sendable {
  package typealias Net = RoutedLab

  /// How many hosts there are, a witness included.
  package var size: Int = 2
  /// Whether the last host only votes.
  package var hasWitness: Bool = false
  package var interval: Duration = ClusterSettings.defaultInterval
  /// Whether the file has `bgp` at all.
  package var announces: Bool = true
  package var autonomousSystem: UInt32 = 65_001
  /// The router's AS number.
  package var peerAutonomousSystem: UInt32 = 65_000
  /// The BGP hold time; nil for the default.
  package var holdTime: Duration?
  /// Whether the sessions run over IPv6. Either way they carry both families.
  package var peersOverIPv6: Bool = false
  /// More keys of the router's entry in `peers`, such as `password-file: secret`.
  package var peer: [String] = []
  /// By host name: entries in YAML's flow style, in place of the router's.
  package var peers: [String: [String]] = [:]
  /// The value of the group's key `bgp`.
  package var announcement: String = "true"
  /// Without prefix lengths; all are on `lo`.
  package var virtualAddresses: [String] = RoutedLab.virtualAddresses
  /// In the order of the hosts; empty for no `priority`.
  package var priorities: [Int] = [200, 150, 100, 80, 60, 40]
  /// More lines of the group, such as `drain: 1s`.
  package var group: [String] = []

  /// A line of `group`: a probe that fails soon after `Service.failHealthCheck`.
  package static let probe: String =
    "probes: { http: { http: \"http://127.0.0.1/health\", interval: 200ms, timeout: 200ms, rise: 1, fall: 2 } }"

  package init() {}

  /// The hosts that can hold the VIPs.
  package func servers(in lab: RoutedLab) -> [Host] { lab.hosts.dropLast(hasWitness ? 1 : 0) }

  package func isWitness(_ host: Host, in lab: RoutedLab) -> Bool { hasWitness && host == lab.hosts.last }

  /// The router's side of the sessions.
  package func router(in lab: RoutedLab) -> RouterPlan {
    var plan = RouterPlan(
      neighbors: servers(in: lab).map {
        RouterPlan.Neighbor($0.addresses[peersOverIPv6 ? 1 : 0], autonomousSystem: autonomousSystem)
      }
    )
    plan.autonomousSystem = peerAutonomousSystem
    return plan
  }

  /// The router's entry in a host's `peers`.
  package func routerEntry(for host: Host, in lab: RoutedLab) -> String {
    let gateway: String = lab.gateways(of: host)[peersOverIPv6 ? 1 : 0]
    return "{ \((["address: \"\(gateway)\"", "as: \(peerAutonomousSystem)"] + peer).joined(separator: ", ")) }"
  }

  /// The file for one host. The key is the file `key` beside it.
  package func text(for host: Host, in lab: RoutedLab) -> String {
    let servers: [Host] = servers(in: lab)
    let nodes: [String] = lab.hosts.map { node in
      let entries: String = (peers[node.name] ?? [routerEntry(for: node, in: lab)]).joined(separator: ", ")
      let speaker: String = announces && servers.contains(node) ? ", bgp: { peers: [\(entries)] }" : ""
      return "  \(node.name): { address: \(node.addresses[0])\(speaker) }"
    }
    let addresses: [String] = virtualAddresses.map { "\"\($0)/\($0.contains(":") ? 128 : 32) on lo\"" }
    let ranks: [String] = zip(servers, priorities).map { "\($0.name): \($1)" }
    var head: [String] = ["cluster: routed", "node: \(host.name)", "key-file: key"]
    head.append("heartbeat: { interval: \(Int(interval.milliseconds))ms }")
    var web: [String] = ["virtual-addresses: [\(addresses.joined(separator: ", "))]"] + group
    if !ranks.isEmpty { web.append("priority: { \(ranks.joined(separator: ", ")) }") }
    if hasWitness { head.append("safety: quorum") }
    if announces {
      head.append("bgp: { as: \(autonomousSystem)\(holdTime.map { ", hold-time: \($0.components.seconds)s" } ?? "") }")
      web.append("bgp: \(announcement)")
    }
    let lines: [String] = head + ["nodes:"] + nodes + ["groups:", "  web:"] + web.map { "    " + $0 }
    return lines.joined(separator: "\n") + "\n"
  }
}
