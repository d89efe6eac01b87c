// The words for every obstacle, with its way out and the risk of that. No switch here has a default, so a new obstacle
// does not compile without them.

import Control
import Election
import Journal
import Settings

struct ObstacleAdvice {
  let group: String
  /// The reporting node.
  let node: String

  private typealias Remedy = (wayOut: String, risk: String)

  private static let noRisk: String = "None."
  private static let byHand: String = "see \"Force the VIP up\" in /usr/share/doc/baton/Guide/Troubleshooting.md"
  private static let waiting: Remedy = (
    "Wait, since this ends by itself. If it does not, \(byHand).",
    "A VIP that you add by hand causes a split brain once a node takes over."
  )

  func report(_ obstacle: Obstacle) -> ObstacleReport {
    let advice: Remedy = remedy(for: obstacle)
    return ObstacleReport(cause: cause(of: obstacle), wayOut: advice.wayOut, risk: advice.risk)
  }

  private func cause(of obstacle: Obstacle) -> String {
    switch obstacle {
    case .masterHeard(let peer): "\(peer) hears a master that \(node) does not hear."
    case .noMajority(let reachable, let nodes, let needed):
      "Only \(reachable) of \(nodes) nodes \(reachable == 1 ? "is" : "are") reachable, and a majority needs \(needed)."
    case .noArbiter: "\(node) has no majority without etcd, whose vote is unavailable."
    case .abstaining: "\(node) has no majority, and does not vote because it started with a changed list of nodes."
    case .ineligible(let ineligibility): "\(node) cannot take over: \(ineligibility)."
    case .removed(let peer): "\(node) has an outdated file, and the newer one on \(peer) has none of these VIPs."
    case .listening: "\(node) is still listening for a master, as it does after a start or a link failure."
    case .takeover(.lastMaster): "\(node) waits for the last master, which still has the clients' connections."
    case .takeover(.drainer): "\(node) waits for a draining node, which still has connections."
    case .takeover(.turn): "\(node) waits for its turn, so that no two nodes take over at once."
    case .takeover(.missingReport): "\(node) waits for a live peer to report whether it has become master."
    case .takeover(.rivalClaim): "\(node) waits for another node, which is about to take over."
    case .promotionHook: "\(node) waits for its before-promote hook to finish."
    case .election: "\(node) waits for the election to finish."
    }
  }

  private func remedy(for obstacle: Obstacle) -> Remedy {
    switch obstacle {
    case .masterHeard:
      ("Repair the heartbeat path to that master, or stop it.", "It may be serving clients, whom a stop interrupts.")
    case .noMajority: withoutQuorum(unless: "Bring the other nodes back.", "set `safety: available`")
    case .noArbiter:
      withoutQuorum(unless: "Bring etcd or the other nodes back.", "replace `arbiter` with `safety: available`")
    case .abstaining: withoutQuorum(unless: "Start all nodes with the same file.", "set `safety: available`")
    case .ineligible(let ineligibility): repair(of: ineligibility)
    case .removed(let peer):
      (
        "Install the file of \(peer) on \(node) and run `baton reload`. A reload of the old file serves the old VIPs.",
        "The old VIPs may belong to other hosts by now."
      )
    case .listening, .takeover, .promotionHook, .election: Self.waiting
    }
  }

  private func withoutQuorum(unless repair: String, _ edit: String) -> Remedy {
    (
      "\(repair) If they are off, \(edit) on the surviving nodes and run `baton reload` there.",
      "If the others are only cut off, that causes a split brain. Undo the edit when they are back."
    )
  }

  private func repair(of ineligibility: Ineligibility) -> Remedy {
    switch ineligibility {
    case .notParticipating: ("Start a node that has a priority in the group, or run `baton status` there.", Self.noRisk)
    case .leaving: ("Run `systemctl start batond` once it has stopped.", "Somebody may have stopped it for a reason.")
    case .ownAddressLost: ("Restore the address that `nodes` lists for \(node).", Self.noRisk)
    case .linkDown(let interface, true):
      ("Create \(interface), or correct its name in the file and run `baton reload`.", Self.noRisk)
    case .linkDown(let interface, false), .linkFading(let interface), .unreachable(let interface):
      ("Run `ip link set \(interface) up`, and check its cable and switch port.", Self.noRisk)
    case .vrrpUnavailable, .addressFault:
      ("Correct that on \(node), which then takes over by itself.", "A change of the network can end your SSH session.")
    case .addressFailure:
      (
        "Remove the cause, and \(node) tries again by itself. As a last resort, \(Self.byHand).",
        "A VIP that you add by hand does not fail over, and conflicts with any other host that has it."
      )
    case .probePending(let name), .probeFailing(let name, _):
      (
        "Make probe \(name) pass; `baton probes` shows its results. If the probe is wrong, correct it and run `baton reload`.",
        "A weaker probe can send clients to a broken service, and a promoted replica may lack the last writes."
      )
    case .superseded(let primary):
      (
        "Bring the primary on \(primary) back, or run `baton handover \(group) --to \(node) --force`.",
        "With --force, clients lose the writes that only \(primary) has."
      )
    case .heldElsewhere:
      ("Run `baton apply` on the node that has the right file.", "That overwrites the file on the other nodes.")
    case .maintenance:
      ("Run `baton maintenance off` on \(node).", "Clients reach \(node) even if the work on it is unfinished.")
    case .holdDown: Self.waiting
    case .promotionRefused:
      (
        "Fix what the hook objects to, and \(node) tries again by itself. Or remove the hook and run `baton reload`.",
        "Without the hook, \(node) may serve stale data, or serve beside an old master that was not fenced."
      )
    case .awaitsOperator:
      (
        "Run `baton handover \(group) --to \(node)`.",
        "\(node) may lack the newest data. Without a quorum, a master that is only cut off goes on serving too."
      )
    }
  }
}

extension Snapshot {
  func obstacles(of group: GroupStatus) -> [ObstacleReport] {
    let advice = ObstacleAdvice(group: group.settings.name, node: settings.node.name)
    return group.obstacles.map { (obstacle: Obstacle) -> ObstacleReport in
      guard case .ineligible(let cause) = obstacle else { return advice.report(obstacle) }
      if cause == .notParticipating, let peer = node.replacedFiles[settings.here],
        group.settings.identifyingAddresses.contains(where: { node.removedAddresses.contains($0) })
      {
        return advice.report(.removed(on: peer))
      }
      return advice.report(.ineligible(cause.marking(missing: missingInterfaces)))
    }
  }
}
