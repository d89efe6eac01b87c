// Collects findings in the order in which an operator would look: this host, the peers, the groups.

import ConfigText
import Base
import ConfigFile
import Control

/// What was found.
struct Diagnosis {
  enum Grade { case good, notice, warning, bad }

  struct Item: Equatable {
    var grade: Grade
    var text: String
    var advice: String?
  }

  private(set) var items: [Item] = []
  /// What would happen to each group.
  private(set) var forecasts: [String] = []

  private static let fixedTimeout = "an explicit timeout no longer adapts to stalls"

  var isBad: Bool { items.contains { $0.grade == .bad } }

  mutating func add(_ grade: Grade, _ text: String, _ advice: String? = nil) {
    items.append(Item(grade: grade, text: text, advice: advice))
  }

  // MARK: This host

  /// Adds the findings from the agent's status.
  mutating func take(_ status: StatusReport, outage: OutageHeadline? = nil) {
    let down: Set<String> = outage?.groups ?? []
    if let outage {
      // An uncertain outage fails the diagnosis only if a finding that its headline replaces would.
      let isBad: Bool =
        !outage.isUncertain || status.findings.contains { $0.severity >= .exposed && !down.isDisjoint(with: $0.groups) }
      add(isBad ? .bad : .warning, outage.lines.joined(separator: "\n"))
    }
    let obstacles: [String] = status.groups.obstacleLines
    if !obstacles.isEmpty { add(.bad, obstacles.joined(separator: "\n")) }
    let uptime = Duration.milliseconds(status.uptimeMilliseconds).readable
    add(.good, "batond \(status.version) is running, uptime \(uptime)")
    for finding in outage?.remaining(status.findings) ?? status.findings {
      switch finding.severity {
      case .notice: add(.notice, finding.line)
      // A disk that works again leaves nothing to repair.
      case .warning where status.journal.problem == nil && finding.text == status.journal.note:
        add(.notice, finding.line)
      case .warning: add(.warning, finding.line)
      case .exposed: add(.bad, finding.line, "`baton status` shows what keeps the other nodes from serving")
      case .bad: add(.bad, finding.line)
      }
    }
    if let cause = status.memoryProblem {
      let text: String = "memory is not locked, so a failover may wait for the disk: \(cause)"
      add(.notice, text, "grant batond CAP_IPC_LOCK, or set LimitMEMLOCK=infinity")
    }
    for session in status.bgp?.sessions ?? [] where session.isUp {
      add(.good, "BGP session with \(session.title) is established, \(session.announcedText) announced")
    }
    for group in status.groups {
      if let note = group.providerNote(on: status.node) { add(.good, "\(group.name): \(note)") }
      // A master that answers no ping at all has a warning of its own.
      if let ping = group.unansweredVIP, ping.pingOnly,
        !status.nodes.contains(where: { $0.name == ping.master && $0.unansweredEchoes != nil })
      {
        add(.notice, "\(group.name): \(ping.text)")
      }
    }
    // A failover does not help a group that is down although it has a master.
    forecasts = status.groups.filter { $0.master == nil || !down.contains($0.name) }.map {
      "\($0.name): \(status.forecast(for: $0))"
    }
  }

  /// Adds the findings from checking the file against this host.
  ///
  /// - Parameter running: The fingerprint of what is in force; nil when no agent answers.
  mutating func take(_ configuration: NodeConfiguration, at path: String, running: String?) {
    switch running {
    case configuration.fingerprint?: add(.good, "\(path) is valid and loaded")
    case nil: add(.good, "\(path) is valid")
    case _?:
      let remedy = "run `baton reload` on each node, or `baton apply`"
      add(.warning, "\(path) is valid, but differs from the running configuration", remedy)
    }
    // The daemon reports some of them too.
    let said: [String] = items.map(\.text)
    for warning in configuration.warnings where !said.contains(where: { $0.hasPrefix(warning.message) }) {
      add(.warning, warning.message, warning.suggestion)
    }
    if let advice = TimeoutAdvice(configuration.settings) {
      add(.warning, advice.problem, (advice.remedies + [Self.fixedTimeout]).joined(separator: "; "))
    }
  }

  mutating func take(_ errors: ConfigurationErrors) {
    for error in errors.diagnostics { add(.bad, "\(error)") }
  }

  // MARK: Other hosts

  /// How close each agent has come to losing its lease by being late.
  ///
  /// - Parameters:
  ///   - usual: The timeout that suits the configuration.
  ///   - adapts: Whether the configuration sets no timeout.
  ///   - alternative: The advice for groups that need no longer timeout.
  mutating func takeLateness(_ status: StatusReport, usual: Duration, adapts: Bool = false, alternative: String? = nil)
  {
    for node in status.nodes {
      guard let lateness = node.lateness else { continue }
      let worst: Duration = .milliseconds(lateness.worstMilliseconds)
      let tolerated: Duration = .milliseconds(lateness.toleratedMilliseconds)
      let text = "\(node.name)'s agent has been up to \(worst.readable) late"
      // A fixed timeout would cost the fast failover, and gains nothing within the range of the adaptive one.
      let isCovered: Bool = adapts && worst < usual
      guard lateness.isClose, !isCovered, node.role != .witness else {
        add(.good, text)
        continue
      }
      let remedy: String =
        usual > worst && usual > tolerated * 2
        ? "set `heartbeat: { timeout: \(DurationText.format(usual)) }`" : "set a longer `heartbeat.timeout`"
      let notes: [String] = [adapts ? Self.fixedTimeout : nil, alternative].compactMap { $0 }
      let advice: String = (["\(remedy), or find what stalls that host"] + notes).joined(separator: "; ")
      add(.warning, "\(text); \(tolerated.readable) can cost it the lease", advice)
    }
  }

  /// Tries the paths to nodes that are not heard.
  mutating func tryPaths(_ status: StatusReport, port: UInt16) {
    for node in status.nodes where !node.isHere {
      if node.state == .alive {
        let paths = node.paths.filter { $0.state == .up }.count
        add(.good, "\(node.name) is reachable on \(paths) of \(counted(node.paths.count, "path"))")
      }
      if let interfaces = node.unansweredEchoes {
        add(
          .warning,
          "\(node.name) answers no ping on \(interfaces.joined(separator: ", ")), so blocked heartbeats will cause a split brain",
          "allow ICMP echo requests from this host in \(node.name)'s firewall, or set `heartbeat: { ping-vip: false }`"
        )
      }
      // The paths of a node that has just left are still reported as up.
      let isGone = node.state != .alive && node.state != .suspect
      for path in node.paths where isGone || path.state == .down || path.state == .unknown {
        guard let own = IPAddress(path.local), let other = IPAddress(path.remote) else {
          continue
        }
        add(.bad, "\(node.name) at \(other): \(PeerTrial(from: own, to: other, port: port).explanation)")
      }
    }
  }

  /// Compares the behaviour that this host's file configures with that of another host's file.
  mutating func compare(
    _ own: NodeConfiguration,
    with other: NodeConfiguration,
    at path: String,
    showsArguments: Bool = false
  ) {
    let hasSameSafety: Bool = own.settings.quorumGroups == other.settings.quorumGroups
    guard own.fingerprint != other.fingerprint || !hasSameSafety else { return add(.good, "\(path) is equivalent") }
    let lines = { (configuration: NodeConfiguration) -> [String] in
      let lines: [String] = ConfigurationReport(configuration).lines
      return showsArguments ? lines : ProgramArguments.hidden(in: lines, of: configuration)
    }
    let here = lines(own)
    let there = lines(other)
    let changes = there.difference(from: here).map { change in
      switch change {
      case .remove(_, let line, _): "local  \(line)"
      case .insert(_, let line, _): "other  \(line)"
      }
    }
    let text =
      changes.isEmpty
      ? "the difference is in arguments of programs, or in settings that `baton check --verbose` does not print"
      : changes.joined(separator: "\n")
    add(.warning, "\(path) differs:\n\(text)", "copy the same file to all nodes, and reload")
  }
}

func diagnosisText(_ diagnosis: Diagnosis, on canvas: Canvas) -> String {
  var lines: [String] = []
  for item in diagnosis.items {
    let mark =
      switch item.grade {
      case .good: canvas.paint("ok  ", .good)
      case .notice: canvas.paint("note", .faint)
      case .warning: canvas.paint("WARN", .warning)
      case .bad: canvas.paint("FAIL", .bad)
      }
    lines.append("\(mark)  \(item.text.replacing("\n", with: "\n        "))")
    if let advice = item.advice { lines.append(canvas.paint("      → \(advice)", .faint)) }
  }
  if !diagnosis.forecasts.isEmpty { lines += ["", "Failover forecast:"] + diagnosis.forecasts.map { "  \($0)" } }
  return lines.joined(separator: "\n") + "\n"
}
