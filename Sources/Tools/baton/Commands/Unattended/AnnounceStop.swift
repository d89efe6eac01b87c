// `baton announce-stop`: the package's scripts run it before they stop or restart a daemon. They come from the same
// package as this program, but the daemon may still be of another release.

import ArgumentParser
import Control

struct AnnounceStop: ParsableCommand {
  enum Action: String, CaseIterable, ExpressibleByArgument {
    case stop, restart
  }

  static let configuration = CommandConfiguration(
    commandName: "announce-stop",
    abstract: "Name the groups that a stop or restart takes down, and say if it may wait for a drain.",
    shouldDisplay: false
  )

  @Argument(help: "What is about to happen.")
  var action: Action

  @Argument(help: "The name of the daemon's unit.")
  var unit: String

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    let status: StatusReport = try daemon.ask { (client) throws(ControlError) in try client.status() }
    for line in Self.lines(before: action, of: unit, groups: status.groups) {
      Terminal.write("baton: \(line)\n")
    }
  }

  static func lines(before action: Action, of unit: String, groups: [GroupReport]) -> [String] {
    let effect: String = action == .stop ? "go down when \(unit) stops" : "are down while \(unit) restarts"
    let warnings: [String] = groups.compactMap { (group: GroupReport) -> String? in
      if group.stopObstacle == .noStandby, group.hasNodeWithoutNetwork {
        return "warning: the standby of group \(group.name) lacks its network, so the VIPs may be down without \(unit)"
      }
      return group.stopObstacle.map { "warning: group \(group.name) has no \(cause($0)) \(effect)" }
    }
    guard groups.contains(where: { $0.state == .master && $0.drainMilliseconds != 0 }) else { return warnings }
    let doing: String = action == .stop ? "stopping" : "restarting"
    return warnings + ["\(doing) \(unit); groups with a drain first let open connections finish"]
  }

  private static func cause(_ obstacle: StopObstacle) -> String {
    switch obstacle {
    case .noStandby, .unknownStandby: "standby, so its VIPs"
    case .noMajority: "voter to spare, so its VIPs"
    case .missingAddresses: "standby whose configuration has all its VIPs, so some"
    }
  }
}
