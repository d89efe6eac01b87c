// Every incident in every surroundings, under Baton and under keepalived. A run mostly waits, so many go side by side.

import Base
import Glibc
import Synchronization
import Testbed

/// The drill in surroundings.
package struct Matrix {
  package var surroundings = Surroundings.allCases
  package var incidents = Incident.allCases
  /// How often each row is run.
  package var repeats = 1
  /// Whether waits and reconnects count, or only connections and masters.
  package var judgesTimes = true
  /// An existing directory for the agents' logs.
  package var logDirectory: String?
  private let baton: Baton
  private let keepalived: Keepalived

  /// How many further runs a row gets while the machine's own lateness prevents a verdict.
  private static let retries = 2
  /// How many runs a row gets that is missed for a wait. One late packet costs TCP 200 ms, so a single run says little.
  private static let runsForMedian = 3
  private static let processors: Int = ProcessorWatch.processors.count
  /// How many rows run at a time, each in two labs. With more, the real-time clients can fill a slow processor and
  /// starve the agents.
  private static let width: Int = min(2 * processors, 12)

  package init(baton: Baton) throws(DrillError) {
    self.baton = baton
    keepalived = try Keepalived(usesDefaults: true)
  }

  /// - Parameter narrate: Is told what happens while it happens.
  /// - Returns: The rows, by surroundings and then by incident.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Comparison] {
    var rows: [Comparison] = surroundings.flatMap { place in
      incidents.map { incident in
        var row = Comparison(place, incident)
        row.judgesTimes = judgesTimes
        let scriptObstacle: String? = incident == .serviceCrash ? keepalived.obstacle(to: .serviceCrash) : nil
        row.obstacles = [place.obstacle, scriptObstacle].compactMap { $0 }
        return row
      }
    }
    let possible: [Int] = rows.indices.filter { rows[$0].obstacles.isEmpty }
    for _ in 0..<repeats { try run(possible, of: &rows, workspace, narrate) }
    try completeMedians(of: &rows, workspace, narrate)
    for _ in 0..<Self.retries {
      let open: [Int] = possible.filter { if case .notJudged = rows[$0].verdict { true } else { false } }
      for index in open {
        narrate("\(rows[index].name): not judged yet: \(rows[index].verdict.reasons.joined(separator: "; "))")
        rows[index].dropNoisiestRun()
      }
      try run(open, of: &rows, workspace, narrate)
      try completeMedians(of: &rows, workspace, narrate)
    }
    return rows
  }

  /// Gives each row that is missed only for waits the runs that its median needs.
  private func completeMedians(
    of rows: inout [Comparison],
    _ workspace: Workspace,
    _ narrate: (String) -> Void
  ) throws(DrillError) {
    let slow: [Int] = rows.indices.filter { rows[$0].isOnlySlow && rows[$0].runs.count < Self.runsForMedian }
    for index in slow {
      narrate("\(rows[index].name): again, for the median: \(rows[index].verdict.reasons.joined(separator: "; "))")
    }
    for _ in 1..<Self.runsForMedian {
      try run(slow.filter { rows[$0].runs.count < Self.runsForMedian }, of: &rows, workspace, narrate)
    }
  }

  /// Adds a run to some rows. A batch mixes incidents and surroundings, since agents that start side by side, or the many clients of
  /// several gateway labs, would starve the others. Load is for the whole machine, so the busy rows keep to themselves.
  private func run(
    _ indices: [Int],
    of rows: inout [Comparison],
    _ workspace: Workspace,
    _ narrate: (String) -> Void
  ) throws(DrillError) {
    let count: Int = incidents.count
    let diagonal: (Int) -> Int = { ($0 % count + $0 / count) % count }
    let mixed: [Int] = indices.sorted { (diagonal($0), $0) < (diagonal($1), $1) }
    for isBusy in [false, true] {
      let part: [Int] = mixed.filter { (rows[$0].surroundings == .busy) == isBusy }
      for start in stride(from: 0, to: part.count, by: Self.width) {
        let batch = Array(part[start...].prefix(Self.width))
        let results = try observe(batch.flatMap { runs(of: rows[$0]) }, underLoad: isBusy, workspace)
        for (place, index) in batch.enumerated() {
          rows[index].add(baton: results[2 * place], keepalived: results[2 * place + 1])
          narrate("\(rows[index].name): \(rows[index].word)")
        }
      }
    }
  }

  private func runs(of row: Comparison) -> [IncidentRun] {
    let agents: [any DefaultAgent] = [baton, keepalived]
    return agents.map { agent in
      IncidentRun(
        surroundings: row.surroundings,
        incident: row.incident,
        agent: agent,
        logPrefix: logDirectory.map { "\($0)/\(row.surroundings.rawValue).\(row.incident.rawValue)" }
      )
    }
  }

  /// Performs the runs of a batch, each on a thread of its own.
  private func observe(
    _ runs: [IncidentRun],
    underLoad: Bool,
    _ workspace: Workspace
  ) throws(DrillError) -> [Result<RunOutcome, DrillError>] {
    let step = Lockstep(members: runs.count + 1)
    let logs = Mutex<[Int: ObserverLogs]>([:])
    var workers: [Worker] = []
    for (number, run) in runs.enumerated() {
      workers.append(
        try Worker { () throws(DrillError) in
          let log: ObserverLogs = try run.run(as: number, in: step, workspace: workspace)
          logs.withLock { $0[number] = log }
        }
      )
    }
    let machine: Lateness = try accompany(step, as: runs.count, underLoad: underLoad, workspace)
    return workers.enumerated().map { number, worker in
      Result { () throws(DrillError) in
        try worker.join()
        guard let log = logs.withLock({ $0[number] }) else { throw DrillError("observe", "a run", "no result") }
        return log.outcome(on: machine)
      }
    }
  }

  /// Watches the machine, and loads it if asked to, while the runs measure.
  private func accompany(
    _ step: Lockstep,
    as member: Int,
    underLoad: Bool,
    _ workspace: Workspace
  ) throws(DrillError) -> Lateness {
    // After an error, too, the runs must not wait for this member.
    defer { step.reach(.measured, as: member) }
    let lab: Lab? = underLoad ? try Lab(workspace: workspace, number: member) : nil
    defer { lab?.tearDown() }
    step.reach(.started, as: member)
    let load: ChildProcess? = try lab.map { (lab: Lab) throws(DrillError) in
      let command = ["stress-ng", "--cpu", "\(4 * Self.processors)", "--quiet"]
      return try ChildProcess(
        command,
        in: lab.clientNamespace,
        logPath: lab.directory + "/load.log",
        workspace: workspace
      )
    }
    defer { load?.end() }
    let watch = try ProcessorWatch(before: Precedence.hosts)
    step.reach(.measured, as: member)
    let machine: Lateness = try watch.stop()
    guard load?.isRunning ?? true else { throw DrillError("load", "the machine", "stress-ng ended early") }
    return machine
  }
}

extension Comparison {
  fileprivate mutating func add(baton: Result<RunOutcome, DrillError>, keepalived: Result<RunOutcome, DrillError>) {
    switch (baton, keepalived) {
    case (.success(let ours), .success(let theirs)): runs.append(Pair(baton: ours, keepalived: theirs))
    case (.failure(let error), _): failures.append(error.description)
    case (_, .failure(let error)): obstacles.append(error.description)
    }
  }

  /// Makes room for one more run: in place of a failed one, or else of the one that the machine disturbed most.
  fileprivate mutating func dropNoisiestRun() {
    guard obstacles.popLast() == nil else { return }
    if let index = runs.indices.max(by: { runs[$0].baton.standstill < runs[$1].baton.standstill }) {
      runs.remove(at: index)
    }
  }
}
