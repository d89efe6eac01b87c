// When a drain is cut short or cannot begin, no client is left hanging.

import Base
import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("Drains that end early", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DrainFailureTests {
  /// A failure of one host during a drain.
  enum HostFault: CaseIterable {
    case powerOff, agentKilled, agentHangs, allKilled, allHang

    func strike(_ host: Host, in pair: Cluster<DaemonPlan>) throws {
      switch self {
      case .powerOff: try pair.inject(.powerOff(host))
      case .agentKilled: kill(try pair.agent(of: host), SIGKILL)
      case .agentHangs: kill(try pair.agent(of: host), SIGSTOP)
      case .allKilled: try pair.end(host, by: SIGKILL)
      case .allHang: try pair.inject(.freeze(host))
      }
    }
  }

  @Test("At the deadline the remaining connections are reset")
  func deadline() throws {
    try Cluster.draining({ $0.drain = "2s" }) { pair in
      let old: [Connection] = try pair.connect(to: pair.alpha)
      let began: Instant = MonotonicClock.now
      try pair.handOver(from: pair.alpha, to: pair.beta)
      let new: [Connection] = try pair.connect(to: pair.beta)
      try pair.wait(for: "a reset") { old.contains(where: \.isClientEnded) }
      #expect(MonotonicClock.now - began >= .seconds(2))
      try pair.wait(for: "both ends to be reset") { old.allSatisfy(\.isEnded) }
      try pair.awaitEndOfDrain(on: pair.alpha)
      try pair.expectAlive(new)
    }
  }

  @Test("A second SIGTERM ends the drain")
  func secondSignal() throws {
    try Cluster.draining { pair in
      let old: [Connection] = try pair.connect(to: pair.alpha)
      try pair.daemon(on: pair.alpha).signal(SIGTERM)
      try pair.awaitMaster(pair.beta)
      try pair.expectAlive(old)
      try pair.end(pair.alpha, by: SIGTERM)
      try pair.awaitReset(of: old)
      #expect(old.allSatisfy { $0.isServerEnded })
      try pair.awaitEndOfDrain(on: pair.alpha)
    }
  }

  @Test("A failed probe resets at once, on a master and during a drain", arguments: [false, true])
  func failedProbe(isDraining: Bool) throws {
    let probes: String = #"{ web: { http: "http://127.0.0.1/health", interval: 1s, timeout: 1s, rise: 1, fall: 1 } }"#
    try Cluster.draining({ $0.probes = probes }) { pair in
      let old: [Connection] = try pair.connect(to: pair.alpha)
      if isDraining {
        try pair.handOver(from: pair.alpha, to: pair.beta)
        try pair.expectAlive(old)
      }
      try Files.write("", to: pair.alpha.directory + "/sick")
      try pair.awaitReset(of: old)
      try pair.awaitEndOfDrain(on: pair.alpha)
    }
  }

  @Test("The clients of a draining host that dies or hangs are reset", arguments: HostFault.allCases)
  func drainingHostFails(fault: HostFault) throws {
    try Cluster.draining { pair in
      let old: [Connection] = try pair.connect(to: pair.alpha)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      let new: [Connection] = try pair.connect(to: pair.beta)
      try pair.expectAlive(old)
      try fault.strike(pair.alpha, in: pair)
      try pair.awaitReset(of: old)
      try pair.expectAlive(new)
    }
  }

  @Test(
    "A host that stops or is in maintenance takes the group back from a successor that fails",
    arguments: [(true, .powerOff), (false, .powerOff), (true, .allKilled), (false, .allHang)] as [(Bool, HostFault)]
  )
  func successorFails(isStopping: Bool, fault: HostFault) throws {
    try Cluster.draining { pair in
      let old: [Connection] = try pair.connect(to: pair.alpha)
      if isStopping {
        try pair.daemon(on: pair.alpha).signal(SIGTERM)
      } else {
        #expect(try pair.baton(pair.alpha, "maintenance", "on").status == 0)
      }
      try pair.awaitMaster(pair.beta)
      let lost: [Connection] = try pair.connect(to: pair.beta)
      MonotonicClock.sleep(for: ConnectionTally.replicatedAge)
      try pair.expectAlive(old)
      try fault.strike(pair.beta, in: pair)
      try pair.awaitMaster(pair.alpha)
      try pair.expectAlive(old + pair.connect(to: pair.alpha))
      try pair.awaitReset(of: lost)
    }
  }

  @Test("After a flush of either host's firewall, a connection works or is reset", arguments: [0, 1])
  func flush(host: Int) throws {
    try Cluster.draining { pair in
      let old: [Connection] = try pair.connect(to: pair.alpha)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      let new: [Connection] = try pair.connect(to: pair.beta)
      try pair.nft(pair.hosts[host], "flush", "ruleset")
      try pair.exchange(5)
      #expect(old.allSatisfy { $0.isClientEnded || $0.carries() && $0.answers() })
      try pair.expectAlive(new + pair.connect(to: pair.beta))
    }
  }

  @Test("Where frames cannot be passed on, the connections are reset, and an event says so")
  func noFrames() throws {
    try Cluster.draining(paths: 2) { pair in
      let old: [Connection] = try pair.connect(to: pair.alpha)
      try pair.inject(.pathCut(0))
      try pair.handOver(from: pair.alpha, to: pair.beta)
      try pair.awaitReset(of: old)
      try pair.awaitSkippedDrain(on: pair.alpha)
      try pair.awaitEndOfDrain(on: pair.alpha)
    }
  }
}
