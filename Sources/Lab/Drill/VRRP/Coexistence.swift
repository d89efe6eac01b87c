// Baton with an imported file beside the real keepalived with the original. Either the import refuses, or the addresses are on one
// host, move to Baton when its priority is raised, and come back. A master gives way only to one that it hears, so the two moves
// show that each hears the other.

import Base
import Glibc
import Synchronization
import Testbed

/// Tries generated files, in several labs at once.
package struct Coexistence: Sendable {
  /// What became of the files of one seed.
  package enum Outcome: Hashable, Sendable {
    case refused
    case moved
    case failed(String)
  }

  private let programs: String
  private let baton: Baton
  private let keepalived: Keepalived

  /// Version 2 needs 3.6 s for a move.
  private static let timeout: Duration = .seconds(20)
  /// A move is over much sooner, also on a busy machine.
  private static let longestOverlap: Duration = .seconds(2)

  /// - Parameter programs: Where `baton` and `batond` are.
  package init(programs: String) throws(DrillError) {
    self.programs = programs
    baton = try Baton(directory: programs)
    keepalived = try Keepalived()
  }

  /// - Returns: The outcome of each seed.
  package func run(seeds: [UInt64], labs: Int) throws(DrillError) -> [UInt64: Outcome] {
    let progress = Progress()
    var workers: [Worker] = []
    for _ in 0..<labs {
      let worker: Worker = try Worker { () throws(DrillError) in
        while let seed = progress.next(of: seeds) { progress.add(outcome(of: seed), of: seed) }
      }
      workers.append(worker)
    }
    for worker in workers { try worker.join() }
    return progress.outcomes
  }

  private func outcome(of seed: UInt64) -> Outcome {
    let files = KeepalivedFiles(seed: seed)
    do throws(DrillError) {
      let workspace = try Workspace()
      defer { workspace.close() }
      let lab = try Lab(workspace: workspace, paths: 2)
      do throws(DrillError) {
        return try compare(files, in: lab)
      } catch {
        let paths: [String] = lab.hosts.map { $0.directory + "/agent.log" }
        let logs: [String] = paths.flatMap { ["--- " + $0] + Files.tail(of: $0, lines: 15) }
        let text: String = files.text(of: lab.hosts[0], beside: lab.hosts[1])
        return .failed(([error.description, text] + logs).joined(separator: "\n"))
      }
    } catch {
      return .failed(error.description)
    }
  }

  private func compare(_ files: KeepalivedFiles, in lab: Lab) throws(DrillError) -> Outcome {
    let (old, new): (Host, Host) = (lab.hosts[0], lab.hosts[1])
    guard let imported = try importedFile(files, in: lab) else { return .refused }
    for host in lab.hosts {
      let commands: String = KeepalivedFiles.preparation(of: host).joined(separator: "\n") + "\n"
      try Tool.run(["ip", "-n", host.namespace, "-batch", "-"], input: commands)
    }
    _ = try keepalived.start(files.text(of: old, beside: new), on: old, in: lab)
    // In the lab all hosts have one name.
    let text: String = "node: \(new.name)\n" + imported
    let (path, runtime): (String, String) = (baton.configurationPath(on: new), baton.runtimeDirectory(of: new))
    try Files.write(text, to: path)
    try Files.makeDirectory(runtime)
    let daemon: ChildProcess = try baton.start(["--config", path, "--runtime-directory", runtime], on: new, in: lab)
    try wait("at the start", for: old, files, in: lab)
    let raised: String = text.replacing("\(new.name): \(KeepalivedFiles.priorities[1])", with: "\(new.name): 254")
    for (step, file, master) in [("with priority 254", raised, new), ("with its own priority again", text, old)] {
      try Files.write(file, to: path)
      daemon.signal(SIGHUP)
      try wait(step, for: master, files, in: lab)
    }
    return .moved
  }

  /// Baton's file; nil when the import refuses, and has a reason to.
  private func importedFile(_ files: KeepalivedFiles, in lab: Lab) throws(DrillError) -> String? {
    let result: String = lab.hosts[1].directory + "/imported.yaml"
    var command: [String] = [programs + "/baton", "import", "keepalived", "--protocol", "vrrp", "--output", result]
    for (host, other) in zip(lab.hosts, lab.hosts.reversed()) {
      let path: String = host.directory + "/keepalived.conf"
      try Files.write(files.text(of: host, beside: other), to: path)
      command += [path, "--node", "\(host.name)=\(files.node(host))"]
    }
    let said: String = try Tool.run(["sh", "-c", #""$@" 2>&1 || true"#, "sh"] + command)
    if let text = Files.text(of: result) { return text }
    guard files.mayBeRefused, said.contains("error: ") else { throw DrillError("import", "ordinary files", said) }
    return nil
  }

  /// Waits until one host has all addresses and the other one none, and Baton knows of a master.
  private func wait(_ step: String, for master: Host, _ files: KeepalivedFiles, in lab: Lab) throws(DrillError) {
    let expected: [Int] = lab.hosts.map { $0 == master ? files.addresses.count : 0 }
    let begin: Instant = MonotonicClock.now
    var lastApart: Instant = begin
    var counts: [Int] = []
    while MonotonicClock.now - begin < Self.timeout {
      counts = []
      for host in lab.hosts {
        let table: String = try Tool.run(["ip", "-n", host.namespace, "-oneline", "address", "show"])
        // Baton gives each address another prefix length.
        counts.append(files.addresses.count { address in table.contains(" \(address.prefix { $0 != "/" })/") })
      }
      if counts == expected, (try? baton.client(of: lab.hosts[1]).status())?.groups.first?.master != nil { return }
      if counts.contains(0) { lastApart = MonotonicClock.now }
      guard MonotonicClock.now - lastApart < Self.longestOverlap else {
        throw DrillError("run Baton", step, "both hosts have addresses")
      }
      MonotonicClock.sleep(for: .milliseconds(200))
    }
    throw DrillError(
      "run Baton",
      step,
      "the hosts have \(counts) addresses instead of \(expected), or Baton knows no master"
    )
  }

  /// What the labs share.
  private final class Progress: Sendable {
    private let begun = Atomic<Int>(0)
    private let ended = Mutex<[UInt64: Outcome]>([:])

    var outcomes: [UInt64: Outcome] { ended.withLock { $0 } }

    func next(of seeds: [UInt64]) -> UInt64? {
      seeds.dropFirst(begun.wrappingAdd(1, ordering: .relaxed).oldValue).first
    }

    func add(_ outcome: Outcome, of seed: UInt64) { ended.withLock { $0[seed] = outcome } }
  }
}
