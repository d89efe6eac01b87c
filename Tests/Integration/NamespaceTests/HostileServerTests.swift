// Tests that the daemon reports each hostile server with its cause, spends little memory on them, and keeps probing the
// good servers.

import Base
import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Hostile servers")
  struct HostileServerTests {
    /// Long enough to read what a server sends without end, up to the limit, on a machine that does much else.
    private static let patience = Duration.seconds(6) * BatonTests.pace

    @Test("They cost no memory, and nobody else is late")
    func hostileServers() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        let server = try pair.startProgram(HostileServer.command(), on: alpha)
        defer { server.end() }
        // In a process of its own, since the others take all of theirs.
        let goodServer = try pair.startProgram(HostileServer.command(ports: [HostileServer.goodPort]), on: alpha)
        defer { goodServer.end() }
        let seconds = Self.patience.components.seconds
        let rhythm = "interval: \(seconds)s, timeout: \(seconds)s, weight: -1"
        let hostile = HostileServer.attacks.map { "\($0.name): { \($0.question), \(rhythm) }" }.joined(separator: ", ")
        var plan = DaemonPlan()
        // Long enough for a machine that does much else: a daemon that the others hold up would not answer at all.
        let goodRhythm = "interval: \(2 * BatonTests.pace)s, timeout: \(2 * BatonTests.pace)s, fall: 2"
        plan.probes =
          "{ \(hostile), good: { http: \"http://127.0.0.1:\(HostileServer.goodPort)/\", \(goodRhythm) } }"
        try pair.write(plan, on: alpha)
        try pair.start(on: alpha)
        try pair.wait(for: "all to have been asked") {
          let reports = pair.group(on: alpha)?.probes ?? []
          return reports.count == HostileServer.attacks.count + 1 && reports.allSatisfy { $0.lastOutcome != nil }
            && isGoodServerHealthy(reports)
        }
        // A few more attempts let the agent allocate the memory that every attempt needs.
        MonotonicClock.sleep(for: Self.patience)
        let agent = try pair.agent(of: alpha)
        let before = ProcessTable.memory(of: agent).resident
        server.signal(SIGUSR1)
        var most = before
        var wasGoodServerHealthy = true
        var unknown = HostileServer.attacks.map(\.name)
        // Each is asked again and again, also after it was found out.
        let least = MonotonicClock.now + Self.patience * 2
        try pair.wait(for: "all to be found out", atMost: Self.patience * 10) {
          most = max(most, ProcessTable.memory(of: agent).resident)
          let reports = pair.group(on: alpha)?.probes ?? []
          wasGoodServerHealthy = wasGoodServerHealthy && isGoodServerHealthy(reports)
          unknown.removeAll { isFoundOut($0, reports) }
          return unknown.isEmpty && MonotonicClock.now > least
        }
        #expect(wasGoodServerHealthy)
        // What they send without end would be hundreds of megabytes; some pages are the allocator's in any case.
        if BatonTests.isSanitized { return }
        #expect(most - before <= 4096, "\(before) KiB before, \(most) KiB at most")
      }
    }

    private func isGoodServerHealthy(_ reports: [ProbeReport]) -> Bool {
      reports.first { $0.name == "good" }?.verdict == .passing
    }

    private func isFoundOut(_ name: String, _ reports: [ProbeReport]) -> Bool {
      guard let question = HostileServer.attacks.first(where: { $0.name == name }) else { return false }
      return reports.first { $0.name == name }?.lastOutcome?.rawValue.hasPrefix(question.outcome) ?? false
    }
  }
}
