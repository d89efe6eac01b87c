// Tests that the journal records the death of a killed agent, and that the metrics report no stale values.

import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("The journal on disk, and metrics")
  struct DaemonJournalTests {
    /// The lines of `baton metrics` that have a value.
    private func metrics(of host: Host, _ pair: Cluster<DaemonPlan>) throws -> [Substring] {
      let (status, output) = try pair.baton(host, "metrics")
      #expect(status == 0)
      return output.split(separator: "\n").filter { !$0.hasPrefix("#") }
    }

    @Test("A killed master leaves no state in the metrics, and its successor counts the failover")
    func metrics() throws {
      try Cluster.settled { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        #expect(try metrics(of: alpha, pair).contains(#"baton_group_master{cluster="lab",group="web"} 1"#))
        #expect(try metrics(of: beta, pair).contains(#"baton_group_master{cluster="lab",group="web"} 0"#))
        #expect(try pair.baton(alpha, "is-master", "web").status == 0)
        #expect(try pair.baton(beta, "is-master", "web").status == 1)
        #expect(try pair.baton(beta, "is-master", "mail").status == 6)

        try pair.end(alpha, by: SIGKILL)
        try pair.wait(for: "the agent to be gone") { (try? pair.baton(alpha, "is-master", "web"))?.status == 3 }
        #expect(try metrics(of: alpha, pair) == ["baton_up 0"])
        try pair.wait(for: "beta to take over") { pair.group(on: beta)?.state == .master }
        try pair.wait(for: "beta to have announced the address") {
          (try? metrics(of: beta, pair))?.contains(#"baton_failover_duration_seconds_count{cluster="lab"} 1"#) ?? false
        }
      }
    }

    @Test("What happened before the agent was killed can be asked for after its next start")
    func journal() throws {
      try Cluster.settled { pair in
        let alpha = pair.alpha
        func events(_ filter: EventFilter) throws -> [EventRecord] {
          try pair.client(of: alpha).events(limit: 100, matching: filter)
        }
        let anHourAgo = Timestamp.now + .seconds(-3600)
        let before = try events(EventFilter(group: "web", from: anHourAgo))
        #expect(before.contains { $0.fields["to"] == "master" })
        let time = Timestamp.now
        try pair.end(alpha, by: SIGKILL)
        try pair.start(on: alpha)
        try pair.waitUntilSettled(master: alpha)

        let after = try events(EventFilter(group: "web", from: anHourAgo))
        #expect(after.count > before.count && Array(after.prefix(before.count)) == before)
        #expect(try events(EventFilter(kinds: [.start], from: anHourAgo)).map { $0.fields["end"] } == [nil, "agent"])
        // The agent's last sign of life may be older than that time.
        let past = try pair.baton(alpha, "why", "web", "--at", "\(time)").output
        #expect(past.contains("had been master of web") || past.contains("last known to be running"), "\(past)")
        #expect(pair.status(of: alpha)?.journal == JournalReport())
      }
    }

    /// Gives a host's journal a small disk of its own, for as long as a test lasts.
    private func withDisk(
      on host: Host,
      of pair: Cluster<DaemonPlan>,
      _ option: String,
      _ body: (String) throws -> Void
    ) throws {
      let directory = pair.runtime(of: host) + "/journal"
      try Tool.run(["mkdir", "-p", directory])
      try Tool.run(["mount", "-t", "tmpfs", "-o", "size=64k,\(option)", "tmpfs", directory])
      defer { _ = try? Tool.run(["umount", "-l", directory]) }
      try body(directory)
    }

    @Test("A disk that is full, read-only or emptied costs records, which are counted, and no failover")
    func disks() throws {
      try Cluster.inLab { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        for host in pair.hosts { try pair.write(DaemonPlan(), on: host) }
        try withDisk(on: alpha, of: pair, "rw") { disk in
          _ = try? Tool.run(["dd", "if=/dev/zero", "of=\(disk)/filler", "bs=4k"])
          try withDisk(on: beta, of: pair, "ro") { _ in
            for host in pair.hosts { try pair.start(on: host) }
            try pair.waitUntilSettled(master: alpha)
            let term = pair.group(on: alpha)?.term
            func journal(_ host: Host) -> JournalReport? { pair.status(of: host)?.journal }

            try pair.wait(for: "beta to say that its disk is read-only") {
              (journal(beta)?.problem ?? "").contains("EROFS") && (journal(beta)?.lost ?? 0) > 0
            }

            try pair.wait(for: "alpha to say that its disk is full") {
              (journal(alpha)?.problem ?? "").contains("ENOSPC") && (journal(alpha)?.lost ?? 0) > 0
            }

            // Everything is deleted under the agent, which begins a new file.
            try Tool.run(["find", disk, "-mindepth", "1", "-delete"])
            try pair.reload(alpha)
            try pair.wait(for: "alpha's journal to be kept again") { journal(alpha).map { $0.problem == nil } ?? false }
            #expect(try Tool.run(["sh", "-c", "cat \(disk)/*.jsonl"]).contains("configuration"))

            #expect(pair.group(on: alpha)?.state == .master && pair.group(on: alpha)?.term == term)
            #expect(pair.group(on: beta)?.state == .backup)
          }
        }
      }
    }

    @Test("Whoever puts a node into maintenance is told if the next start would not know of it")
    func forgottenMaintenance() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        for host in pair.hosts { try pair.write(DaemonPlan(), on: host) }
        for host in pair.hosts { try pair.start(on: host) }
        try pair.waitUntilSettled(master: alpha)
        // A directory stands where the file is written. The agent may still be writing there, which it does on another thread.
        let obstacle = pair.runtime(of: alpha) + "/state.json.new"
        try pair.wait(for: "a directory at \(obstacle)") { mkdir(obstacle, 0o700) == 0 }
        // Both commands are repeated while a busy disk delays the result.
        func maintenance(_ state: String) throws -> String {
          var output = ""
          try pair.wait(for: "the disk") {
            output = (try? pair.baton(alpha, "maintenance", state).output) ?? ""
            return !output.contains("still waiting")
          }
          return output
        }
        let on = try maintenance("on")
        #expect(on.contains("this may not survive a restart: ") && on.contains("state.json.new"), "\(on)")
        #expect(try pair.baton(alpha, "diagnose").output.contains("may be forgotten by the next start"))
        try Tool.run(["rmdir", obstacle])
        #expect(try maintenance("off") == "alpha is no longer in maintenance\n")
      }
    }
  }
}
