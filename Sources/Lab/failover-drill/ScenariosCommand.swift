// The command line of the scenarios: what to drill, who is drilled, and how the result is shown. All the work is in the
// Drill library.

import ArgumentParser
import Base
import Drill
import Election
import Glibc
import Settings
import Testbed

/// A product that can be drilled.
enum AgentName: String, ExpressibleByArgument, CaseIterable {
  case baton
  case keepalived
}

/// `failover-drill [scenarios]`: every scenario, or those asked for.
struct ScenariosCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "scenarios",
    abstract:
      "Breaks a pair of hosts in every usual way and measures what clients see of it (what is done by default).",
    discussion: """
      Two hosts, a client and a switch are made as network namespaces of this machine, for each run anew. A real HTTP \
      service runs behind a virtual address; the client asks for it every millisecond, and a bystander asks the \
      network every 5 ms who has the address. Then something breaks.

      The outage of a run is the longest time in which no attempt of the client that was started succeeded; an answer \
      counts when it comes within 150 ms, before TCP would repeat anything. "Two hosts" is how long two hosts \
      answered for the address at the same time.

      Twenty more clients wait on idle connections. Each of these finishes (it still gets an answer after the run), is \
      reset, or hangs (it is dead, and its client was not told). A hang is a miss.

      The budgets are those that Baton promises for the heartbeat interval. What the hosts run goes before all else on \
      this machine, as on machines of their own. Where the machine was late all the same and may be the cause of a miss, \
      the run is repeated, up to five times; then the row is not judged. Two hosts that answer at once are a miss always.

      With --lenient, as in plain `make drill`, a row is missed only for two masters, a client that hangs or is reset \
      without a move, a missing or needless takeover, or an outage that is 100 ms over its budget and that no stall of \
      the machine explains. Finer misses are remarks.

      With --surroundings there are no budgets for outages. Baton and keepalived run at their defaults, and Baton misses \
      a row if it breaks a connection that keepalived keeps, keeps a client out for over 20 ms longer, has two masters \
      where keepalived has one, or does not serve a client that reconnects from its old port within 200 ms. \
      Connections and waits do not count where keepalived alone has two masters or breaks a connection. A known miss \
      is accepted up to its ceiling, and the report gives the reason.

      Exit status: 0 everything was judged and within its budget, 1 a budget was missed, 2 something was not judged, \
      the drill could not run, or the command line was wrong.
      """
  )

  @Option(
    name: .customLong("scenario"),
    help: "What to break; may be repeated. Unless given, all that are over in seconds. --list names them."
  )
  var scenarios: [String] = []

  @Flag(help: "Run also the scenarios that last for --duration each.")
  var all = false

  @Flag(help: "Fail only for faults that users would notice, and print finer misses as remarks.")
  var lenient: Bool = false

  @Option(help: "The heartbeat interval, such as 1s, 100ms or 10ms.")
  var interval = Span(duration: ClusterSettings.defaultInterval)

  @Option(name: .customLong("repeat"), help: "How often to run each scenario; the table has the median and the worst.")
  var repeats = 1

  @Flag(help: "Give the address a MAC address that moves along. The client knows no other one, and learns none.")
  var virtualMac = false

  @Flag(help: "Put the client into another network, to which hosts have a route only with the address.")
  var routes = false

  @Option(help: "Run the same on another product and show both side by side.")
  var against: AgentName?

  @Option(help: "Drill this product alone; keepalived is shown without a verdict.")
  var only: AgentName?

  @Option(help: "How long loss, attack, stress and the measurement of resources last. (default: 60s)")
  var duration: Span?

  @Flag(help: "Measure what idle agents use, with 1 group and with 200, instead of breaking anything.")
  var resources = false

  @Flag(help: "Print the results as JSON on standard output, and what happens on standard error.")
  var json = false

  @Flag(help: "List the scenarios; with --surroundings, those that run there and the surroundings.")
  var list = false

  @OptionGroup var surroundings: SurroundingsOptions

  @OptionGroup var siteOptions: SiteOptions

  func validate() throws {
    guard repeats > 0 else { throw ValidationError("--repeat must be at least 1.") }
    guard ClusterSettings.intervalRange.contains(interval.duration) else {
      throw ValidationError("--interval must be between 5ms and 60s.")
    }
    guard !all || scenarios.isEmpty else { throw ValidationError("--all and --scenario exclude each other.") }
    guard only == nil || against == nil else { throw ValidationError("--only and --against exclude each other.") }
    guard against != .baton else { throw ValidationError("--against takes keepalived.") }
    guard !lenient || !(resources || surroundings.isChosen || only == .keepalived) else {
      throw ValidationError(
        "--lenient does not apply to --resources, --surroundings or --only keepalived; leave it out."
      )
    }
    let known: [String] = surroundings.isChosen ? Incident.allCases.map(\.rawValue) : Scenario.allCases.map(\.rawValue)
    if let unknown = scenarios.first(where: { !known.contains($0) }) {
      let mode: String = surroundings.isChosen ? "with" : "without"
      throw ValidationError(
        "There is no scenario '\(unknown)' \(mode) --surroundings; choose from \(known.joined(separator: ", "))."
      )
    }
    let settings: KeyValuePairs<String, Bool> = [
      "--interval": interval.duration != ClusterSettings.defaultInterval, "--virtual-mac": virtualMac,
      "--routes": routes, "--only": only != nil, "--duration": duration != nil, "--resources": resources,
    ]
    if surroundings.isChosen, let given = settings.first(where: { $0.value }) {
      throw ValidationError("--surroundings compares both products at their defaults; leave out \(given.key).")
    }
    guard !(surroundings.isChosen && list && json) else { throw ValidationError("--list has no JSON form.") }
  }

  func run() throws {
    if surroundings.isChosen {
      if list { return print(surroundings.list) }
      return try siteOptions.run { (site: Site) throws(DrillError) in
        try surroundings.drill(site, scenarios: scenarios, repeats: repeats, json: json)
      }
    }
    if list {
      var table = TextTable(header: ["scenario", "what happens", "budget at \(interval.duration.readable)"])
      for scenario in Scenario.allCases {
        table.add([scenario.rawValue, scenario.summary, scenario.budget(interval: interval.duration).summary])
      }
      return print(table.lines.joined(separator: "\n"))
    }
    try siteOptions.run(drill)
  }

  /// - Returns: The exit status.
  private func drill(_ site: Site) throws(DrillError) -> Int32 {
    var drill = DrillSuite(agents: try agents(in: site.programs))
    drill.judgesFirst = only != .keepalived
    drill.isLenient = lenient
    let chosen: [Scenario] = scenarios.compactMap(Scenario.init)
    drill.scenarios = all ? Scenario.allCases : chosen.isEmpty ? Scenario.quick : chosen
    drill.interval = interval.duration
    drill.repeats = repeats
    if let duration { drill.duration = duration.duration }
    drill.virtualMAC = virtualMac
    drill.hasRoute = routes

    let channel = json ? STDERR_FILENO : STDOUT_FILENO
    func narrate(_ line: String) { site.narrate(line, to: channel) }
    var results: [DrillSuite.Result] = []
    var uses: [ResourceUse] = []
    if resources {
      uses = try ResourceUse.measure(drill, workspace: site.workspace, narrate: narrate)
    } else {
      write(drill.announcement, to: channel)
      results = drill.run(workspace: site.workspace, narrate: narrate)
    }
    let report = JSONReport(results, resources: uses, interval: drill.interval)
    write(
      json
        ? try report.text()
        : "\n" + (resources ? ResourceUse.text(uses) : Report.text(results, interval: drill.interval)),
      to: STDOUT_FILENO
    )
    return resources ? (report.passed ? 0 : 1) : Conclusion(results, interval: drill.interval).status
  }

  private func agents(in directory: String) throws(DrillError) -> [any FailoverAgent] {
    switch (only, against) {
    case (.keepalived, _): [try Keepalived()]
    case (_, .keepalived): [try Baton(directory: directory), try Keepalived()]
    case (.baton, _), (nil, _): [try Baton(directory: directory)]
    }
  }
}
