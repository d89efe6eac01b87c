// A pair with a VIP of each family and open connections to both, whose master can be interrupted for a while.

import Base
import Glibc
import Testbed

/// A short interruption of the master.
package enum Hiccup: String, CaseIterable, Sendable {
  /// The processes of the failover daemon stop.
  case stall
  /// All processes of the host stop, and its frames are dropped: a virtual machine during a snapshot.
  case pause
  /// The frames of the host are dropped.
  case blip
}

/// A settled bench with open connections to alpha.
package struct HiccupLab {
  package let bench: Bench
  package let connections: OpenConnections

  package static let addresses: [String] = [Lab.virtualAddress, Lab.virtualAddress6]

  /// Builds the lab, with IPv6 whatever the plan says.
  ///
  /// - Parameter turns: See `OpenConnections`.
  package init(agent: any FailoverAgent, plan: ClusterPlan, turns: Int = 1, workspace: Workspace) throws(DrillError) {
    // The drill's own web server has no IPv6.
    guard Tool.find("nginx") != nil else { throw DrillError("find", "nginx", "not installed") }
    var plan: ClusterPlan = plan
    plan.hasIPv6 = true
    let bench = try Bench(agent: agent, plan: plan, workspace: workspace, fallbackService: nil)
    do throws(DrillError) {
      try bench.settle()
      connections = try OpenConnections(to: Self.addresses, turns: turns, in: bench.lab)
    } catch {
      bench.tearDown()
      throw error
    }
    self.bench = bench
  }

  /// Ends everything and takes the lab away.
  package func tearDown() {
    connections.end()
    bench.tearDown()
  }

  /// Waits until beta knows the connections, and so could reset them.
  package func awaitReplication() {
    guard bench.agent.resetsConnections else { return }
    bench.expect("beta to list the connections", every: .milliseconds(50)) {
      bench.agent.listedConnections(on: bench.beta) >= connections.count
    }
  }

  /// Interrupts alpha, and returns when that is over.
  package func inflict(_ hiccup: Hiccup, for length: Duration) throws(DrillError) {
    let sleepers: [ProcessIdentity] = try begin(hiccup)
    MonotonicClock.sleep(for: length)
    try end(waking: sleepers)
  }

  /// Begins to interrupt alpha.
  ///
  /// - Returns: The processes that were stopped.
  package func begin(_ hiccup: Hiccup) throws(DrillError) -> [ProcessIdentity] {
    let alpha: Host = bench.alpha
    var sleepers: [ProcessIdentity] = hiccup == .blip ? [] : bench.agents[alpha.number].family
    if hiccup == .pause { sleepers += bench.services[alpha.number].processes + connections.server(on: alpha) }
    if hiccup != .stall { try bench.lab.inject(.powerOff(alpha)) }
    for process in sleepers { process.signal(SIGSTOP) }
    return sleepers
  }

  /// Ends the interruption.
  package func end(waking sleepers: [ProcessIdentity]) throws(DrillError) {
    try bench.lab.heal()
    for process in sleepers.reversed() { process.signal(SIGCONT) }
  }

  /// Waits until alpha alone serves the group, and beta stands ready.
  package func awaitReturn() {
    bench.expect("alpha to be master again", every: .milliseconds(50)) {
      bench.watch.answered(by: [bench.alpha]) && bench.isSettled
    }
  }

  /// The hiccups that the successors have logged as ridden through.
  package var returns: Int { rideThroughEvents.count { $0["tookMilliseconds"] != nil } }

  /// The provisional takeovers that have become final.
  package var finalMoves: Int { rideThroughEvents.count { $0["phase"] == "final" } }

  /// The lines of both agents' logs about ride-through.
  var rideThroughEvents: [LoggedEvent] {
    bench.lab.hosts.flatMap { bench.agent.loggedEvents(on: $0) }.matching("ride-through")
  }
}
