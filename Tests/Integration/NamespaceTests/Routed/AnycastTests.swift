// Anycast with real daemons, behind a router that spreads clients by ECMP. Virtual services need IPVS, so Tests/System/Kernel has those.

import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("Anycast behind a router", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct AnycastTests {
  @Test("Every node gets clients, except while its probe fails")
  func spreads() throws {
    try Self.serving(size: 2, router: .bird) { bench in
      try bench.services[bench.beta]?.failHealthCheck()
      try bench.awaitSpread(over: [bench.alpha])
      bench.services[bench.beta]?.recover()
      try bench.awaitSpread(over: bench.lab.hosts)
    }
  }

  @Test(
    "Maintenance and a stop withdraw a node, and no request goes unanswered",
    arguments: RoutingDaemon.Kind.allCases
  )
  func leavesAndJoins(router: RoutingDaemon.Kind) throws {
    try Self.serving(size: 4, router: router) { bench in
      let others: [Host] = bench.lab.hosts.filter { $0 != bench.beta }
      let sessions: [Set<String>] = bench.lab.hosts.map(bench.sessions)
      let client = try PingingClient(in: bench)
      try bench.baton(bench.beta, "maintenance", "on", "--wait")
      #expect(try !bench.lab.shell(on: bench.beta, "ip address show lo").contains(RoutedLab.virtualAddresses[0]))
      try bench.awaitSpread(over: others)
      try bench.baton(bench.beta, "maintenance", "off")
      try bench.awaitSpread(over: bench.lab.hosts)
      #expect(bench.lab.hosts.map(bench.sessions) == sessions)
      let agent: ChildProcess = try #require(bench.agents[bench.beta])
      agent.signal(SIGTERM)
      try #require(agent.waitForEnd(atMost: .seconds(15)))
      try bench.awaitSpread(over: others)
      try bench.start(on: bench.beta)
      try bench.awaitSpread(over: bench.lab.hosts)
      #expect(try client.end() == "0 lost\n")
    }
  }

  @Test("A node without power keeps its share until the hold time ends", arguments: RoutingDaemon.Kind.allCases)
  func powerOff(router: RoutingDaemon.Kind) throws {
    try Self.serving(size: 3, router: router) { bench in
      try bench.lab.powerOff(bench.lab.hosts[2])
      try bench.expectToLast("the router knows nothing", for: .seconds(3)) { bench.isRouted(to: bench.lab.hosts) }
      try bench.awaitSpread(over: [bench.alpha, bench.beta])
      // The last node has no majority, and needs none.
      try bench.lab.powerOff(bench.beta)
      try bench.awaitSpread(over: [bench.alpha])
      try bench.lab.heal()
      try bench.awaitSpread(over: bench.lab.hosts)
    }
  }

  @Test("A dead or hanging agent's routes do not wait for the hold time", arguments: RoutingDaemon.Kind.allCases)
  func deadAgent(router: RoutingDaemon.Kind) throws {
    try Self.serving(size: 3, router: router, holdTime: .seconds(90)) { bench in
      bench.agents[bench.lab.hosts[2]]?.kill(.everything)
      try bench.awaitSpread(over: [bench.alpha, bench.beta])
      let agent: ChildProcess = try #require(bench.agents[bench.beta])
      let hanging: [ProcessIdentity] = agent.processes(.guardian) + agent.processes(.agent)
      for process in hanging { process.signal(SIGSTOP) }
      try bench.awaitSpread(over: [bench.alpha])
      for process in hanging { process.signal(SIGCONT) }
      try bench.awaitSpread(over: [bench.alpha, bench.beta])
    }
  }

  @Test("Nodes that do not hear each other all serve, and a restarted router learns of all")
  func partitionAndRestart() throws {
    try Self.serving(size: 3, router: .bird) { bench in
      try bench.lab.cut(bench.alpha, from: Array(bench.lab.hosts.dropFirst()))
      try bench.expectToLast("all are routed to", for: .seconds(3)) { bench.isRouted(to: bench.lab.hosts) }
      try bench.awaitSpread(over: bench.lab.hosts)
      try bench.lab.heal()
      try bench.expectToLast("all are routed to", for: .seconds(2)) { bench.isRouted(to: bench.lab.hosts) }
      try bench.stopRouter()
      try bench.startRouter(.bird)
      try bench.awaitSpread(over: bench.lab.hosts)
      for log in bench.lab.hosts.map(bench.log) {
        #expect(!LoggedEvent.all(in: log).matching("master", ["term": nil]).contains { $0["node"] != nil }, "\(log)")
        // Warnings of the mere risk have no event.
        #expect(!log.contains("split brain"), "\(log)")
      }
    }
  }

  /// Gives a lab to a test in which every node serves.
  private static func serving(
    size: Int,
    router: RoutingDaemon.Kind,
    holdTime: Duration? = nil,
    _ body: (RoutedBench) throws -> Void
  ) throws {
    var plan = RoutedPlan()
    // A lease that a busy machine lets expire would close the sessions.
    plan.interval = .seconds(1)
    (plan.size, plan.holdTime, plan.priorities, plan.group) = (size, holdTime, [], ["mode: anycast", RoutedPlan.probe])
    try RoutedBench.run(plan, router: router) { bench in
      try bench.startAgents()
      try bench.awaitSpread(over: bench.lab.hosts)
      try body(bench)
    }
  }
}

extension RoutedBench {
  /// Waits until the router has routes to exactly these hosts, and checks that each of them serves some of the client's requests.
  func awaitSpread(over hosts: [Host], sourceLocation: SourceLocation = #_sourceLocation) throws {
    try awaitRoutes(to: hosts, within: .seconds(40))
    for address in plan.virtualAddresses {
      // One of four hosts misses all of 80 connections once in ten billion times.
      let url: String = "http://\(address.contains(":") ? "\\[\(address)\\]" : address)/?[1-80]"
      let curl: String = "curl --noproxy '*' -sSf -m 5 --fail-early -H 'Connection: close' -w '\\n' '\(url)'"
      let names = Set<String>(try lab.shell(on: lab.client, curl).split(separator: "\n").map(String.init))
      #expect(names == Set(hosts.map(\.name)), "at \(address)", sourceLocation: sourceLocation)
    }
  }
}

/// Asks each VIP 200 times a second. A request is one SYN, because a connection that the router hashes anew is rightly reset.
private struct PingingClient {
  private let process: ChildProcess

  /// Nothing listens on port 9, so a host that serves refuses at once. A lost SYN would be repeated only after a second.
  private static let script: String = """
    import signal, socket, sys
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    print("asking", flush=True)
    lost = 0
    while not signal.sigtimedwait([signal.SIGTERM], 0.005):
        for address in sys.argv[1:]:
            try: socket.create_connection((address, 9), 0.9)
            except ConnectionRefusedError: pass
            except OSError: lost += 1
    print(lost, "lost")
    """

  init(in bench: RoutedBench) throws {
    let (client, command): (Host, [String]) = (bench.lab.client, ["python3", "-c", Self.script])
    let log: String = client.directory + "/asking.log"
    let arguments: [String] = command + bench.plan.virtualAddresses
    process = try ChildProcess(arguments, in: client.namespace, logPath: log, workspace: bench.lab.workspace)
    try bench.wait(for: "the client") { Files.text(of: log) == "asking\n" }
  }

  /// - Returns: Its verdict.
  func end() throws -> String {
    process.signal(SIGTERM)
    try #require(process.waitForEnd(atMost: .seconds(10)))
    return (Files.text(of: process.logPath) ?? "").replacing("asking\n", with: "")
  }
}
