// Shared steps of the tests of drains, which use a VIP of each address family.

import Control
import Drill
import Testbed
import Testing

extension DaemonPlan {
  /// The VIPs of `draining`.
  static let drainedAddresses: [String] = [Lab.virtualAddress, Lab.virtualAddress6]

  /// The drain is longer than any wait of a test, so that its deadline ends none by accident.
  static var draining: DaemonPlan {
    var plan = DaemonPlan()
    plan.virtualAddresses = [drainedAddresses[0] + "/24", drainedAddresses[1] + "/64"]
    (plan.preempt, plan.drain, plan.priorities) = (false, "60s", [200, 100, 50])
    return plan
  }
}

extension Cluster where Plan == DaemonPlan {
  /// Gives a lab with IPv6 and without daemons to a test.
  static func inDualStackLab(size: Int = 2, paths: Int = 1, _ body: (Cluster) throws -> Void) throws {
    try inLab(paths: paths, size: size) { pair in
      let client: String = pair.lab.clientNamespace
      for (number, namespace) in (pair.hosts.map(\.namespace) + [client]).enumerated() {
        try pair.lab.shell(
          in: namespace,
          """
          sysctl -qw net.ipv6.conf.all.disable_ipv6=0 net.ipv6.conf.default.disable_ipv6=0
          ip address add 2001:db8::\(namespace == client ? 9 : number + 1)/64 dev eth0 nodad
          """
        )
      }
      try body(pair)
    }
  }

  /// Gives a settled cluster to a test, with alpha as master of a group that drains.
  static func draining(
    size: Int = 2,
    paths: Int = 1,
    _ change: (inout DaemonPlan) -> Void = { _ in },
    _ body: (Cluster) throws -> Void
  ) throws {
    try inDualStackLab(size: size, paths: paths) { pair in
      try pair.startDraining(change)
      try body(pair)
    }
  }

  /// Starts the daemons with `DaemonPlan.draining`, and waits until they have settled.
  func startDraining(_ change: (inout DaemonPlan) -> Void) throws {
    plan = .draining
    change(&plan)
    if plan.probes != nil { try startServices() }
    for host in hosts {
      try write(plan, on: host)
      try start(on: host)
      // Without preemption the first to start stays master.
      if host == alpha { try awaitMaster(host) }
    }
    try waitUntilSettled(master: alpha)
  }

  /// A new connection to each VIP, which must arrive at a host.
  func connect(to host: Host, from source: String? = nil) throws -> [Connection] {
    try DaemonPlan.drainedAddresses.map { address in
      // Until the announcement has arrived a SYN goes to the old master, where nobody listens.
      var connection: Connection?
      try wait(for: "a connection to \(address) on \(host.name)") {
        do throws(DrillError) {
          connection = try Connection(from: source ?? lab.clientNamespace, to: address, servedIn: host.namespace)
        } catch {
          // A connection that was established but not accepted here has reached the wrong host.
          if error.operation == "accept" { Issue.record(error) }
        }
        return connection != nil
      }
      return try #require(connection)
    }
  }

  /// Starts the command line without waiting for its end.
  func startBaton(_ host: Host, _ arguments: String...) throws -> ChildProcess {
    // As one word, or the daemon, which has the same directory, would count as part of this program.
    let place: [String] = ["--runtime-directory=" + runtime(of: host)]
    return try startProgram([BatonTests.programs + "/baton"] + arguments + place, on: host)
  }

  /// - Returns: What the command printed.
  @discardableResult
  func handOver(from master: Host, to successor: Host) throws -> String {
    let (status, output): (Int, String) = try baton(master, "handover", "web", "--to", successor.name)
    try #require(status == 0, "\(output)")
    try awaitMaster(successor)
    return output
  }

  func awaitMaster(_ host: Host, sourceLocation: SourceLocation = #_sourceLocation) throws {
    try wait(for: "\(host.name) to serve", sourceLocation: sourceLocation) {
      guard let group = group(on: host) else { return false }
      return group.state == .master && group.virtualAddresses.allSatisfy { $0.present == true }
    }
  }

  /// Whether a host's kernel has a VIP, on any interface.
  func hasAddresses(_ host: Host) -> Bool {
    let table: String = (try? ip(host.namespace, "-o", "address")) ?? ""
    return DaemonPlan.drainedAddresses.contains { table.contains(" \($0)/") }
  }

  /// Waits until a host has given up the VIPs and nobody passes frames on.
  func awaitEndOfDrain(on host: Host, sourceLocation: SourceLocation = #_sourceLocation) throws {
    try wait(for: "the drain on \(host.name) to end", sourceLocation: sourceLocation) {
      !hasAddresses(host) && !lab.hosts.contains { ruleset(of: $0).contains("fwd to") }
    }
  }

  /// Checks that connections work in both directions, and still do when resets would have come.
  func expectAlive(_ connections: [Connection], sourceLocation: SourceLocation = #_sourceLocation) throws {
    try expectToLast("the connections work", for: .milliseconds(800), sourceLocation: sourceLocation) {
      connections.allSatisfy { $0.carries() && $0.answers() }
    }
  }

  /// Waits until the clients are reset, without their sending anything.
  func awaitReset(of connections: [Connection], sourceLocation: SourceLocation = #_sourceLocation) throws {
    try wait(for: "the clients to be reset", sourceLocation: sourceLocation) {
      connections.allSatisfy(\.isClientEnded)
    }
  }

  /// Waits for the event that a move went without its drain.
  func awaitSkippedDrain(on host: Host, sourceLocation: SourceLocation = #_sourceLocation) throws {
    try wait(for: "\(host.name) to say that it does not drain", sourceLocation: sourceLocation) {
      loggedEvents(of: host).has("draining", ["phase": "skipped"])
    }
  }
}
