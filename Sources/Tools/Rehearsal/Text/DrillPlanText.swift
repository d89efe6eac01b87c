// The plan as the operator sees it before the question.

import Base
import Control
import Settings

struct DrillPlanText {
  let planner: DrillPlanner
  let plan: DrillPlan

  func lines(targets: [ClientTarget], onlyPinged: [String], omissions: [String], on node: String?) -> [String] {
    let moving: Set<String> = Set(plan.trials.flatMap { $0.groups + $0.others })
    let moved: [GroupSettings] = planner.groups.filter { moving.contains($0.name) }
    var client: [String] = targets.map { (target: ClientTarget) in
      "\(target), every \(target.period.roundedMilliseconds) ms\(target.listener.map { " (served by \($0))" } ?? "")"
    }
    for name in onlyPinged {
      client.append("Only pings are measured for \(name), so its service is not tested. Name its TCP port with --port.")
    }
    if let node {
      client.append(
        "This host is the node \(node). Its view differs from a client's, whose traffic passes other switches and firewalls."
      )
    }
    let sections: [(title: String, lines: [String])] = [
      ("Steps", steps), ("Left out", plan.skipped),
      (
        "Hooks and providers that will run",
        planner.groups.flatMap { programs(of: $0, moves: moving.contains($0.name)) }
      ),
      ("Connections", moved.map(connections)), ("Measured from this host", client), ("Not measured", omissions),
    ]
    return sections.filter { !$0.lines.isEmpty }.flatMap { ["\($0.title):"] + $0.lines.map { "  " + $0 } }
  }

  private var steps: [String] {
    plan.trials.enumerated().flatMap { (index: Int, trial: Trial) -> [String] in
      let others: String = trial.others.isEmpty ? "" : ", which can also move \(trial.others.joined(separator: ", "))"
      return [
        "\(index * 2 + 1). \(trial.description)\(others)",
        "\(index * 2 + 2). \(trial.returnTitle) (starts within \(trial.deadline.components.seconds) s even if the drill is killed)",
      ]
    }
  }

  /// Leaves out arguments, which may hold passwords.
  private func programs(of group: GroupSettings, moves: Bool) -> [String] {
    let faulted: [String] = plan.trials.filter { $0.fault != nil }.map(\.master)
    let servers: [String] = planner.nodes.filter { planner.settings[$0]?.node.isWitness == false }
    var places: [String: [String]] = [:]
    for node in servers where moves || faulted.contains(node) {
      for hook in planner.view[node, group.name]?.hooks ?? [] where hook.name != Hook.conflict.rawValue {
        // A standby that restarts or fails runs these, though its group stays.
        guard moves || [Hook.backup.rawValue, Hook.fault.rawValue].contains(hook.name) else { continue }
        places["`\(hook.name)` hook \(hook.command.first ?? "")", default: []].append(node)
      }
    }
    var lines: [String] = places.map { "\(group.name): \($0.key) on \($0.value.joined(separator: ", "))" }.sorted()
    if moves, let program = group.delivery.provider?.arguments.first {
      lines.append("\(group.name): provider \(program)")
    }
    if moves, !lines.isEmpty, planner.options.faults.contains(where: { $0 == .loss || $0.healsItself }) {
      lines.append("\(group.name): the old master's services keep running while its successor runs these")
    }
    return lines
  }

  private func connections(of group: GroupSettings) -> String {
    let count: Int? = planner.view.masters(of: group.name).first.flatMap { planner.view[$0, group.name]?.connections }
    let start: String = "\(group.name): open connections\(count.map { " (now \($0))" } ?? "")"
    let fate: String = group.resetsConnections ? "are reset" : "break without a reset"
    guard let drain = group.delivery.link?.drain else { return "\(start) \(fate) at each move" }
    return "\(start) get \(drain.readable) to finish after a planned move, and otherwise \(fate)"
  }
}
