// A cluster in a routed lab: a web server and Baton on each host, and BIRD or FRR on the router.

import Base
import Control
import Testbed

extension Cluster where Plan == RoutedPlan {
  /// Builds the lab and starts the web servers, but no daemon of Baton.
  ///
  /// - Parameter router: The daemon to start on the router; nil leaves that to `startRouter`.
  package convenience init(agent: Baton, plan: RoutedPlan, router: RoutingDaemon.Kind?, workspace: Workspace)
    throws(DrillError)
  {
    let lab = try RoutedLab(workspace: workspace, size: plan.size)
    try self.init(of: lab.hosts, in: lab, plan: plan, agent: agent)
    try setUp { () throws(DrillError) in
      try startServices(on: plan.servers(in: lab))
      if let router { try startRouter(router) }
    }
  }

  /// The router's daemon, while one runs.
  package var router: RoutingDaemon? { lab.routingDaemon }

  /// Starts the router's daemon.
  ///
  /// - Parameters:
  ///   - other: Its configuration; by default the counterpart of `plan`.
  ///   - text: Lines to append to its file.
  package func startRouter(_ kind: RoutingDaemon.Kind, _ other: RouterPlan? = nil, adding text: String = "")
    throws(DrillError)
  {
    try lab.startRouter(kind, configuration: (other ?? plan.router(in: lab)).text(for: kind) + text + "\n")
  }

  /// Waits until the router forwards each of the lab's VIPs to exactly these hosts.
  package func awaitRoutes(to hosts: [Host], within timeout: Duration = .seconds(20)) throws(DrillError) {
    let names: String = hosts.isEmpty ? "nobody" : hosts.map(\.name).joined(separator: " and ")
    try require("routes to \(names)", within: timeout) { isRouted(to: hosts) }
  }

  /// Whether the router forwards each of the lab's VIPs to exactly these hosts.
  package func isRouted(to hosts: [Host]) -> Bool {
    RoutedLab.virtualAddresses.filter(plan.virtualAddresses.contains).allSatisfy {
      Set(lab.nextHops(to: $0)) == Set(hosts)
    }
  }

  /// Waits until alpha is master, the router knows that, and every other server could take over.
  package func settle() throws(DrillError) {
    let servers: [Host] = plan.servers(in: lab)
    try require("a master, and sessions of all") {
      servers.allSatisfy { host in
        guard let report = status(of: host), let group = report.groups.first, group.master != nil else { return false }
        let ready: [String] = group.nodes.filter { $0.eligible == true }.map(\.node)
        let unrouted: Int = group.nodes.count { ($0.unrouted ?? 0) != 0 }
        let sessionsDown: Int = report.bgp?.sessions.count { !$0.isUp } ?? 0
        return unrouted + sessionsDown == 0 && Set(servers.map(\.name)).isSubset(of: ready)
      }
    }
    // Without preemption, the first host with a BGP session may be master.
    try require("alpha to be master") {
      if status(of: alpha)?.groups.first?.state == .master { return true }
      if plan.group.contains("preempt: false") {
        _ = try? agent.client(of: alpha).handover(group: "web", to: alpha.name)
      }
      return false
    }
    try awaitRoutes(to: [alpha])
  }
}
