// Why the reporting node does not take a group that has no master, and what the operator can do about it.

import Base

package struct ObstacleReport: Codable, Hashable, Sendable {
  /// Like the other two, one or more full sentences.
  package var cause: String
  package var wayOut: String
  /// What can go wrong if the operator takes the way out.
  package var risk: String

  package init(cause: String, wayOut: String, risk: String) {
    self.cause = cause
    self.wayOut = wayOut
    self.risk = risk
  }
}

extension [GroupReport] {
  /// The obstacles as all commands print them. One that several groups share appears once.
  package var obstacleLines: [String] {
    let all: [ObstacleReport] = flatMap { $0.obstacles ?? [] }.uniqued()
    let limit: Int = 4
    let lines: [String] = all.prefix(limit).flatMap { (obstacle: ObstacleReport) -> [String] in
      let names: [String] = filter { $0.obstacles?.contains(obstacle) == true }.map(\.name)
      let subject: String = count == 1 ? "" : "\(abridged(names, to: 8)): "
      return [subject + obstacle.cause, "  Way out: \(obstacle.wayOut)", "  Risk: \(obstacle.risk)"]
    }
    return all.count > limit ? lines + ["`baton why GROUP` names the obstacles of the other groups."] : lines
  }
}
