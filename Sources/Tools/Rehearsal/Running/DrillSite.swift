import Base
import Rollout
import Settings

/// The hosts of a drill, its client and its operator.
struct DrillSite {
  let hosts: [String: any DrillHost]
  /// The settings in force, by node.
  let settings: [String: ClusterSettings]
  let client: any DrillClient
  let console: any Console
  /// The node that the drill runs on.
  var localNode: String?
  var sessionAddresses: Set<IPAddress> = []

  var nodes: [String] { hosts.keys.sorted() }
  var servers: [String] { nodes.filter { settings[$0]?.node.isWitness == false } }

  func host(_ node: String) throws(RolloutError) -> any DrillHost {
    guard let host = hosts[node] else { throw RolloutError(.unreachable, "there is no connection to \(node)") }
    return host
  }

  func view(of nodes: [String]) throws(RolloutError) -> ClusterView {
    var view = ClusterView(nodes: [:])
    for node in nodes { view.nodes[node] = try host(node).view() }
    return view
  }

  var reachableView: ClusterView { ClusterView(nodes: hosts.compactMapValues { try? $0.view() }) }

  /// Returns the nodes that have not taken the mark.
  func mark(_ groups: [String], for span: Duration) -> [String] {
    nodes.filter { (try? host($0).mark(groups, for: span)) != true }
  }
}
