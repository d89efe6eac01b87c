// A routed lab with everything running in it: the router's daemon, a web server on each host, and the agents.

import Base
import Control
import Glibc
import Testbed

/// A routed lab in operation.
package final class RoutedBench {
  package let lab: RoutedLab
  package let agent: Baton
  /// What `start` writes for a host that has no file yet, and what `settle` and `awaitRoutes` expect.
  package var plan: RoutedPlan
  package private(set) var router: RoutingDaemon?
  package private(set) var services: [Host: Service] = [:]
  package private(set) var agents: [Host: ChildProcess] = [:]

  /// The host that should hold the VIPs at first.
  package var alpha: Host { lab.hosts[0] }
  /// The host that should take over.
  package var beta: Host { lab.hosts[1] }

  /// Builds the lab and starts the web servers, but no agent.
  ///
  /// - Parameter router: The daemon to start on the router; nil leaves that to `startRouter`.
  package init(agent: Baton, plan: RoutedPlan, router: RoutingDaemon.Kind?, workspace: Workspace) throws(DrillError) {
    lab = try RoutedLab(workspace: workspace, size: plan.size)
    (self.agent, self.plan) = (agent, plan)
    do throws(DrillError) {
      let key: String = Baton.freshKey()
      for host in lab.hosts { try Files.write(key, to: host.directory + "/key", mode: 0o600) }
      for host in plan.servers(in: lab) { services[host] = try Service(on: host, workspace: workspace, fallback: nil) }
      if let router { try startRouter(router) }
      try Service.waitUntilAllListen(Array(services.values))
    } catch {
      tearDown()
      throw error
    }
  }

  /// Ends everything and takes the lab away.
  package func tearDown() {
    for process in agents.values { process.end() }
    for service in services.values { service.end() }
    router?.end()
    lab.tearDown()
  }

  // MARK: - The router

  /// Starts the router's daemon.
  ///
  /// - Parameters:
  ///   - other: Its configuration, where that is not the counterpart of `plan`.
  ///   - text: What its file has at the end.
  package func startRouter(
    _ kind: RoutingDaemon.Kind,
    _ other: RouterPlan? = nil,
    adding text: String = ""
  ) throws(DrillError) {
    let file: String = (other ?? plan.router(in: lab)).text(for: kind) + text + "\n"
    router = try RoutingDaemon(kind, configuration: file, on: lab.router, workspace: lab.workspace)
  }

  /// Kills the router's daemon and removes its routes, as a reboot would.
  package func stopRouter() throws(DrillError) {
    router.take()?.end()
    // FRR's routes go with their next hops.
    let script: String = "ip nexthop flush; ip -4 route flush proto bird; ip -6 route flush proto bird"
    try lab.shell(on: lab.router, script)
  }

  /// Waits until the router forwards each of the lab's VIPs to exactly these hosts.
  package func awaitRoutes(to hosts: [Host], within timeout: Duration = .seconds(20)) throws(DrillError) {
    let names: String = hosts.isEmpty ? "nobody" : hosts.map(\.name).joined(separator: " and ")
    try wait(for: "routes to \(names)", within: timeout) { isRouted(to: hosts) }
  }

  /// Whether the router forwards each of the lab's VIPs to exactly these hosts.
  package func isRouted(to hosts: [Host]) -> Bool {
    RoutedLab.virtualAddresses.filter(plan.virtualAddresses.contains).allSatisfy {
      Set(lab.nextHops(to: $0)) == Set(hosts)
    }
  }

  /// Whether a host's kernel has a connection to the router's daemon.
  package func isConnected(_ host: Host) -> Bool { !sessions(of: host).isEmpty }

  /// Both ends of each of a host's BGP connections, with their ports. A session that began anew has another.
  package func sessions(of host: Host) -> Set<String> {
    let command: [String] = ["ss", "-N", host.namespace, "-Htn", "state", "established", "dport", "179"]
    let lines: [Substring] = ((try? Tool.run(command)) ?? "").split(separator: "\n")
    return Set(lines.map { $0.split(separator: " ").suffix(2).joined(separator: " ") })
  }

  // MARK: - The agents

  /// Writes a host's file.
  package func write(_ plan: RoutedPlan, on host: Host) throws(DrillError) {
    try write(text: plan.text(for: host, in: lab), on: host)
  }

  package func write(text: String, on host: Host) throws(DrillError) {
    try Files.write(text, to: agent.configurationPath(on: host))
  }

  /// Starts the agent of a host, with the file that was written or else with that of `plan`.
  package func start(on host: Host) throws(DrillError) {
    let path: String = agent.configurationPath(on: host)
    if access(path, F_OK) != 0 { try write(plan, on: host) }
    try Files.makeDirectory(agent.runtimeDirectory(of: host))
    let isWitness: Bool = plan.hasWitness && host == lab.hosts.last
    agents[host] = try agent.start(
      [isWitness ? "--witness" : "--config", path, "--runtime-directory", agent.runtimeDirectory(of: host)],
      on: host,
      workspace: lab.workspace
    )
  }

  package func startAgents() throws(DrillError) {
    for host in lab.hosts { try start(on: host) }
  }

  /// Waits until alpha is master, the router knows that, and every other server could take over.
  package func settle() throws(DrillError) {
    let servers: [Host] = plan.servers(in: lab)
    try wait(for: "a master, and sessions of all") {
      servers.allSatisfy { host in
        guard let report = status(of: host), let group = report.groups.first, group.master != nil else { return false }
        let ready: [String] = group.nodes.filter { $0.eligible == true }.map(\.node)
        let unrouted: Int = group.nodes.count { ($0.unrouted ?? 0) != 0 }
        let sessionsDown: Int = report.bgp?.sessions.count { !$0.isUp } ?? 0
        return unrouted + sessionsDown == 0 && Set(servers.map(\.name)).isSubset(of: ready)
      }
    }
    // Without preemption, the first host with a BGP session may be master.
    try wait(for: "alpha to be master") {
      if status(of: alpha)?.groups.first?.state == .master { return true }
      if plan.group.contains("preempt: false") {
        _ = try? agent.client(of: alpha).handover(group: "web", to: alpha.name)
      }
      return false
    }
    try awaitRoutes(to: [alpha])
  }

  /// What the agent of a host reports; nil while it cannot be asked.
  package func status(of host: Host) -> StatusReport? { try? agent.client(of: host).status() }

  /// Runs the command line on a host against its agent.
  ///
  /// - Returns: What it printed, if it succeeded.
  @discardableResult
  package func baton(_ host: Host, _ arguments: String...) throws(DrillError) -> String {
    let place: [String] = ["--runtime-directory", agent.runtimeDirectory(of: host)]
    return try Tool.run(["ip", "netns", "exec", host.namespace, agent.tool] + arguments + place)
  }

  package func log(of host: Host) -> String { Files.text(of: agent.logPath(on: host)) ?? "" }

  // MARK: - Waiting

  /// Waits for a state.
  ///
  /// - Throws: When it does not come about, with the ends of all logs.
  package func wait(
    for what: String,
    within timeout: Duration = .seconds(20),
    until condition: () -> Bool
  ) throws(DrillError) {
    guard !MonotonicClock.wait(atMost: timeout, every: .milliseconds(25), until: condition) else { return }
    throw DrillError("wait for", what, "in vain for \(timeout.readable)\n" + logTails)
  }

  /// The ends of the logs of the agents and of the router.
  package var logTails: String {
    let hosts: [String] = lab.hosts.map { host in
      "--- \(host.name)\n" + Files.tail(of: agent.logPath(on: host), lines: 15).joined(separator: "\n")
    }
    return (hosts + ["--- router\n" + (router?.logTail ?? "")]).joined(separator: "\n")
  }
}
