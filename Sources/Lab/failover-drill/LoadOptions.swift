// The part of `failover-drill measure` that is about real servers under traffic.

import ArgumentParser
import Drill
import Testbed

/// The options of `measure load`.
struct LoadOptions: ParsableArguments {
  /// A situation, or a family of them.
  struct Selection: ExpressibleByArgument {
    let situations: [LoadSituation]

    static let allValueStrings: [String] =
      LoadSituation.Family.allCases.map(\.rawValue) + LoadSituation.allCases.map(\.rawValue)

    init?(argument: String) {
      situations = LoadSituation.allCases.filter { [$0.rawValue, $0.family.rawValue].contains(argument) }
      if situations.isEmpty { return nil }
    }
  }

  @Option(
    name: .customLong("situation"),
    help: "With load: a row or a family of rows; may be repeated. All unless given."
  )
  var selections: [Selection] = []

  func measurement(baseline: String?, omitsKeepalived: Bool, _ site: Site, _ narrate: (String) -> Void)
    throws(DrillError) -> LoadMeasurement
  {
    var contenders: [LoadContender] = [.baton(try Baton(directory: site.programs))]
    if let baseline { contenders.append(.baseline(try Baton(directory: baseline))) }
    if !omitsKeepalived, let keepalived = site.keepalived {
      if let obstacle = keepalived.obstacle(to: .serviceCrash) {
        narrate("left out: " + obstacle)
      } else {
        contenders.append(.keepalived(keepalived))
      }
    }
    var measurement = LoadMeasurement(contenders: contenders)
    if !selections.isEmpty {
      measurement.situations = LoadSituation.allCases.filter(selections.flatMap(\.situations).contains)
    }
    return measurement
  }
}
