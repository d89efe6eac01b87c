// Shared steps of the tests in a routed lab.

import Control
import Drill
import Testbed
import Testing

extension RoutedPlan {
  /// With heartbeats slow enough that a busy machine does not make a living daemon look dead.
  static var patient: RoutedPlan {
    var plan = RoutedPlan()
    plan.interval = BatonTests.interval
    return plan
  }
}

extension Cluster where Plan == RoutedPlan {
  /// Gives a lab without agents to a test, and takes everything away afterwards.
  static func inRoutedLab(
    _ plan: RoutedPlan = .patient,
    router: RoutingDaemon.Kind? = .bird,
    _ body: (Cluster) throws -> Void
  ) throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    let agent = try Baton(directory: BatonTests.programs)
    try body(try Cluster(agent: agent, plan: plan, router: router, workspace: workspace))
  }

  /// Gives a lab to a test in which alpha is master.
  static func settledInRoutedLab(
    _ plan: RoutedPlan = .patient,
    router: RoutingDaemon.Kind = .bird,
    _ body: (Cluster) throws -> Void
  ) throws {
    try inRoutedLab(plan, router: router) { cluster in
      try cluster.startDaemons()
      try cluster.settle()
      try body(cluster)
    }
  }

  /// The name of the host that answers the client at an address; nil when none does.
  func server(at address: String) -> String? {
    let url: String = address.contains(":") ? "http://[\(address)]/" : "http://\(address)/"
    let answer: String? = try? lab.shell(on: lab.client, "curl --noproxy '*' -gsf -m 1 '\(url)'")
    return answer.map { $0.filter { !$0.isNewline } }
  }

  /// Waits until the client is served by a host, at each VIP.
  func awaitService(by host: Host) throws {
    try wait(for: "\(host.name) to serve the client") {
      plan.virtualAddresses.allSatisfy { server(at: $0) == host.name }
    }
  }

  /// A connection from the client to each VIP, which a host must be serving.
  func connect(to host: Host) throws -> [Connection] {
    try plan.virtualAddresses.map { try Connection(from: lab.client.namespace, to: $0, servedIn: host.namespace) }
  }

  /// A host's first session, as it reports it.
  func session(of host: Host) -> BGPSessionReport? { status(of: host)?.bgp?.sessions.first }

  /// The values of `baton_bgp_session_up` on a host.
  func sessionMetrics(of host: Host) -> [Substring] {
    let lines: [Substring] = output(of: "metrics", on: host).split(separator: "\n")
    return lines.filter { $0.hasPrefix("baton_bgp_session_up") }.compactMap { $0.split(separator: " ").last }
  }

  /// The output of a command on a host, whatever its exit status.
  func output(of command: String, on host: Host) -> String {
    let file: String = command == "diagnose" ? "--config \(agent.configurationPath(on: host))" : ""
    let line: String = "\(agent.tool) \(command) \(file) --runtime-directory \(agent.runtimeDirectory(of: host))"
    return (try? lab.shell(on: host, line + " || true")) ?? ""
  }

  /// Whether the router's daemon has a route to a VIP through a host, be it the best one or not.
  func routerHasPaths(through host: Host) -> Bool {
    zip(RoutedLab.virtualAddresses, host.addresses).contains { router?.paths(to: $0).contains($1) == true }
  }

  /// Whether a host's kernel has a connection to the router's daemon.
  func isConnected(_ host: Host) -> Bool { !sessions(of: host).isEmpty }

  /// Both ends of each of a host's BGP connections, with their ports. A session that began anew has another.
  func sessions(of host: Host) -> Set<String> {
    let command: [String] = ["ss", "-N", host.namespace, "-Htn", "state", "established", "dport", "179"]
    let lines: [Substring] = ((try? Tool.run(command)) ?? "").split(separator: "\n")
    return Set(lines.map { $0.split(separator: " ").suffix(2).joined(separator: " ") })
  }

  /// Runs the command line on a host against its agent.
  ///
  /// - Returns: What it printed, if it succeeded.
  @discardableResult
  func baton(_ host: Host, _ arguments: String...) throws -> String {
    let place: [String] = ["--runtime-directory", agent.runtimeDirectory(of: host)]
    return try Tool.run(["ip", "netns", "exec", host.namespace, agent.tool] + arguments + place)
  }
}
