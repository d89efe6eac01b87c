// Whether an agent's memory stays bounded: through thousands of handovers, reloads and reports, and a report over a full journal.

import Base
import Control
import Glibc
import Testbed

package struct MemoryMeasurement: Sendable {
  let agent: Baton
  /// How many operations each of the two rounds has. The first has to fill the agent's 1,000 recent events.
  package var operations = 2_000
  /// How many files of 1 MiB the full journal has.
  package var files = 16

  /// The allowed growth of the heap in the second round, and of the peak during a report, in KiB.
  private static let growthBudget = 256
  private static let reportBudget = 4_096

  package init(agent: Baton) { self.agent = agent }

  /// The resident memory of a process, in KiB.
  private struct Memory {
    let (heap, shared, code, peak): (Int, Int, Int, Int)

    init(of pid: Int) {
      let lines: [Substring] = (Files.text(of: "/proc/\(pid)/status") ?? "").split(separator: "\n")
      func value(_ key: String) -> Int { lines.first { $0.hasPrefix(key) }.flatMap { Int($0.filter(\.isNumber)) } ?? 0 }
      heap = value("RssAnon:")
      shared = value("RssShmem:")
      code = value("RssFile:")
      peak = value("VmHWM:")
    }
  }

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    // Long enough that a busy machine brings no failover into the figures.
    var plan = ClusterPlan(interval: .milliseconds(300))
    plan.probes = false
    plan.preempt = false
    let cluster = try Cluster(agent: agent, plan: plan, workspace: workspace)
    defer { cluster.tearDown() }
    try cluster.settle()
    let pids: [Int] = cluster.hosts.compactMap { try? agent.client(of: $0).status().lease.agent }
    guard pids.count == 2 else { throw DrillError("ask", "the agents", "no answer") }
    var findings: [Finding] = []
    for round in 1...2 {
      narrate("memory: round \(round) of \(operations) handovers, reloads and reports")
      let before: [Memory] = pids.map(Memory.init)
      try operate(cluster)
      for host in cluster.hosts {
        findings.append(growth(of: host, in: round, from: before[host.number], to: Memory(of: pids[host.number])))
      }
    }
    narrate("memory: a report over \(files) MiB of journal")
    return findings + [try reportOverFullJournal(on: cluster.alpha, pid: pids[0])]
  }

  /// Of fifty operations one is a report and nine are reloads, on both hosts.
  private func operate(_ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    for number in 1...operations {
      if number % 50 == 0 {
        for host in cluster.hosts { _ = try agent.report(on: host) }
      } else if number % 5 == 0 {
        for process in cluster.orderedDaemons { process.signal(SIGHUP) }
        MonotonicClock.sleep(for: .milliseconds(20))
      } else {
        try handOver(cluster)
      }
    }
    MonotonicClock.sleep(for: .seconds(1))
  }

  /// Moves the group to whichever host does not have it. That is refused until the last move is over.
  private func handOver(_ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    var refusal = ""
    let isDone: Bool = MonotonicClock.wait(atMost: .seconds(30), every: .milliseconds(5)) {
      do throws(ControlError) {
        _ = try agent.client(of: cluster.alpha).handover(group: ClusterPlan.groupName(0))
        return true
      } catch {
        refusal = "\(error)"
        return false
      }
    }
    guard isDone else { throw DrillError("hand over", ClusterPlan.groupName(0), refusal) }
  }

  private func growth(of host: Host, in round: Int, from before: Memory, to after: Memory) -> Finding {
    let heap = after.heap - before.heap
    let shared = after.shared - before.shared
    let code = after.code - before.code
    return Finding(
      subject: "\(host.name), round \(round)",
      measured: "grew by \(heap) KiB of heap, \(shared) KiB of flight recorder, \(code) KiB of program pages",
      budget: round == 1 ? "" : "≤ \(Self.growthBudget) KiB of heap",
      passed: round == 1 ? nil : heap <= Self.growthBudget,
      figures: ["heapKiB": Double(heap), "recorderKiB": Double(shared), "programKiB": Double(code)]
    )
  }

  private func reportOverFullJournal(on host: Host, pid: Int) throws(DrillError) -> Finding {
    let outages: Int = try fillJournal(of: host)
    // Resets the peak (proc_pid_clear_refs(5)).
    try Tool.run(["sh", "-c", "echo 5 > /proc/\(pid)/clear_refs"])
    let before = Memory(of: pid)
    let began = MonotonicClock.now
    let reported: Int = try agent.report(on: host).split(separator: "\n").count { $0.hasSuffix(Self.cause) }
    let after = Memory(of: pid)
    let took = MonotonicClock.now - began
    let peak = after.peak - before.peak
    let kept = after.heap - before.heap
    return Finding(
      subject: "report over \(files) MiB",
      measured: "\(reported) of \(outages) outages in \(took.readable); peak \(peak) KiB higher, \(kept) KiB kept",
      budget: "all outages, peak ≤ \(Self.reportBudget) KiB higher",
      passed: reported == outages && peak <= Self.reportBudget,
      figures: ["peakKiB": Double(peak), "keptKiB": Double(kept), "milliseconds": took.milliseconds]
    )
  }

  private static let cause = "written by the drill"

  /// Fills the journal with old files that record one outage a second, and returns the number of outages.
  private func fillJournal(of host: Host) throws(DrillError) -> Int {
    let start = Timestamp.now + .seconds(-7 * 86_400)
    var count = 0
    for _ in 0..<files {
      let name = "\((start + .seconds(count)).milliseconds).jsonl"
      let moves: [(TransitionPayload.State, TransitionPayload.State)] = [(.master, .backup), (.backup, .master)]
      let cause = OutageCause(.people, isPlanned: true, Self.cause)
      var bytes: [UInt8] = []
      while bytes.count < (1 << 20) - 1_024 {
        for (step, (from, to)) in moves.enumerated() {
          let record = EventRecord(
            sequence: UInt64(2 * count + step + 1),
            time: start + .milliseconds(1_000 * count + 10 * step),
            level: .notice,
            group: ClusterPlan.groupName(0),
            kind: .transition,
            message: "\(ClusterPlan.groupName(0)): \(from) -> \(to) (term \(count)): \(Self.cause)",
            fields: TransitionPayload(from: from, to: to, term: UInt64(count), cause: cause).fields
          )
          do throws(ProtocolError) { bytes += try record.encoded() } catch {
            throw DrillError("write", name, "\(error)")
          }
        }
        count += 1
      }
      try Files.write(String(decoding: bytes, as: UTF8.self), to: "\(agent.runtimeDirectory(of: host))/journal/\(name)")
    }
    return count
  }
}
