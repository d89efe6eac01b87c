// What the tests of routed networks ask of their lab.

import Drill
import Testbed
import Testing

extension RoutedPlan {
  /// With heartbeats slow enough that a busy machine does not make a living daemon look dead.
  static var patient: RoutedPlan {
    var plan: RoutedPlan = RoutedPlan()
    plan.interval = BatonTests.interval
    return plan
  }
}

extension RoutedBench {
  /// Gives a lab without agents to a test, and takes everything away afterwards.
  static func run(
    _ plan: RoutedPlan = .patient,
    router: RoutingDaemon.Kind? = .bird,
    _ body: (RoutedBench) throws -> Void
  ) throws {
    let workspace: Workspace = try Workspace()
    defer { workspace.close() }
    let agent: Baton = try Baton(directory: BatonTests.programs)
    try body(try RoutedBench(agent: agent, plan: plan, router: router, workspace: workspace))
  }

  /// Gives a lab to a test in which alpha is master.
  static func settled(
    _ plan: RoutedPlan = .patient,
    router: RoutingDaemon.Kind = .bird,
    _ body: (RoutedBench) throws -> Void
  ) throws {
    try run(plan, router: router) { bench in
      try bench.startAgents()
      try bench.settle()
      try body(bench)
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

  /// Checks that a state lasts: for what must not happen there is nothing to wait for.
  func expectToLast(
    _ what: String,
    for span: Duration = .seconds(1),
    sourceLocation: SourceLocation = #_sourceLocation,
    _ condition: () -> Bool
  ) throws {
    let hasEnded: Bool = MonotonicClock.wait(atMost: span, every: .milliseconds(50)) { !condition() }
    try #require(!hasEnded, "\(what), but not for long\n\(logTails)", sourceLocation: sourceLocation)
  }
}
