// Configures and starts batond on a host, and queries it over its control socket.

import Base
import Control
import Glibc
import Settings
import Testbed

/// One build of Baton.
package struct Baton: FailoverAgent {
  private let program: String
  /// The command line, `baton`.
  package let tool: String
  /// Whether each host has a program file of its own, as hosts have; see `install`.
  private let isInstalled: Bool

  /// The command that starts the daemon, such as `env NAME=VALUE`; empty to start it directly.
  package var wrapper: [String] = []
  /// Whether `client(of:)` has the long timeouts of the command line. A measurement must not wait that long for a frozen agent.
  package var isPatient: Bool = false

  package let name = "baton"
  /// Jitter shortens each interval by 0 to 25 %.
  package let meanIntervalShare = 0.875
  package let guardian: String? = "baton-guardian"
  package let resetsConnections: Bool = true

  /// - Parameters:
  ///   - directory: Where `batond` is.
  ///   - isInstalled: Whether each host has a copy of it, which can be replaced while it runs.
  /// - Throws: When it is not there.
  package init(directory: String, isInstalled: Bool = false) throws(DrillError) {
    program = directory + "/batond"
    tool = directory + "/baton"
    self.isInstalled = isInstalled
    guard access(program, X_OK) == 0 else { throw .system("find", program) }
  }

  package func obstacle(to scenario: Scenario) -> String? { nil }

  package func start(on host: Host, in lab: Lab, plan: ClusterPlan) throws(DrillError) -> ChildProcess {
    if let etcd = plan.etcd, let last = lab.hosts.last {
      let server = Etcd(plan: etcd, host: last)
      try server.prepare()
      if host == last { return try server.start(in: lab) }
    }
    try configure(host, in: lab, plan: plan)
    if isInstalled, access(Self.installedProgram(on: host), X_OK) != 0 { try install(on: host) }
    return try start(on: host, isWitness: plan.hasWitness && host == lab.hosts.last, workspace: lab.workspace)
  }

  /// Starts the daemon of a host whose configuration has been written.
  func start(on host: Host, isWitness: Bool = false, workspace: Workspace) throws(DrillError) -> ChildProcess {
    try Files.makeDirectory(runtimeDirectory(of: host))
    let configuration = [isWitness ? "--witness" : "--config", configurationPath(on: host)]
    return try start(
      configuration + ["--runtime-directory", runtimeDirectory(of: host)],
      on: host,
      workspace: workspace
    )
  }

  /// Starts the daemon on a host.
  func start(_ arguments: [String], on host: Host, in lab: Lab) throws(DrillError) -> ChildProcess {
    try start(arguments, on: host, workspace: lab.workspace)
  }

  func start(_ arguments: [String], on host: Host, workspace: Workspace) throws(DrillError) -> ChildProcess {
    try ChildProcess(
      wrapper + [isInstalled ? Self.installedProgram(on: host) : program] + arguments,
      in: host.namespace,
      logPath: logPath(on: host),
      workspace: workspace,
      guardian: arguments.contains("--witness") ? nil : guardian
    )
  }

  /// Writes the configuration of a host, and the key if there is none yet.
  ///
  /// - Parameter line: A line to append to the configuration.
  package func configure(_ host: Host, in lab: Lab, plan: ClusterPlan, adding line: String = "") throws(DrillError) {
    let key = lab.directory + "/key"
    if access(key, F_OK) != 0 { try Files.write(Self.freshKey(), to: key, mode: 0o600) }
    let text: String =
      plan.isPlain
      ? Self.plainConfiguration(of: host, in: lab, plan: plan, key: key)
      : Self.configuration(of: host, in: lab, plan: plan, key: key)
    try Files.write("\(text)\n\(line)\n", to: configurationPath(on: host))
  }

  package func hasSettled(master: Host, backups: [Host], plan: ClusterPlan) -> Bool {
    let all = [master] + backups.dropLast(plan.hasWitness ? 1 : 0)
    return all.allSatisfy { host in
      guard let report = try? client(of: host).status() else { return false }
      let nodesAlive = report.nodes.filter { node in all.contains { $0.name == node.name } }
        .allSatisfy { $0.state == .alive }
      return nodesAlive && report.groups.count == plan.groups
        && report.groups.allSatisfy { group in
          group.state == (host == master ? .master : .backup) && group.master == master.name
            && all.allSatisfy { member in
              group.nodes.contains { $0.node == member.name && $0.eligible == true }
            }
        }
    }
  }

  /// The term rises by one at every change of master, whichever host sees it.
  package func stateChanges(on host: Host) -> Int {
    let groups = (try? client(of: host).status())?.groups ?? []
    return groups.reduce(0) { $0 + Int(truncatingIfNeeded: $1.term) }
  }

  package func listedConnections(on host: Host) -> Int {
    (try? client(of: host).status())?.groups.first?.connections?.listed ?? 0
  }

  package func handOver(from: Host, to: Host) throws(DrillError) {
    let group = ClusterPlan.groupName(0)
    do {
      _ = try client(of: from).handover(group: group, to: to.name)
    } catch {
      throw DrillError("hand over", group, "\(error)")
    }
  }

  // MARK: - Releases

  /// The version that the daemon says it has.
  package func version() throws(DrillError) -> String {
    // "batond 1.2.0", and then its libraries.
    let words = try Tool.run([program, "--version"]).split { $0.isWhitespace }
    guard words.count > 1 else { throw DrillError("read the version of", program, "it names none") }
    return String(words[1])
  }

  /// Replaces a host's daemon as a package upgrade does: running processes keep the old file.
  package func install(on host: Host) throws(DrillError) {
    let path = Self.installedProgram(on: host)
    try Tool.run(["install", "--strip", program, path + ".new"])
    guard rename(path + ".new", path) == 0 else { throw .system("replace", path) }
  }

  private static func installedProgram(on host: Host) -> String { host.directory + "/batond" }

  package func status(on host: Host) throws(DrillError) -> String {
    try Tool.run([tool, "status", "--runtime-directory", runtimeDirectory(of: host)])
  }

  func report(on host: Host) throws(DrillError) -> String {
    try Tool.run([tool, "report", "--runtime-directory", runtimeDirectory(of: host)])
  }

  // MARK: - Files

  package func configurationPath(on host: Host) -> String { host.directory + "/baton.yaml" }

  package func client(of host: Host) -> ControlClient {
    var client = ControlClient(path: ControlSocket.path(in: runtimeDirectory(of: host)))
    if isPatient { return client }
    client.patience = .seconds(1)
    client.changePatience = .seconds(10)
    return client
  }

  package func runtimeDirectory(of host: Host) -> String { host.directory + "/run" }

  static func freshKey() -> String {
    let digits = (0..<64).map { _ in String(Int.random(in: 0..<16), radix: 16) }
    return "1 \(digits.joined())\n"
  }

  private static func configuration(of host: Host, in lab: Lab, plan: ClusterPlan, key: String) -> String {
    let nodes = lab.hosts.dropLast(plan.etcd == nil ? 0 : 1).map {
      "  \($0.name): { addresses: [\($0.addresses.joined(separator: ", "))] }"
    }
    let priorities = lab.hosts.dropLast(plan.hasWitness ? 1 : 0).map {
      "\($0.name): \(ClusterPlan.priorities[$0.number])"
    }.joined(separator: ", ")
    let probe =
      "{ http: \"http://127.0.0.1:\(Service.port)/health\", interval: \(milliseconds(ClusterPlan.probeInterval)), "
      + "timeout: \(milliseconds(ClusterPlan.probeTimeout)), rise: 1, fall: 1 }"
    let groups = (0..<plan.groups).map { number in
      let many = (0..<(plan.manyProbes?.count(inGroup: number) ?? 0)).map { probe in
        // Each has a loopback address of its own, since identical probes would run once.
        let target: String = "127.\(number / 256).\(number % 256).\(probe + 1):\(Service.port)"
        let what = plan.manyProbes?.kind == .tcp ? "tcp: \(target)" : "http: \"http://\(target)/health\""
        return "      p\(probe): { \(what), interval: \(milliseconds(ClusterPlan.probeInterval)) }"
      }
      let probes = (plan.probes ? ["      http: \(probe)"] : []) + many
      var addresses = plan.virtualAddresses(number).map { address in
        // The further addresses are /32, because removing a subnet's primary address would remove the others too.
        let length = address == Lab.virtualAddress ? Lab.prefixLength : 32
        return "{ address: \(address)/\(length), interface: eth0 }"
      }
      if plan.hasIPv6, number == 0 { addresses.append("{ address: \"\(Lab.virtualAddress6)/64\", interface: eth0 }") }
      return """
          \(ClusterPlan.groupName(number)):
            virtual-addresses: [ \(addresses.joined(separator: ", ")) ]
            priority: { \(priorities) }
            preempt: \(plan.preempt)
        \(plan.virtualMAC && number == 0 ? "    virtual-mac: true\n    virtual-router: 1" : "")
        \(plan.resetsConnections ? "" : "    reset-connections: false")
        \(plan.drain.map { "    drain: \(milliseconds($0))" } ?? "")
        \(plan.rideThrough.map { "    ride-through: \(milliseconds($0))" } ?? "")
        \(plan.hook != nil && number == 0 ? hooks(on: host, wait: plan.hookWaits) : "")
        \(plan.allowsQuorum ? "" : "    safety: available")
        \(plan.hasRoute ? "    routes: [\(Lab.routeBack)]" : "")
        \(probes.isEmpty ? "" : "    probes:\n" + probes.joined(separator: "\n") + "\n")
        """
    }
    return """
      cluster: drill
      node: \(host.name)
      key-file: \(key)
      heartbeat: { interval: \(milliseconds(plan.interval))\(plan.timeout.map { ", timeout: \(milliseconds($0))" } ?? "") }
      \(plan.hasWitness && plan.etcd == nil ? "safety: quorum" : "")
      \(plan.etcd.flatMap { etcd in lab.hosts.last.map { Etcd(plan: etcd, host: $0).configuration } } ?? "")
      \(plan.realtime ? "realtime: true" : "")
      nodes:
      \(nodes.joined(separator: "\n"))
      groups:
      \(groups.joined())
      """
  }

  /// One group on one network. An optional key appears only where the plan differs from its default, because even a key
  /// that repeats a default can turn off a rule that would choose another value.
  private static func plainConfiguration(of host: Host, in lab: Lab, plan: ClusterPlan, key: String) -> String {
    let nodes: [String] = lab.hosts.map { "\($0.name): { address: \($0.addresses[0]) }" }
    let priorities: [String] = lab.hosts.map { "\($0.name): \(ClusterPlan.priorities[$0.number])" }
    var addresses: [String] = ["\(Lab.virtualAddress)/\(Lab.prefixLength) on eth0"]
    if plan.hasIPv6 { addresses.append("\"\(Lab.virtualAddress6)/64 on eth0\"") }
    return """
      cluster: drill
      node: \(host.name)
      key-file: \(key)
      \(plan.interval == ClusterSettings.defaultInterval ? "" : "heartbeat: { interval: \(milliseconds(plan.interval)) }")
      nodes: { \(nodes.joined(separator: ", ")) }
      groups:
        \(ClusterPlan.groupName(0)):
          virtual-addresses: [\(addresses.joined(separator: ", "))]
          priority: { \(priorities.joined(separator: ", ")) }
          \(plan.probes ? "probes: { site: { http: \"http://127.0.0.1/\" } }" : "")
          \(plan.preempt ? "" : "preempt: false")
      \(plan.hook == nil ? "" : hooks(on: host, wait: plan.hookWaits))
      """
  }

  private static func hooks(on host: Host, wait: Bool) -> String {
    let commands: [String] = StateHook.states.map { "\($0): [\(StateHook.path(on: host)), \($0)]" }
    return "    hooks: { \(commands.joined(separator: ", ")) }" + (wait ? "\n    run-hooks: when-final" : "")
  }

  private static func milliseconds(_ span: Duration) -> String { "\(span.nanoseconds / 1_000_000)ms" }
}
