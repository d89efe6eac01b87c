// The options of `failover-drill measure`, and the measurements that they configure.

import ArgumentParser
import Drill
import Election
import Glibc
import Settings
import Testbed

extension FloodKind: ExpressibleByArgument {}
extension VRRPForm: ExpressibleByArgument {}

struct MeasureCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "measure",
    abstract: "Measures quorum, VRRP, BGP and open connections, and what probes, floods and many groups cost.",
    discussion: MeasureSubject.help
  )

  @Argument(help: "What to measure.")
  var subject: MeasureSubject

  @Option(help: "The heartbeat interval, such as 1s, 100ms or 10ms.")
  var interval = Span(duration: ClusterSettings.defaultInterval)

  @Option(help: "With load: how long each measurement of throughput lasts.")
  var round = Span(duration: .seconds(1))

  @Option(help: "How long the use of resources is measured. With load: how long a service stays full.")
  var duration = Span(duration: .seconds(60))

  @Option(help: "The directory of another build to compare with.")
  var baseline: String?

  @Option(help: "With connections and load: how many, in place of the usual numbers; may be repeated.")
  var connections: [Int] = []

  @Option(help: "With connections and load: how long each processor time is measured.")
  var window = Span(duration: .seconds(10))

  @Option(help: "With drain: how many handovers.")
  var moves: Int = 100

  @Option(help: "With memory: how many operations each round has.")
  var operations: Int = 2_000

  @Flag(name: .customLong("virtual-mac"), help: "With drain: the group has a virtual MAC.")
  var virtualMAC: Bool = false

  @Option(help: "How many probes each agent has, each asking once a second.")
  var probes = 1_000

  @Option(help: "How often each event is measured. (default: quorum, vrrp 11; routed 1; hiccups and load 5)")
  var runs: Int?

  @Option(name: .customLong("event"), help: "With quorum and vrrp: what happens; may be repeated. All unless given.")
  var events: [String] = []

  @Option(help: "With quorum: have so many members of etcd in place of the witness, 1 or 3.")
  var etcd: Int?

  @Flag(help: "With --etcd: speak TLS with it.")
  var tls = false

  @Flag(name: .customLong("drop"), help: "With --etcd: the hosts let go without it.")
  var dropsWithoutEtcd = false

  @Option(name: .customLong("form"), help: "With vrrp: how it is spoken; may be repeated. All forms unless given.")
  var forms: [VRRPForm] = []

  @Option(help: "With flood: how many datagrams each host gets in a second.")
  var rate = 50_000

  @Option(name: .customLong("kind"), help: "With flood: what is sent; may be repeated. All kinds unless given.")
  var kinds: [FloodKind] = []

  @Option(help: "With flood: how long each kind lasts.")
  var flood = Span(duration: .seconds(10))

  @Option(help: "With scale: how many groups; may be repeated.")
  var groups: [Int] = []

  @Flag(name: .customLong("witness"), help: "With scale: have a witness, and groups that need a majority.")
  var hasWitness = false

  @Flag(help: "Print the results as JSON on standard output, and what happens on standard error.")
  var json = false

  @OptionGroup var routed: RoutedOptions

  @OptionGroup var hiccups: HiccupOptions

  @OptionGroup var load: LoadOptions

  @OptionGroup var siteOptions: SiteOptions

  private static let defaultRuns: Int = 11

  func validate() throws {
    guard (100...1_000_000).contains(rate) else { throw ValidationError("--rate must be between 100 and 1000000.") }
    guard etcd.map([1, 3].contains) ?? true else { throw ValidationError("--etcd must be 1 or 3.") }
    guard runs ?? 1 > 0 else { throw ValidationError("--runs must be at least 1.") }
    // As many groups as a configuration may have take them, with addresses to spare.
    guard (1...16_000).contains(probes) else { throw ValidationError("--probes must be between 1 and 16000.") }
    guard groups.allSatisfy((1...16_000).contains) else {
      throw ValidationError("--groups must be between 1 and 16000.")
    }
    guard connections.allSatisfy((1...500_000).contains) else {
      throw ValidationError("--connections must be between 1 and 500000.")
    }
    guard moves > 0, operations > 0 else { throw ValidationError("--moves and --operations must be at least 1.") }
    guard ClusterSettings.intervalRange.contains(interval.duration) else {
      throw ValidationError("--interval must be between 5ms and 60s.")
    }
    guard subject != .load || interval.duration == ClusterSettings.defaultInterval else {
      throw ValidationError("load runs each product with its defaults; leave out --interval.")
    }
  }

  func run() throws {
    try siteOptions.run { site throws(DrillError) in
      let channel = json ? STDERR_FILENO : STDOUT_FILENO
      func narrate(_ line: String) { site.narrate(line, to: channel) }
      // A wrong directory must not show only after minutes of measuring.
      if let baseline { _ = try Baton(directory: baseline) }
      // The server that stands in for nginx speaks no IPv6.
      guard ![.hiccups, .routed].contains(subject) || Tool.find("nginx") != nil else {
        throw DrillError("find", "nginx", "not installed")
      }
      var findings: [Finding] = try measure(site, narrate)
      if let baseline, !subject.runsBaselineItself {
        var other: Site = site
        (other.programs, other.isBaseline) = (baseline, true)
        findings += try measure(other) { narrate("baseline, " + $0) }.map(\.ofBaseline)
      }
      let title = subject.rawValue
      write(
        json ? try Finding.json(findings, of: title) : "\n" + Finding.text(findings, of: title),
        to: STDOUT_FILENO
      )
      return findings.allSatisfy { $0.passed ?? true } ? 0 : 1
    }
  }

  private func measure(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    switch subject {
    case .renewal: try renewal(site, narrate)
    case .probes: try manyProbes(site, narrate)
    case .flood: try floods(site, narrate)
    case .scale: try scale(site, narrate)
    case .quorum: try quorum(site, narrate)
    case .witness: try witness(site, narrate)
    case .vrrp: try vrrp(site, narrate)
    case .connections: try resets(site, narrate)
    case .drain: try drains(site, narrate)
    case .memory: try memory(site, narrate)
    case .load: try traffic(site, narrate)
    case .routed: try routed.measure(interval: interval.duration, runs: runs ?? 1, site, narrate)
    case .hiccups: try hiccups.measure(interval: interval.duration, runs: runs, baseline: baseline, site, narrate)
    }
  }

  private func traffic(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement: LoadMeasurement =
      try load.measurement(baseline: baseline, omitsKeepalived: hiccups.omitsKeepalived, site, narrate)
    if !connections.isEmpty { measurement.sizes = connections }
    if let runs { measurement.runs = runs }
    measurement.duration = duration.duration
    measurement.round = round.duration
    measurement.window = window.duration
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }

  private func floods(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement = FloodMeasurement(agent: try Baton(directory: site.programs))
    measurement.rate = rate
    if !kinds.isEmpty { measurement.kinds = kinds }
    measurement.duration = flood.duration
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }

  private func scale(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement = ScaleMeasurement(agent: try Baton(directory: site.programs))
    if !groups.isEmpty { measurement.loads = groups.map { ScaleMeasurement.Load(groups: $0) } }
    measurement.hasWitness = hasWitness
    measurement.interval = interval.duration
    measurement.duration = duration.duration
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }

  private func quorum(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement = QuorumMeasurement(agent: try Baton(directory: site.programs))
    measurement.interval = interval.duration
    measurement.runs = runs ?? Self.defaultRuns
    measurement.duration = duration.duration
    measurement.yardstick = site.keepalived
    measurement.events = events
    measurement.etcd = etcd.map { EtcdPlan(members: $0, speaksTLS: tls) }
    if dropsWithoutEtcd { measurement.etcd?.onLoss = "drop" }
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }

  private func witness(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement = WitnessMeasurement(agent: try Baton(directory: site.programs))
    measurement.interval = interval.duration
    measurement.duration = duration.duration
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }

  private func vrrp(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement = VRRPMeasurement(agent: try Baton(directory: site.programs))
    if !forms.isEmpty { measurement.forms = forms }
    measurement.events = events
    measurement.runs = runs ?? Self.defaultRuns
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }

  private func renewal(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement = RenewalMeasurement(agent: try Baton(directory: site.programs))
    if let baseline { measurement.baseline = try Baton(directory: baseline) }
    measurement.keepalived = site.keepalived
    measurement.interval = interval.duration
    measurement.duration = duration.duration
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }

  private func resets(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement = ConnectionMeasurement(agent: try Baton(directory: site.programs))
    if let baseline { measurement.baseline = try Baton(directory: baseline) }
    if !connections.isEmpty { measurement.sizes = connections }
    measurement.keepalived = site.keepalived
    measurement.interval = interval.duration
    measurement.window = window.duration
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }

  private func drains(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement = DrainMeasurement(agent: try Baton(directory: site.programs))
    measurement.keepalived = site.keepalived
    measurement.interval = interval.duration
    measurement.moves = moves
    measurement.virtualMAC = virtualMAC
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }

  private func memory(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement = MemoryMeasurement(agent: try Baton(directory: site.programs))
    measurement.operations = operations
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }

  private func manyProbes(_ site: Site, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var measurement = ProbeMeasurement(agent: try Baton(directory: site.programs))
    measurement.probes = probes
    measurement.interval = interval.duration
    measurement.duration = duration.duration
    return try measurement.run(workspace: site.workspace, narrate: narrate)
  }
}
