// `baton handover`: a planned move, which the daemon answers only when it is done.

import ArgumentParser
import Control

/// `baton handover GROUP [--to NODE] [--wait] [--force]`
struct Handover: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "handover",
    abstract: "Move a group to another node.",
    discussion: """
      Asks the group's master to hand over to NODE, and waits for the result. Without --to, the group moves to this \
      node, or to the best standby if this node is master. If the target is not ready, the master keeps the group and \
      the reason is printed. Failback is then suspended until a handover to the first-ranked node, a change of the \
      priorities, or a failure of the new master; a brief restart of it usually keeps the order. Needs root.
      """
  )

  @Argument(help: "The group to move.", completion: .groups)
  var group: String

  @Option(
    name: .customLong("to"),
    help: ArgumentHelp("The new master.", valueName: "node"),
    completion: .nodes
  )
  var node: String?

  @Flag(help: "Return when connections have drained and the VIPs have moved; fail if one is found unreachable.")
  var wait: Bool = false

  @Flag(
    help:
      """
      Move even to a node whose provider fails, or whose hooks cannot run. \
      On a node that has heard no peer since its start, take a VIP that another host answers for. \
      In a group that follows a primary, declare the database on NODE, or on \
      this node, the true one: writes that only another primary has are lost to clients.
      """
  )
  var force = false

  @Flag(help: "Print JSON.")
  var json = false

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    SessionWarning.give(before: .handover(group: group, to: node), daemon)
    let report: HandoverReport = try request()
    if let status = try? daemon.client.status(group: group), let warning = Self.warning(after: report, in: status) {
      Terminal.complain(
        warning,
        hint: "clients may get no answer; repair the service, or hand \(group) to another node"
      )
    }
    guard let former = report.from, former != report.to else {
      if wait { try DrainWait(node: report.to, group: group).requireAnswers(daemon) }
      return
    }
    let drain = DrainWait(node: former, group: group)
    if wait {
      try drain.wait(daemon, isQuiet: json)
    } else if !json {
      drain.show(daemon)
    }
  }

  /// Asks for the handover, and prints its result. A refusal is followed by what keeps the group down, if it is.
  private func request() throws -> HandoverReport {
    var advice: [String] = []
    defer { Terminal.complain(advice) }
    return try daemon.ask { (client) throws(ControlError) -> HandoverReport in
      do throws(ControlError) {
        let report = try client.handover(group: group, to: node, force: force)
        if json {
          try printJSON(report, pretty: true)
        } else {
          Terminal.say(handoverText(report))
        }
        return report
      } catch {
        if case .refused = error, let status = try? client.status(group: group) {
          advice = Self.obstacles(of: group, in: status)
        }
        throw error
      }
    }
  }

  static func obstacles(of group: String, in status: StatusReport) -> [String] {
    status.groups.filter { $0.name == group }.obstacleLines
  }

  /// A node stays eligible while a probe with a `weight` fails, so the daemon does not refuse to move there.
  static func warning(after report: HandoverReport, in status: StatusReport) -> String? {
    guard let group = status.groups.first(where: { $0.name == report.group }) else { return nil }
    return group.member(report.to).flatMap { group.serviceFailureText(on: $0) ?? $0.forwardingProblem }
  }
}
