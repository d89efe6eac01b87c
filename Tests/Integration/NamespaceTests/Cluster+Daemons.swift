// Steps of the tests that configure, signal, query and kill real daemons on a flat network. They observe everything from
// outside: over the control socket, through the command line, or in the kernel's tables.

import Base
import Control
import Drill
import Glibc
import Testbed
import Testing

extension Cluster where Plan == DaemonPlan {
  /// Gives a lab without daemons to a test, and takes everything away afterwards.
  static func inLab(paths: Int = 1, size: Int = 2, _ body: (Cluster) throws -> Void) throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    let lab = try Lab(workspace: workspace, paths: paths, size: size)
    var baton = try Baton(directory: BatonTests.programs)
    baton.isPatient = true
    try body(try Cluster(of: lab.hosts, in: lab, plan: DaemonPlan(), agent: baton))
  }

  /// Gives a settled pair to a test, alpha being master.
  static func settled(paths: Int = 1, _ plan: DaemonPlan = DaemonPlan(), _ body: (Cluster) throws -> Void) throws {
    try inLab(paths: paths) { pair in
      try pair.startAndSettle(plan)
      try body(pair)
    }
  }

  /// Starts all daemons with one plan, and waits until alpha is master.
  func startAndSettle(_ plan: DaemonPlan) throws {
    for host in hosts {
      try write(plan, on: host)
      try start(on: host)
      // Without preemption, beta would keep the group if alpha were slow to start.
      if !plan.preempt { try wait(for: "\(host.name) to run") { status(of: host) != nil } }
    }
    try waitUntilSettled(master: alpha)
  }

  // MARK: Files and processes

  func write(keys: [DaemonKey], on host: Host) throws {
    try Files.write(keys.map { $0.line + "\n" }.joined(), to: host.directory + "/key", mode: 0o600)
  }

  /// Starts the service that `/health` belongs to.
  func startServices() throws { try startServices(on: hosts) }

  /// Starts the daemon of a host through `env`.
  ///
  /// - Parameter environment: Variables as `NAME=VALUE`, optionally followed by a wrapper command such as `prlimit`.
  func start(on host: Host, environment: [String]) throws {
    var wrapped: Baton = agent
    wrapped.wrapper = ["env"] + environment
    try start(on: host, as: wrapped)
  }

  /// The pid of a host's agent, which is a child of the process that was started.
  func agent(of host: Host) throws -> pid_t { pid_t(try #require(status(of: host)?.lease).agent) }

  /// Ends the daemon of a host by a signal, its guardian included.
  func end(_ host: Host, by signal: Int32) throws {
    let daemon: ChildProcess = try daemon(on: host)
    if signal == SIGKILL { daemon.kill(.everything) } else { daemon.signal(signal) }
    try #require(daemon.waitForEnd(atMost: .seconds(15)), "it goes on\n\(report)")
  }

  /// Has the daemon of a host read its files again, and waits until they are in force.
  func reload(_ host: Host) throws {
    let before = try lastEvent(of: host)
    try daemon(on: host).signal(SIGHUP)
    try wait(for: "the new configuration on \(host.name)") {
      events(of: host, since: before).contains { $0.kind == "configuration" }
    }
  }

  // MARK: What the daemons say

  /// The peer, as a host reports it.
  func peer(of host: Host) -> NodeReport? { status(of: host)?.nodes.first { !$0.isHere } }

  func events(of host: Host, since sequence: UInt64 = 0) -> [EventRecord] {
    (try? journal(of: host, since: sequence)) ?? []
  }

  /// The events of a host. This throws if the daemon does not answer, so that an empty list proves an absence.
  func journal(of host: Host, since sequence: UInt64 = 0) throws -> [EventRecord] {
    try client(of: host).events(since: sequence, limit: ControlProtocol.maximumEventLimit)
  }

  func lastEvent(of host: Host) throws -> UInt64 {
    try client(of: host).events().last?.sequence ?? 0
  }

  /// Runs the command line against the daemon of a host.
  ///
  /// - Returns: Its exit status, and what it wrote.
  func baton(_ host: Host, _ arguments: [String]) throws -> (status: Int, output: String) {
    try Self.baton(arguments + ["--runtime-directory", runtime(of: host)])
  }

  func baton(_ host: Host, _ arguments: String...) throws -> (status: Int, output: String) {
    try baton(host, arguments)
  }

  /// Runs the command line.
  static func baton(_ arguments: [String]) throws -> (status: Int, output: String) {
    try ending([BatonTests.programs + "/baton"] + arguments)
  }

  /// Runs another daemon with the file of a host in its place, which must come to an end.
  ///
  /// - Parameter directory: Where its own file and runtime directory are; those of the host's daemon when nil.
  func batond(_ host: Host, in directory: String? = nil) throws -> (status: Int, output: String) {
    try Self.ending(
      [
        "ip", "netns", "exec", host.namespace, "timeout", "-s", "KILL", "10", BatonTests.programs + "/batond",
        "--config", directory.map { $0 + "/baton.yaml" } ?? configurationPath(on: host), "--runtime-directory",
        directory ?? runtime(of: host),
      ]
    )
  }

  /// Runs `baton check --verbose` on a host, with the file that was written.
  func check(on host: Host, _ options: String...) throws -> (status: Int, output: String) {
    let command = [BatonTests.programs + "/baton", "check", "--verbose", configurationPath(on: host)] + options
    return try Self.ending(["ip", "netns", "exec", host.namespace] + command)
  }

  /// Runs `baton diagnose` on a host, with the file that was written.
  func diagnose(on host: Host, _ options: String...) throws -> (status: Int, output: String) {
    let command = [
      BatonTests.programs + "/baton", "diagnose", "--config", configurationPath(on: host), "--runtime-directory",
      runtime(of: host),
    ]
    return try Self.ending(["ip", "netns", "exec", host.namespace] + command + options)
  }

  /// Runs a program to its end.
  static func ending(_ command: [String]) throws -> (status: Int, output: String) {
    let script = #""$@"; echo "ended with $?""#
    let said = try Tool.run(["sh", "-c", script, "sh"] + command)
    let lines = said.split(separator: "\n", omittingEmptySubsequences: false).dropLast()
    let status = try #require(lines.last?.split(separator: " ").last.flatMap { Int($0) }, "\(said)")
    return (status, lines.dropLast().map { $0 + "\n" }.joined())
  }

  // MARK: What the kernel says

  /// The line of `ip address` about an address on a host's eth0; nil when it is not there.
  func line(about address: String, on host: Host) -> String? {
    let table = try? Tool.run(["ip", "-n", host.namespace, "-o", "addr", "show", "dev", "eth0"])
    return table?.split(separator: "\n").first { $0.contains(" \(address)/") }.map(String.init)
  }

  func has(_ address: String, _ host: Host) -> Bool { line(about: address, on: host) != nil }

  /// Runs `ip` in a namespace.
  @discardableResult
  func ip(_ namespace: String, _ arguments: String...) throws -> String {
    try Tool.run(["ip", "-n", namespace] + arguments)
  }

  /// Runs `nft` on a host.
  @discardableResult
  func nft(_ host: Host, _ arguments: String...) throws -> String {
    try Tool.run(["ip", "netns", "exec", host.namespace, "nft"] + arguments)
  }

  /// All rules of a host's packet filter; empty when they cannot be read.
  func ruleset(of host: Host) -> String { (try? nft(host, "list", "ruleset")) ?? "" }

  // MARK: Waiting

  /// Whether one host holds the addresses, and both say so.
  func isHeld(by master: Host) -> Bool {
    lab.hosts.allSatisfy { host in
      guard let report = status(of: host), let group = report.groups.first else { return false }
      let isMaster = host == master
      return report.nodes.allSatisfy { $0.state == .alive } && group.master == master.name
        && group.state == (isMaster ? .master : .backup) && group.nodes.allSatisfy { $0.term == group.term }
        && group.virtualAddresses.allSatisfy { $0.present == isMaster }
    }
  }

  /// Waits until one host holds the addresses and the other one could.
  func waitUntilSettled(master: Host, sourceLocation: SourceLocation = #_sourceLocation) throws {
    try wait(for: "\(master.name) to be master and the other to be ready", sourceLocation: sourceLocation) {
      isHeld(by: master)
        && lab.hosts.allSatisfy { group(on: $0)?.nodes.allSatisfy { $0.eligible == true } ?? false }
    }
  }

  /// Waits until each host has accepted some more datagrams of the other.
  func exchange(_ count: UInt64, sourceLocation: SourceLocation = #_sourceLocation) throws {
    let before = lab.hosts.map(received)
    try wait(for: "\(count) more heartbeats each way", sourceLocation: sourceLocation) {
      zip(lab.hosts, before).allSatisfy { received(by: $0) >= $1 + count }
    }
  }

  private func received(by host: Host) -> UInt64 {
    peer(of: host)?.paths.reduce(0) { $0 + $1.received } ?? 0
  }

  // MARK: Before and after

  func mark() throws -> ClusterMark {
    let group = try #require(self.group(on: alpha))
    return ClusterMark(term: group.term, master: group.master, events: try lab.hosts.map(lastEvent))
  }

  /// Checks that both hosts report the same master and term as at the mark, and no transition since.
  func expectSameMaster(since mark: ClusterMark, sourceLocation: SourceLocation = #_sourceLocation) {
    for (host, event) in zip(lab.hosts, mark.events) {
      let group = self.group(on: host)
      #expect(group?.term == mark.term, "term on \(host.name)", sourceLocation: sourceLocation)
      #expect(group?.master == mark.master, "master on \(host.name)", sourceLocation: sourceLocation)
      let transitions = try? journal(of: host, since: event).filter { $0.kind == "transition" }.map(\.message)
      #expect(transitions == [], "on \(host.name)", sourceLocation: sourceLocation)
    }
  }
}

/// The master, its term and the last events at one moment, for `expectSameMaster`.
struct ClusterMark {
  let term: UInt64
  let master: String?
  /// The last event of each host.
  let events: [UInt64]
}
