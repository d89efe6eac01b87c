// The part of `failover-drill measure` that is about short interruptions.

import ArgumentParser
import Drill
import Testbed

extension HiccupMeasurement.Row: ExpressibleByArgument {}
extension HiccupMeasurement.Table: ExpressibleByArgument {}
extension HiccupSetup: ExpressibleByArgument {}

/// The options of `measure hiccups`.
struct HiccupOptions: ParsableArguments {
  @Option(name: .customLong("table"), help: "With hiccups: what to measure; may be repeated. All tables unless given.")
  var tables: [HiccupMeasurement.Table] = []

  @Option(name: .customLong("setup"), help: "With hiccups: the configuration; may be repeated. All unless given.")
  var setups: [HiccupSetup] = []

  @Option(name: .customLong("fault"), help: "With hiccups: what happens; may be repeated. All faults unless given.")
  var rows: [HiccupMeasurement.Row] = []

  @Option(name: .customLong("length"), help: "With hiccups: how long a fault lasts, such as 300ms; may be repeated.")
  var lengths: [Span] = []

  @Flag(name: .customLong("no-keepalived"), help: "With hiccups and load: leave out the rows of keepalived.")
  var omitsKeepalived: Bool = false

  @Option(help: "With hiccups: inject nothing, and keep the connections open for this long, such as 1h.")
  var hold: Span?

  func validate() throws {
    let selections: [Int] = [tables.count, setups.count, rows.count, lengths.count]
    guard hold == nil || selections.allSatisfy({ $0 == 0 }) else {
      throw ValidationError("--hold injects no fault; leave out --table, --setup, --fault and --length.")
    }
    var matched: Set<String> = []
    for table in HiccupMeasurement.Table.allCases where tables.isEmpty || tables.contains(table) {
      guard rows.isEmpty || !Set(rows).isDisjoint(with: table.rows) else { continue }
      guard setups.isEmpty || !Set(setups).isDisjoint(with: table.setups) else { continue }
      matched.insert(table.rawValue)
      matched.formUnion(table.rows.map(\.rawValue))
      matched.formUnion(table.setups.map(\.rawValue))
    }
    let given: [[String]] = [rows.map(\.rawValue), setups.map(\.rawValue), tables.map(\.rawValue)]
    if let odd = given.joined().first(where: { !matched.contains($0) }) {
      throw ValidationError(
        "No row combines \(odd) with the other options; --help lists each table's faults and setups."
      )
    }
  }

  func measure(
    interval: Duration,
    runs: Int?,
    baseline: String?,
    _ site: Site,
    _ narrate: (String) -> Void
  ) throws(DrillError) -> [Finding] {
    if let hold {
      var soak = try HiccupSoak(directory: site.programs, duration: hold.duration)
      soak.interval = interval
      return try soak.run(workspace: site.workspace, narrate: narrate)
    }
    var measurement = HiccupMeasurement(agent: try Baton(directory: site.programs))
    if !tables.isEmpty { measurement.tables = tables }
    if !setups.isEmpty { measurement.setups = setups }
    if !rows.isEmpty { measurement.rows = rows }
    if !lengths.isEmpty { measurement.lengths = lengths.map(\.duration) }
    if let runs { measurement.runs = runs }
    if let baseline { measurement.baseline = try Baton(directory: baseline) }
    if !omitsKeepalived { measurement.keepalived = try? Keepalived(usesDefaults: true) }
    measurement.interval = interval
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }
}
