// The cost of HTTP clients to a pair: Prometheus, a hundred viewers of the page, and a flood of invalid requests.

import Base
import Control
import Election
import Testbed

/// Measures how late heartbeats are, first without HTTP clients and then with many.
package struct WebMeasurement: Sendable {
  let agent: Baton
  /// The time between two heartbeats.
  package var interval: Duration = .milliseconds(10)
  /// How long each part lasts.
  package var duration: Duration = .seconds(30)

  package init(agent: Baton) { self.agent = agent }

  /// Runs all three kinds of client on the master's host, and prints how many answers each kind got.
  private static let crowd = #"""
    import asyncio, os, sys, time
    os.nice(15)
    end = time.monotonic() + float(sys.argv[1])
    counts = {"scrapes": 0, "updates": 0, "refusals": 0}

    async def ask(path, lines=b""):
        reader, writer = await asyncio.open_connection("127.0.0.1", 7113)
        writer.write(b"GET " + path + b" HTTP/1.1\r\nHost: localhost\r\n" + lines + b"\r\n")
        return reader, writer

    async def scrape():
        while time.monotonic() < end:
            reader, writer = await ask(b"/metrics", b"Connection: close\r\n")
            counts["scrapes"] += b"baton_up 1" in await reader.read()
            writer.close()
            await asyncio.sleep(0.1)

    async def view():
        reader, writer = await ask(b"/live")
        while time.monotonic() < end:
            try:
                counts["updates"] += bool(await asyncio.wait_for(reader.read(65536), 3))
            except asyncio.TimeoutError:
                pass
        writer.close()

    async def pester(text):
        while time.monotonic() < end:
            try:
                reader, writer = await asyncio.open_connection("127.0.0.1", 7113)
                writer.write(text)
                counts["refusals"] += bool(await asyncio.wait_for(reader.read(4096), 1))
                writer.close()
            except (OSError, asyncio.TimeoutError):
                pass

    async def main():
        bad = [b"GET /nowhere HTTP/1.1\r\nHost: localhost\r\n\r\n", b"POST / HTTP/1.1\r\nHost: localhost\r\n\r\n", b"\x16\x03\x01" + bytes(300),
               b"GET / HTTP/1.1\r\n" + b"A: b\r\n" * 5000]
        await asyncio.gather(scrape(), *(view() for _ in range(100)), *(pester(text) for text in bad * 4))

    asyncio.run(main())
    print(counts["scrapes"], counts["updates"], counts["refusals"])
    """#

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var plan = ClusterPlan(interval: interval)
    plan.probes = false
    let cluster = try Cluster(agent: agent, plan: plan, workspace: workspace)
    defer { cluster.tearDown() }
    try cluster.settle()
    narrate("web: nobody looks")
    let quiet = try observe(cluster) { MonotonicClock.sleep(for: duration) }
    let server = try agent.startWeb(on: cluster.alpha, workspace: workspace)
    defer { server.end() }
    MonotonicClock.sleep(for: .seconds(1))
    narrate("web: a scrape every 100 ms, 100 viewers, and bad requests as fast as they are refused")
    var said = ""
    let busy = try observe(cluster) { () throws(DrillError) in
      let seconds = "\(duration.components.seconds)"
      said = try Tool.run(["ip", "netns", "exec", cluster.alpha.namespace, "python3", "-c", Self.crowd, seconds])
    }
    let counts = said.split { $0 == " " || $0 == "\n" }.compactMap { Double($0) }
    return [
      finding("nobody looks", quiet, isJudged: false),
      finding("everybody looks", busy, isJudged: true),
      Finding(
        subject: "what they got",
        measured: zip(counts, ["scrapes", "updates of the page", "refusals"]).map { "\(Int($0)) \($1)" }.joined(
          separator: ", "
        ),
        budget: "≥ 8 scrapes a second",
        passed: counts.count == 3 && counts[0] >= Double(duration.components.seconds) * 8,
        figures: Dictionary(uniqueKeysWithValues: zip(["scrapes", "updates", "refusals"], counts))
      ),
    ]
  }

  /// The lateness of timers and its effects during one part of the measurement.
  private struct Observation {
    /// The bound below which 99 of 100 timers fired, on the master.
    var lateness: Double
    var takeovers: Int
    var lostLeases: Int
  }

  private func observe(_ cluster: Cluster<ClusterPlan>, _ body: () throws(DrillError) -> Void) throws(DrillError)
    -> Observation
  {
    let before = try stats(cluster)
    let terms = agent.stateChanges(on: cluster.alpha)
    try body()
    let after = try stats(cluster)
    let count = after.lateness.count - before.lateness.count
    let bucket = zip(before.lateness.buckets, after.lateness.buckets).first {
      Double($1.count - $0.count) >= Double(count) * 0.99
    }
    let events = (try? agent.client(of: cluster.alpha).events(limit: ControlProtocol.maximumEventLimit)) ?? []
    return Observation(
      lateness: (bucket?.1.seconds ?? .infinity) * 1000,
      takeovers: agent.stateChanges(on: cluster.alpha) - terms,
      lostLeases: events.count { $0.isForcedStepDown && $0.time > before.status.time }
    )
  }

  private func stats(_ cluster: Cluster<ClusterPlan>) throws(DrillError) -> StatsReport {
    do throws(ControlError) { return try agent.client(of: cluster.alpha).stats() } catch {
      throw DrillError("ask", "alpha", "\(error)")
    }
  }

  private func finding(_ subject: String, _ seen: Observation, isJudged: Bool) -> Finding {
    Finding(
      subject: subject,
      measured:
        "99 % of timers at most \(seen.lateness) ms late, \(seen.takeovers) takeovers, \(seen.lostLeases) leases lost",
      budget: isJudged ? "no takeover, no lease lost" : "",
      passed: isJudged ? seen.takeovers == 0 && seen.lostLeases == 0 : nil,
      figures: [
        "latenessMilliseconds": seen.lateness, "takeovers": Double(seen.takeovers),
        "lostLeases": Double(seen.lostLeases),
      ]
    )
  }
}

extension Baton {
  /// Starts `baton-web` for the daemon of a host, as the service has it.
  fileprivate func startWeb(on host: Host, workspace: Workspace) throws(DrillError) -> ChildProcess {
    // By a directory in its arguments it would be taken for a part of the daemon.
    let command = ["nice", "-n", "10", "env", "BATON_RUNTIME_DIRECTORY=" + runtimeDirectory(of: host), webProgram]
    return try ChildProcess(command, in: host.namespace, logPath: host.directory + "/web.log", workspace: workspace)
  }
}
