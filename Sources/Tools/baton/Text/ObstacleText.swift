import Base
import Control

extension [GroupReport] {
  /// The obstacles as all commands print them. One that several groups share appears once.
  var obstacleLines: [String] {
    let all: [ObstacleReport] = flatMap(\.obstacles).uniqued()
    let limit = 4
    let lines: [String] = all.prefix(limit).flatMap { (obstacle: ObstacleReport) -> [String] in
      let names: [String] = filter { $0.obstacles.contains(obstacle) }.map(\.name)
      let subject: String = count == 1 ? "" : "\(abridged(names, to: 8)): "
      return [subject + obstacle.cause, "  Way out: \(obstacle.wayOut)", "  Risk: \(obstacle.risk)"]
    }
    return all.count > limit ? lines + ["`baton why GROUP` names the obstacles of the other groups."] : lines
  }
}
