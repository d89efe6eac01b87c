// When a drain is cut short or cannot begin, no client is left hanging.

import Base
import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("Drains that end early", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DrainFailureTests {
  /// What may happen to a host.
  enum HostFault: CaseIterable {
    case powerOff, agentKilled, agentHangs, allKilled, allHang

    func strike(_ host: Host, in pair: DaemonPair) throws {
      switch self {
      case .powerOff: try pair.lab.inject(.powerOff(host))
      case .agentKilled: kill(try pair.agent(of: host), SIGKILL)
      case .agentHangs: kill(try pair.agent(of: host), SIGSTOP)
      case .allKilled: try pair.end(host, by: SIGKILL)
      case .allHang: for process in try pair.process(of: host).family { process.signal(SIGSTOP) }
      }
    }
  }

  /// The directory of the programs of 0.1.0, as for `make test-upgrade`.
  private static let previous: String? = getenv("PREVIOUS").map { String(cString: $0) }

  @Test("At the deadline the remaining connections are reset")
  func deadline() throws {
    try DrainLab.settled({ $0.drain = "2s" }) { lab in
      let old: [IdleConnection] = try lab.connect(to: lab.alpha)
      let began: Instant = MonotonicClock.now
      try lab.handOver(from: lab.alpha, to: lab.beta)
      let new: [IdleConnection] = try lab.connect(to: lab.beta)
      try lab.pair.wait(for: "a reset") { old.contains(where: \.isClientEnded) }
      #expect(MonotonicClock.now - began >= .seconds(2))
      try lab.pair.wait(for: "both ends to be reset") { old.allSatisfy(\.isEnded) }
      try lab.awaitEndOfDrain(on: lab.alpha)
      try lab.expectAlive(new)
    }
  }

  @Test("A second SIGTERM ends the drain")
  func secondSignal() throws {
    try DrainLab.settled { lab in
      let old: [IdleConnection] = try lab.connect(to: lab.alpha)
      try lab.pair.process(of: lab.alpha).signal(SIGTERM)
      try lab.awaitMaster(lab.beta)
      try lab.expectAlive(old)
      try lab.pair.end(lab.alpha, by: SIGTERM)
      try lab.awaitReset(of: old)
      #expect(old.allSatisfy { $0.isServerEnded })
      try lab.awaitEndOfDrain(on: lab.alpha)
    }
  }

  @Test("A failed probe resets at once, on a master and during a drain", arguments: [false, true])
  func failedProbe(isDraining: Bool) throws {
    let probes: String = #"{ web: { http: "http://127.0.0.1/health", interval: 1s, timeout: 1s, rise: 1, fall: 1 } }"#
    try DrainLab.settled({ $0.probes = probes }) { lab in
      let old: [IdleConnection] = try lab.connect(to: lab.alpha)
      if isDraining {
        try lab.handOver(from: lab.alpha, to: lab.beta)
        try lab.expectAlive(old)
      }
      try Files.write("", to: lab.alpha.directory + "/sick")
      try lab.awaitReset(of: old)
      try lab.awaitEndOfDrain(on: lab.alpha)
    }
  }

  @Test("The clients of a draining host that dies or hangs are reset", arguments: HostFault.allCases)
  func drainingHostFails(fault: HostFault) throws {
    try DrainLab.settled { lab in
      let old: [IdleConnection] = try lab.connect(to: lab.alpha)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      let new: [IdleConnection] = try lab.connect(to: lab.beta)
      try lab.expectAlive(old)
      try fault.strike(lab.alpha, in: lab.pair)
      try lab.awaitReset(of: old)
      try lab.expectAlive(new)
    }
  }

  @Test(
    "A host that stops or is in maintenance takes the group back from a successor that fails",
    arguments: [(true, .powerOff), (false, .powerOff), (true, .allKilled), (false, .allHang)] as [(Bool, HostFault)]
  )
  func successorFails(isStopping: Bool, fault: HostFault) throws {
    try DrainLab.settled { lab in
      let old: [IdleConnection] = try lab.connect(to: lab.alpha)
      if isStopping {
        try lab.pair.process(of: lab.alpha).signal(SIGTERM)
      } else {
        #expect(try lab.pair.baton(lab.alpha, "maintenance", "on").status == 0)
      }
      try lab.awaitMaster(lab.beta)
      let lost: [IdleConnection] = try lab.connect(to: lab.beta)
      MonotonicClock.sleep(for: ConnectionTally.replicatedAge)
      try lab.expectAlive(old)
      try fault.strike(lab.beta, in: lab.pair)
      try lab.awaitMaster(lab.alpha)
      try lab.expectAlive(old + lab.connect(to: lab.alpha))
      try lab.awaitReset(of: lost)
    }
  }

  @Test("After a flush of either host's firewall, a connection works or is reset", arguments: [0, 1])
  func flush(host: Int) throws {
    try DrainLab.settled { lab in
      let old: [IdleConnection] = try lab.connect(to: lab.alpha)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      let new: [IdleConnection] = try lab.connect(to: lab.beta)
      try lab.pair.nft(lab.pair.lab.hosts[host], "flush", "ruleset")
      try lab.pair.exchange(5)
      #expect(old.allSatisfy { $0.isClientEnded || $0.carries() && $0.answers() })
      try lab.expectAlive(new + lab.connect(to: lab.beta))
    }
  }

  @Test("Where frames cannot be passed on, the connections are reset, and an event says so")
  func noFrames() throws {
    try DrainLab.settled(paths: 2) { lab in
      let old: [IdleConnection] = try lab.connect(to: lab.alpha)
      try lab.pair.lab.inject(.pathCut(0))
      try lab.handOver(from: lab.alpha, to: lab.beta)
      try lab.awaitReset(of: old)
      try lab.awaitSkippedDrain(on: lab.alpha)
      try lab.awaitEndOfDrain(on: lab.alpha)
    }
  }

  @Test("A handover to 0.1.0 resets, and says so", .enabled(if: previous != nil, "needs PREVIOUS=DIRECTORY"))
  func firstRelease() throws {
    try DrainLab.empty { lab in
      var plan: DaemonPlan = DrainLab.plan
      try lab.pair.write(plan, on: lab.alpha)
      (plan.drain, plan.pingsVIP) = (nil, true)
      try lab.pair.write(plan, on: lab.beta)
      try lab.pair.start(on: lab.alpha)
      try lab.awaitMaster(lab.alpha)
      try lab.pair.start(on: lab.beta, programs: try #require(Self.previous))
      try lab.pair.waitUntilSettled(master: lab.alpha)
      let old: [IdleConnection] = try lab.connect(to: lab.alpha)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      try lab.awaitSkippedDrain(on: lab.alpha)
      try lab.awaitEndOfDrain(on: lab.alpha)
      try lab.pair.wait(for: "both ends to be reset") { old.allSatisfy(\.isEnded) }
      try lab.expectAlive(lab.connect(to: lab.beta))
      try lab.handOver(from: lab.beta, to: lab.alpha)
      #expect(lab.pair.status(of: lab.beta)?.rejectedDatagrams["dropped"] == 0)
    }
  }
}
