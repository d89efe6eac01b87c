// The part of `failover-drill measure` that is about short interruptions of the master.

import ArgumentParser
import Drill
import Testbed

extension HiccupMeasurement.Row: ExpressibleByArgument {}

/// The options of `measure hiccups`.
struct HiccupOptions: ParsableArguments {
  @Option(name: .customLong("fault"), help: "With hiccups: what happens; may be repeated. All faults unless given.")
  var rows: [HiccupMeasurement.Row] = []

  @Option(name: .customLong("length"), help: "With hiccups: in place of 300ms, 1s and 2500ms; may be repeated.")
  var lengths: [Span] = []

  @Flag(name: .customLong("no-keepalived"), help: "With hiccups and load: leave out the rows of keepalived.")
  var omitsKeepalived: Bool = false

  @Option(help: "With hiccups: inject nothing, and keep the connections open for this long, such as 1h.")
  var hold: Span?

  func validate() throws {
    guard hold == nil || rows.isEmpty && lengths.isEmpty else {
      throw ValidationError("--hold injects no fault; leave out --fault and --length.")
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
    if !rows.isEmpty { measurement.rows = rows }
    if !lengths.isEmpty { measurement.lengths = lengths.map(\.duration) }
    if let runs { measurement.runs = runs }
    if let baseline { measurement.baseline = try Baton(directory: baseline) }
    if !omitsKeepalived { measurement.keepalived = try? Keepalived(usesDefaults: true) }
    measurement.interval = interval
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }
}
