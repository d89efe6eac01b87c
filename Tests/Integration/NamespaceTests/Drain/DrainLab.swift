// Real daemons whose group drains, with a VIP of each family, and what the tests of drains ask of them.

import Control
import Drill
import Testbed
import Testing

/// A settled cluster with alpha as master.
struct DrainLab {
  let pair: DaemonPair

  static let addresses: [String] = [Lab.virtualAddress, "2001:db8::100"]

  var alpha: Host { pair.alpha }
  var beta: Host { pair.beta }
  var client: String { pair.lab.clientNamespace }

  /// Longer than any wait of a test, so that the deadline ends no drain by accident.
  static var plan: DaemonPlan {
    var plan = DaemonPlan()
    plan.virtualAddresses = [addresses[0] + "/24", addresses[1] + "/64"]
    (plan.preempt, plan.drain, plan.priorities) = (false, "60s", [200, 100, 50])
    return plan
  }

  /// Gives a lab without daemons to a test.
  static func empty(size: Int = 2, paths: Int = 1, _ body: (DrainLab) throws -> Void) throws {
    try DaemonPair.inLab(paths: paths, size: size) { pair in
      let lab = DrainLab(pair: pair)
      for (number, namespace) in (pair.lab.hosts.map(\.namespace) + [lab.client]).enumerated() {
        try lab.shell(
          namespace,
          """
          sysctl -qw net.ipv6.conf.all.disable_ipv6=0 net.ipv6.conf.default.disable_ipv6=0
          ip address add 2001:db8::\(namespace == lab.client ? 9 : number + 1)/64 dev eth0 nodad
          """
        )
      }
      try body(lab)
    }
  }

  static func settled(
    size: Int = 2,
    paths: Int = 1,
    _ change: (inout DaemonPlan) -> Void = { _ in },
    _ body: (DrainLab) throws -> Void
  ) throws {
    try empty(size: size, paths: paths) { lab in
      try lab.settle(change)
      try body(lab)
    }
  }

  /// Starts the daemons.
  func settle(_ change: (inout DaemonPlan) -> Void) throws {
    var plan: DaemonPlan = Self.plan
    change(&plan)
    if plan.probes != nil { try pair.startServices() }
    for host in pair.lab.hosts {
      try pair.write(plan, on: host)
      try pair.start(on: host)
      // Without preemption the first to start stays master.
      if host == alpha { try awaitMaster(host) }
    }
    try pair.waitUntilSettled(master: alpha)
  }

  @discardableResult
  func shell(_ namespace: String, _ script: String) throws -> String {
    try Tool.run(["ip", "netns", "exec", namespace, "sh", "-ec", script])
  }

  /// A new connection to each VIP, which must arrive at a host.
  func connect(to host: Host, from source: String? = nil) throws -> [IdleConnection] {
    try Self.addresses.map { address in
      // Until the announcement has arrived a SYN goes to the old master, where nobody listens.
      var connection: IdleConnection?
      try pair.wait(for: "a connection to \(address) on \(host.name)") {
        connection = try? IdleConnection(from: source ?? client, to: address, servedIn: host.namespace)
        return connection != nil
      }
      return try #require(connection)
    }
  }

  /// Starts the command line without waiting for its end.
  func startBaton(_ host: Host, _ arguments: String...) throws -> ChildProcess {
    // As one word, or the daemon, which has the same directory, would count as part of this program.
    let place: [String] = ["--runtime-directory=" + pair.runtime(of: host)]
    return try pair.program([BatonTests.programs + "/baton"] + arguments + place, on: host)
  }

  /// - Returns: What the command printed.
  @discardableResult
  func handOver(from master: Host, to successor: Host) throws -> String {
    let (status, output): (Int, String) = try pair.baton(master, "handover", "web", "--to", successor.name)
    try #require(status == 0, "\(output)")
    try awaitMaster(successor)
    return output
  }

  func awaitMaster(_ host: Host, sourceLocation: SourceLocation = #_sourceLocation) throws {
    try pair.wait(for: "\(host.name) to serve", sourceLocation: sourceLocation) {
      guard let group = pair.group(on: host) else { return false }
      return group.state == .master && group.virtualAddresses.allSatisfy { $0.present == true }
    }
  }

  /// Whether a host's kernel has a VIP, on any interface.
  func hasAddresses(_ host: Host) -> Bool {
    let table: String = (try? pair.ip(host.namespace, "-o", "address")) ?? ""
    return Self.addresses.contains { table.contains(" \($0)/") }
  }

  /// Waits until a host has given up the VIPs and nobody passes frames on.
  func awaitEndOfDrain(on host: Host, sourceLocation: SourceLocation = #_sourceLocation) throws {
    try pair.wait(for: "the drain on \(host.name) to end", sourceLocation: sourceLocation) {
      !hasAddresses(host) && !pair.lab.hosts.contains { pair.ruleset(of: $0).contains("fwd to") }
    }
  }

  /// Checks that connections work in both directions, and still do when resets would have come.
  func expectAlive(_ connections: [IdleConnection], sourceLocation: SourceLocation = #_sourceLocation) throws {
    try pair.expectToLast("the connections work", for: .milliseconds(800), sourceLocation: sourceLocation) {
      connections.allSatisfy { $0.carries() && $0.answers() }
    }
  }

  /// Waits until the clients have been told, without their writing anything.
  func awaitReset(of connections: [IdleConnection], sourceLocation: SourceLocation = #_sourceLocation) throws {
    try pair.wait(for: "the clients to be reset", sourceLocation: sourceLocation) {
      connections.allSatisfy(\.isClientEnded)
    }
  }

  /// Waits for the event that a move went without its drain.
  func awaitSkippedDrain(on host: Host, sourceLocation: SourceLocation = #_sourceLocation) throws {
    try pair.wait(for: "\(host.name) to say that it does not drain", sourceLocation: sourceLocation) {
      pair.loggedEvents(of: host).has("draining", ["phase": "skipped"])
    }
  }
}
