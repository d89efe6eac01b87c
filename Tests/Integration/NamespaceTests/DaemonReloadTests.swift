// SIGHUP: a new file comes into force as a whole and moves nothing, or is refused as a whole and changes nothing.

import Base
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Reloading")
  struct DaemonReloadTests {
    private static let first = Lab.virtualAddress
    private static let second = "10.77.0.101"
    private static let probe = "interval: 200ms, timeout: 200ms, rise: 1, fall: 3"

    @Test("Priorities, probes, interval and addresses change without a change of master")
    func applies() throws {
      try Cluster.settled { pair in
        try pair.startServices()
        let mark = try pair.mark()

        var plan = DaemonPlan()
        plan.interval = "200ms"
        plan.priorities = [150, 120]
        plan.virtualAddresses = [Self.first + "/24", Self.second + "/24"]
        plan.probes = "{ health: { http: \"http://127.0.0.1/health\", \(Self.probe) } }"
        try reload(pair, plan)
        try pair.wait(for: "the second address on the master") { pair.has(Self.second, pair.alpha) }
        try pair.wait(for: "the probe to pass on both hosts") {
          // A new probe counts as passing before its first result, so only its latency shows that it has run.
          pair.hosts.allSatisfy { pair.group(on: $0)?.probes.first?.latencyMicroseconds != nil }
        }
        for (host, priority) in zip(pair.hosts, plan.priorities) {
          let status = try #require(pair.status(of: host))
          #expect(status.intervalMilliseconds == 200)
          #expect(status.groups.first?.priority == priority)
          #expect(status.nodes.allSatisfy { $0.configurationMatches == true })
        }
        #expect(pair.has(Self.first, pair.alpha))
        #expect(!pair.has(Self.first, pair.beta) && !pair.has(Self.second, pair.beta))
        pair.expectSameMaster(since: mark)

        plan.virtualAddresses = [Self.second + "/24"]
        plan.probes = "{ health: { http: \"http://127.0.0.1/\", \(Self.probe) } }"
        try reload(pair, plan)
        try pair.wait(for: "the first address to be gone") { !pair.has(Self.first, pair.alpha) }
        #expect(pair.has(Self.second, pair.alpha) && !pair.has(Self.second, pair.beta))
        #expect(pair.group(on: pair.alpha)?.probes.map(\.target) == ["GET http://127.0.0.1:80/"])
        try pair.exchange(5)
        pair.expectSameMaster(since: mark)
        #expect(try pair.journal(of: pair.alpha).allSatisfy { $0.kind != "addresses" }, "nothing was lost on the way")
      }
    }

    @Test("An agent that starts again waits for the lease of a master with a longer interval than its own")
    func longerInterval() throws {
      var slow = DaemonPlan()
      slow.interval = "2s"
      try Cluster.settled(slow) { pair in
        try pair.write(DaemonPlan(), on: pair.beta)
        try pair.end(pair.beta, by: SIGTERM)
        try pair.ip(pair.alpha.namespace, "link", "set", "eth0", "down")
        let began = MonotonicClock.now
        try pair.start(on: pair.beta)
        try pair.wait(for: "beta to take over") { pair.has(Self.first, pair.beta) }
        #expect(MonotonicClock.now - began > .seconds(3.5))
      }
    }

    /// On one host after the other, as an operator does it: for a while their files differ.
    private func reload(_ pair: Cluster<DaemonPlan>, _ plan: DaemonPlan) throws {
      for host in pair.hosts {
        try pair.write(plan, on: host)
        try pair.reload(host)
      }
      try pair.wait(for: "both hosts to agree on the file") {
        pair.hosts.allSatisfy { pair.peer(of: $0)?.configurationMatches == true }
      }
    }

    @Test("A bad file is refused with the place of its mistake, and the old one goes on")
    func badFile() throws {
      try Cluster.settled { pair in
        let mark = try pair.mark()
        var plan = DaemonPlan()
        plan.interval = "soon"
        // This change is valid, but no part of an invalid file may come into force.
        plan.virtualAddresses = [Self.second + "/24"]
        let text = plan.text(for: pair.alpha, in: pair.lab)
        let before = text[..<(try #require(text.firstRange(of: plan.interval))).lowerBound]
        let lines = before.split(separator: "\n", omittingEmptySubsequences: false)
        let place = "\(lines.count):\((lines.last?.count ?? 0) + 1)"
        try refuse(pair, plan, saying: "\(pair.configurationPath(on: pair.alpha)):\(place): error:")
        #expect(pair.log(of: pair.alpha).contains("reload refused, keeping the old configuration"))
        #expect(pair.status(of: pair.alpha)?.intervalMilliseconds == 300)
        #expect(pair.has(Self.first, pair.alpha) && !pair.has(Self.second, pair.alpha))
        pair.expectSameMaster(since: mark)

        // The daemon still reloads after a refusal.
        plan.interval = DaemonPlan.interval
        try reload(pair, plan)
        try pair.wait(for: "the right file's address") { pair.has(Self.second, pair.alpha) }
        pair.expectSameMaster(since: mark)
      }
    }

    @Test("A file that everybody may write is refused: by a running daemon, which goes on, and by one that starts")
    func openFile() throws {
      try Cluster.settled { pair in
        let mark = try pair.mark()
        let path = pair.configurationPath(on: pair.alpha)
        #expect(chmod(path, 0o666) == 0)
        var plan = DaemonPlan()
        plan.virtualAddresses = [Self.second + "/24"]
        try refuse(pair, plan, saying: "run `chmod go-w \(path)`")
        #expect(pair.has(Self.first, pair.alpha) && !pair.has(Self.second, pair.alpha))
        pair.expectSameMaster(since: mark)
        let (status, output) = try pair.batond(pair.alpha)
        #expect(status == 78 && output.contains("everybody may write to \(path)"), "\(output)")
      }
    }

    @Test("A change that needs a restart is refused with its reason")
    func needsRestart() throws {
      try Cluster.settled { pair in
        let mark = try pair.mark()
        var plan = DaemonPlan()
        plan.realtime = true
        plan.priorities = [10, 20]
        try refuse(
          pair,
          plan,
          saying: "keeping the old configuration: realtime cannot change while batond runs; restart it"
        )
        let status = try #require(pair.status(of: pair.alpha))
        #expect(status.unappliedFile?.cause == .needsRestart)
        #expect(status.groups.first?.priority == 200)
        pair.expectSameMaster(since: mark)
      }
    }

    /// Has alpha look at a file that it should refuse.
    private func refuse(_ pair: Cluster<DaemonPlan>, _ plan: DaemonPlan, saying words: String) throws {
      try pair.write(plan, on: pair.alpha)
      try pair.daemon(on: pair.alpha).signal(SIGHUP)
      try pair.wait(for: "the log to say: \(words)") { pair.log(of: pair.alpha).contains(words) }
      try pair.exchange(4)
      #expect(try pair.journal(of: pair.alpha).allSatisfy { $0.kind != "configuration" })
    }

    @Test("Keys are rotated on one host after the other, and no heartbeat is refused")
    func keyRotation() throws {
      try Cluster.inLab { pair in
        let (old, new) = (DaemonKey(id: 1), DaemonKey(id: 2))
        for host in pair.hosts {
          try pair.write(DaemonPlan(), on: host)
          try pair.write(keys: [old], on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: pair.alpha)
        let mark = try pair.mark()
        for keys in [[old, new], [new, old], [new]] {
          for host in pair.hosts {
            try pair.write(keys: keys, on: host)
            try pair.reload(host)
            try pair.exchange(3)
            #expect(pair.hosts.map { refusals($0, pair) } == [0, 0])
          }
        }
        pair.expectSameMaster(since: mark)

        // As a control, a key that the peer lacks is rejected, which shows that the keys above were in use.
        try pair.write(keys: [DaemonKey(id: 3)], on: pair.beta)
        try pair.reload(pair.beta)
        try pair.wait(for: "alpha and beta to refuse each other") {
          pair.hosts.allSatisfy { refusals($0, pair) > 0 }
        }
      }
    }

    /// How many heartbeats a host has refused on account of their keys.
    private func refusals(_ host: Host, _ pair: Cluster<DaemonPlan>) -> UInt64 {
      let rejected = pair.status(of: host)?.rejectedDatagrams ?? [:]
      return rejected["badMAC", default: 0] + rejected["unknownKey", default: 0]
    }
  }
}
