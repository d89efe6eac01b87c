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
    try Self.serving(size: 2, router: .bird) { cluster in
      try cluster.inject(.failHealthCheck(cluster.beta))
      try cluster.awaitSpread(over: [cluster.alpha])
      try cluster.service(on: cluster.beta).recover()
      try cluster.awaitSpread(over: cluster.hosts)
    }
  }

  @Test(
    "Maintenance and a stop withdraw a node, and no request goes unanswered",
    arguments: RoutingDaemon.Kind.allCases
  )
  func leavesAndJoins(router: RoutingDaemon.Kind) throws {
    try Self.serving(size: 4, router: router) { cluster in
      let others: [Host] = cluster.hosts.filter { $0 != cluster.beta }
      let sessions: [Set<String>] = cluster.hosts.map(cluster.sessions)
      let client = try PingingClient(in: cluster)
      try cluster.baton(cluster.beta, "maintenance", "on", "--wait")
      #expect(try !cluster.lab.shell(on: cluster.beta, "ip address show lo").contains(RoutedLab.virtualAddresses[0]))
      try cluster.awaitSpread(over: others)
      try cluster.baton(cluster.beta, "maintenance", "off")
      try cluster.awaitSpread(over: cluster.hosts)
      #expect(cluster.hosts.map(cluster.sessions) == sessions)
      let agent: ChildProcess = try cluster.daemon(on: cluster.beta)
      agent.signal(SIGTERM)
      try #require(agent.waitForEnd(atMost: .seconds(15)))
      try cluster.awaitSpread(over: others)
      try cluster.start(on: cluster.beta)
      try cluster.awaitSpread(over: cluster.hosts)
      #expect(try client.end() == "0 lost\n")
    }
  }

  @Test("A node without power keeps its share until the hold time ends", arguments: RoutingDaemon.Kind.allCases)
  func powerOff(router: RoutingDaemon.Kind) throws {
    try Self.serving(size: 3, router: router) { cluster in
      try cluster.inject(.powerOff(cluster.hosts[2]))
      try cluster.expectToLast("the router knows nothing", for: .seconds(3)) { cluster.isRouted(to: cluster.hosts) }
      try cluster.awaitSpread(over: [cluster.alpha, cluster.beta])
      // The last node has no majority, and needs none.
      try cluster.inject(.powerOff(cluster.beta))
      try cluster.awaitSpread(over: [cluster.alpha])
      try cluster.heal()
      try cluster.awaitSpread(over: cluster.hosts)
    }
  }

  @Test("A dead or hanging agent's routes do not wait for the hold time", arguments: RoutingDaemon.Kind.allCases)
  func deadAgent(router: RoutingDaemon.Kind) throws {
    try Self.serving(size: 3, router: router, holdTime: .seconds(90)) { cluster in
      try cluster.inject(.kill(cluster.hosts[2]))
      try cluster.awaitSpread(over: [cluster.alpha, cluster.beta])
      let agent: ChildProcess = try cluster.daemon(on: cluster.beta)
      let hanging: [ProcessIdentity] = agent.processes(.guardian) + agent.processes(.agent)
      try cluster.inject(.freeze(cluster.beta), victims: hanging)
      try cluster.awaitSpread(over: [cluster.alpha])
      try cluster.heal(parentsFirst: true)
      try cluster.awaitSpread(over: [cluster.alpha, cluster.beta])
    }
  }

  @Test("Nodes that do not hear each other all serve, and a restarted router learns of all")
  func partitionAndRestart() throws {
    try Self.serving(size: 3, router: .bird) { cluster in
      try cluster.inject(.cut(cluster.alpha, from: Array(cluster.hosts.dropFirst())))
      try cluster.expectToLast("all are routed to", for: .seconds(3)) { cluster.isRouted(to: cluster.hosts) }
      try cluster.awaitSpread(over: cluster.hosts)
      try cluster.heal()
      try cluster.expectToLast("all are routed to", for: .seconds(2)) { cluster.isRouted(to: cluster.hosts) }
      try cluster.lab.stopRouter()
      try cluster.startRouter(.bird)
      try cluster.awaitSpread(over: cluster.hosts)
      for log in cluster.hosts.map(cluster.log) {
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
    _ body: (Cluster<RoutedPlan>) throws -> Void
  ) throws {
    var plan = RoutedPlan()
    // A lease that a busy machine lets expire would close the sessions.
    plan.interval = .seconds(1)
    (plan.size, plan.holdTime, plan.priorities, plan.group) = (size, holdTime, [], ["mode: anycast", RoutedPlan.probe])
    try Cluster.inRoutedLab(plan, router: router) { cluster in
      try cluster.startDaemons()
      try cluster.awaitSpread(over: cluster.hosts)
      try body(cluster)
    }
  }
}

extension Cluster where Plan == RoutedPlan {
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

  init(in cluster: Cluster<RoutedPlan>) throws {
    let (client, command): (Host, [String]) = (cluster.lab.client, ["python3", "-c", Self.script])
    let log: String = client.directory + "/asking.log"
    let arguments: [String] = command + cluster.plan.virtualAddresses
    process = try ChildProcess(arguments, in: client.namespace, logPath: log, workspace: cluster.lab.workspace)
    try cluster.wait(for: "the client") { Files.text(of: log) == "asking\n" }
  }

  /// - Returns: Its verdict.
  func end() throws -> String {
    process.signal(SIGTERM)
    try #require(process.waitForEnd(atMost: .seconds(10)))
    return (Files.text(of: process.logPath) ?? "").replacing("asking\n", with: "")
  }
}
