// The main thread's view of the parts that a witness lacks: the guardian, the probes and the kernel thread.

import Base
import ConfigFile
import Election
import Guardian
import Health
import Journal
import NIOCore
import Probes
import Settings
import Supervision
import System

/// The host of a node that has started. Used on the main thread.
struct RunningHost {
  let probes: ProbeRunner
  private let host: OpenedHost
  /// Whether the lease gate is in force.
  private let isGated: Bool
  private let load: ProbeLoadWatch
  private let helper: HelperWatch
  private let stranded: StrandedClients
  private let reportNetwork: NetworkWatch.Report

  /// Sends the guardian its cleanup plan, and routes network events and probe results to the node.
  init(
    _ host: OpenedHost,
    _ node: NIOLoopBound<LocalNode>,
    _ settings: ClusterSettings,
    isGated: Bool,
    _ services: Services
  ) {
    self.host = host
    self.isGated = isGated
    // The guardian gets its plan only once the node runs, so that it does not restart an agent that failed to start.
    host.guardian.setPlan(Self.plan(settings, host, isGated: isGated))
    reportNetwork = { events in node.execute { $0.networkChanged(events) } }
    host.news.start(services.journal, report: reportNetwork)
    services.balancing.watchVerdicts { groups in node.execute { $0.driver.handle(.serversProbed(groups)) } }
    services.balancing.connect(peers: DrainHandle(node: node))
    let stranded = StrandedClients(cluster: settings.cluster) { [journal = services.journal] in journal.warn($0) }
    self.stranded = stranded
    services.balancing.watchLosses { [kernel = host.kernel] lost in
      guard !lost.isEmpty else { return kernel.perform { stranded.follow([]) } }
      node.execute { local in
        let held: [LostServers] = lost.filter { local.driver.holds(WireID(name: $0.group)) }
        // The kernel's thread works in order, so by then the servers are gone and the VIPs are here.
        kernel.perform { stranded.follow(held) }
      }
    }
    let start: @Sendable () throws(Errno) -> StartedProber = { [program = host.guardian.program] () throws(Errno) in
      try program.startProber()
    }
    let warnings = ProbeWarnings()
    probes = ProbeRunner(watching: Trackers.client, prober: start) {
      [journal = services.journal, balancing = services.balancing] results in
      let own = results.filter { $0.key.server == nil }
      if !own.isEmpty { node.execute { $0.probed(own) } }
      balancing.take(results)
      for line in warnings.news(in: results) { journal.warn(line) }
      for (_, result) in results { if let cause = result.shortage { journal.note(.shortage(cause)) } }
    }
    probes.hearProber { services.show(proberProblem: $0) }
    helper = HelperWatch(services)
    load = ProbeLoadWatch(probes, services)
    node.execute { [probes] in $0.connect(probes) }
  }

  /// Tells the guardian of new addresses, and the node of their interfaces. Both must precede adding them.
  func prepare(for settings: ClusterSettings) {
    host.guardian.setPlan(Self.plan(settings, host, isGated: isGated))
    host.news.follow(settings.networkScope, report: reportNetwork)
  }

  func probe(_ configuration: NodeConfiguration) {
    var vips: [String: Set<IPAddress>] = [:]
    for group in configuration.settings.groups { vips[group.name] = Set(group.virtualAddresses.map(\.address)) }
    // An outdated verdict never moves these groups, so it could keep their VIPs on a dead or demoted service for good.
    let strict: [GroupSettings] = configuration.settings.groups.filter { $0.followsPrimary || $0.delivery.isAnycast }
    probes.update(
      configuration.settings.probeSpecifications,
      vips: vips,
      strictGroups: Set(strict.map(\.name)),
      atOnce: configuration.probesAtOnce
    )
  }

  /// To be called when the node has left.
  func close() throws {
    host.guardian.rest()
    helper.stop()
    try load.stop()
    stranded.finish()
    host.kernel.finish()
    if let memory = host.guardian.program.memory { FlightMemory.clear(memory) }
    probes.stop()
  }

  /// Returns the cleanup that the guardian performs if this process dies or hangs.
  private static func plan(_ settings: ClusterSettings, _ host: OpenedHost, isGated: Bool) -> CleanupPlan {
    var plan = CleanupPlan(
      addresses: settings.groups.flatMap(\.virtualAddresses),
      gate: isGated ? settings.gateName : nil,
      timeout: Watch.timeout(for: settings.timing),
      isRealtime: host.isRealtime
    )
    // The plan leaves IPVS connection sync running, because the other nodes need it most after the agent's death.
    plan.routing = settings.groups.flatMap(\.resources)
    return plan
  }
}

extension ClusterSettings {
  var probeSpecifications: [ProbeKey: ProbeSpecification] {
    Dictionary(
      questions.map { question in
        let name = question.specification.name
        let key = ProbeKey(group: question.group, probe: name, node: question.node, server: question.server)
        return (key, question.specification)
      },
      uniquingKeysWith: { first, _ in first }
    )
  }
}
