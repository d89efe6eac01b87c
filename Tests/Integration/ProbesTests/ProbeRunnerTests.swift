// A changed configuration reaches the probes that it changes, and only those.

import Health
import Probes
import Testing

extension ProbeTests {
  @Suite struct ProbeRunnerTests {
    private func server() async throws -> TestServer {
      try await TestServer { $0.request > 0 ? [.send(answer())] : [] }
    }

    @Test func aChangeOfJudgementDoesNotDisturbTheProbe() async throws {
      let (kept, added) = (try await server(), try await server())
      var first = httpProbe(kept.endpoint, name: "kept")
      try await withProbes([first]) { runner, results in
        try await results.nextPasses()
        first.rise = 7
        first.fall = 7
        first.consequence = .weight(3)
        runner.update(keyed([first, httpProbe(added.endpoint, name: "added")]))
        try await results.nextPasses(of: key("added"))
        #expect(kept.connections == 1 && kept.requests == 1)
        // Its standing connection is still watched.
        try await kept.die()
        let result = try await results.next(of: key("kept"))
        #expect(result == ProbeResult(outcome: .refused, isDecisive: true))
      }
      await kept.stop()
      await added.stop()
    }

    @Test func aRemovedProbeLeavesPolitelyAndSaysNoMore() async throws {
      let (removed, kept) = (try await server(), try await server())
      let stays = httpProbe(kept.endpoint, name: "kept")
      try await withProbes([httpProbe(removed.endpoint, name: "removed"), stays]) { runner, results in
        // Both orders are possible.
        for _ in 0..<2 { try await results.nextPasses() }
        runner.update(keyed([stays]))
        #expect(await removed.sights.wait(for: .ended(1)))
        await removed.stop()
        try await kept.die()
        let result = try await results.next()
        #expect(result == ProbeResult(outcome: .refused, isDecisive: true))
      }
      await kept.stop()
    }

    @Test func aProbeWithAnotherQuestionStartsAnew() async throws {
      let (old, new) = (try await server(), try await server())
      try await withProbes([httpProbe(old.endpoint)]) { runner, results in
        try await results.nextPasses()
        runner.update(keyed([httpProbe(new.endpoint, expectedStatus: [300...399])]))
        let result = try await results.next()
        #expect(result == ProbeResult(outcome: .wrongStatus(200)))
        #expect(await old.sights.wait(for: .ended(1)))
        #expect(new.connections == 1)
      }
      await old.stop()
      await new.stop()
    }

    @Test func identicalProbesShareTheirAttemptsThroughReloads() async throws {
      let (shared, other) = (try await server(), try await server())
      let keys = (0..<4).map { ProbeKey(group: "g\($0)", probe: "p\($0)") }
      var probes = Dictionary(
        uniqueKeysWithValues: keys.prefix(3).map { ($0, httpProbe(shared.endpoint, name: $0.probe)) }
      )
      probes[keys[1]]?.consequence = .weight(3)
      probes[keys[2]]?.fall = 7
      try await withProbes([]) { runner, results in
        runner.update(probes)
        for _ in 0..<3 { try await results.nextPasses() }
        #expect(shared.requests == 1)

        probes[keys[0]] = nil
        probes[keys[1]] = httpProbe(other.endpoint, name: keys[1].probe)
        probes[keys[3]] = httpProbe(shared.endpoint, name: keys[3].probe)
        runner.update(probes)
        for _ in 0..<2 { try await results.nextPasses() }
        #expect(shared.requests == 2 && other.requests == 1)
        let histories = await withCheckedContinuation { done in runner.histories { done.resume(returning: $0) } }
        #expect(histories.mapValues(\.attempts) == [keys[1]: 1, keys[2]: 1, keys[3]: 1])

        try await shared.die()
        for _ in 0..<2 {
          let result = try await results.next()
          #expect(result == ProbeResult(outcome: .refused, isDecisive: true))
        }
      }
      await other.stop()
    }

    @Test func probesThatDifferInTheirAttemptsRunApart() async throws {
      let server = try await server()
      let probes = [
        httpProbe(server.endpoint, name: "plain"),
        httpProbe(server.endpoint, name: "host", host: "other.example.net"),
        httpProbe(server.endpoint, name: "interval", interval: .seconds(61)),
        httpProbe(server.endpoint, name: "timeout", timeout: .seconds(21)),
      ]
      try await withProbes(probes) { _, results in
        for _ in probes { try await results.nextPasses() }
        #expect(server.requests == probes.count)
      }
      await server.stop()
    }

    @Test func whatEndsTogetherIsReportedTogether() async throws {
      let port = try RefusingPort()
      let (stream, continuation) = AsyncStream.makeStream(of: [ProbeKey].self)
      let runner = ProbeRunner(watching: watchesNothing) { continuation.yield($0.map(\.key)) }
      let probes = try (0..<20).map { number in
        var probe = tcpProbe(try endpoint(port.number), timeout: .seconds(20 + number))
        probe.name = "tcp \(number)"
        return probe
      }
      runner.update(keyed(probes))
      var reports = stream.makeAsyncIterator()
      #expect(Set(await reports.next() ?? []) == Set(probes.map { key($0.name) }))
      await withCheckedContinuation { done in runner.stop { done.resume() } }
    }

    @Test func stoppingEndsAttemptsThatAreUnderWay() async throws {
      let silent = try await TestServer { _ in [] }
      let (stream, continuation) = AsyncStream.makeStream(of: ProbeResult.self)
      let runner = ProbeRunner(watching: watchesNothing) { for (_, result) in $0 { continuation.yield(result) } }
      runner.update(keyed([httpProbe(silent.endpoint)]))
      #expect(await silent.sights.wait(for: .asked(1)))
      await withCheckedContinuation { done in runner.stop { done.resume() } }
      continuation.finish()
      for await result in stream { Issue.record("reported after the end: \(result)") }
      #expect(await silent.sights.wait(for: .ended(1)))
      await silent.stop()
    }
  }
}
