// Chooses what the client measures: only targets that answer now, and that repeated connections do not harm.

import Base
import Rollout
import Settings

struct TargetSurvey {
  private(set) var targets: [ClientTarget] = []
  /// The targets that are not measured, with the reasons.
  private(set) var omissions: [String] = []
  /// Further such targets, which the verdict names too, since they answer or were never tried.
  private(set) var gaps: [String] = []
  private let site: DrillSite
  private let planner: DrillPlanner

  private var namedPorts: [UInt16] { planner.options.ports }

  init(site: DrillSite, groups: [GroupSettings], planner: DrillPlanner) throws(RolloutError) {
    (self.site, self.planner) = (site, planner)
    let hint: String = "run the drill where clients are, and name a port that they use with --port"
    defer { site.client.stop() }
    for group in groups {
      for master in planner.view.masters(of: group.name) { try survey(group, on: master) }
      guard targets.contains(where: { $0.group == group.name }) else {
        throw RolloutError(
          .failed,
          "no VIP of \(group.name) answers this host, so nothing can be measured",
          details: omissions,
          hint: hint
        )
      }
    }
    for port in namedPorts where !targets.contains(where: { $0.port == port }) {
      throw RolloutError(.failed, "no VIP answers this host on port \(port)", hint: hint)
    }
  }

  private mutating func survey(_ group: GroupSettings, on master: String) throws(RolloutError) {
    let asked: [ClientTarget] = ClientTarget.all(of: group, ports: namedPorts)
    guard namedPorts.isEmpty else { return keepAnswering(asked, of: group) }
    let listed: [ListeningSocket]? = try site.host(master).listeningSockets()
    if listed == nil { omissions.append("the ports that listen on \(master): `ss` fails there; install iproute2") }
    let sockets: [ListeningSocket] = listed ?? []
    let probed: [ClientTarget] = harmless(asked, among: sockets)
    keepAnswering(probed, of: group)
    // A probe's port may be closed to clients, and then says as little as a probe without one.
    let covered = Set<IPAddress>(targets.filter { $0.port != nil }.map(\.address))
    let found: [ClientTarget] = discover(for: group, among: sockets, on: master, besides: asked, covered: covered)
    keepAnswering(found, of: group)
    let wildcards: [ClientTarget] = found.filter { (target: ClientTarget) in
      !ClientTarget.listening(for: group, among: sockets.filter { $0.address == target.address }, on: master)
        .contains { $0.port == target.port && $0.address == target.address }
    }
    try dropUnshared(wildcards, of: group, on: master)
  }

  /// The other harmless ports of the VIPs that have none yet. Those of the covered VIPs are only listed.
  private mutating func discover(
    for group: GroupSettings,
    among sockets: [ListeningSocket],
    on master: String,
    besides asked: [ClientTarget],
    covered: Set<IPAddress>
  ) -> [ClientTarget] {
    let others: [ClientTarget] = ClientTarget.listening(for: group, among: sockets, on: master).filter { target in
      !asked.contains { $0.port == target.port }
    }
    for target in others where covered.contains(target.address) {
      let programs: [String] = sockets.filter { $0.port == target.port }.flatMap(\.programs).uniqued()
      let hazard: PortHazard? = target.port.flatMap { PortHazard(port: $0, programs: programs) }
      omissions.append("\(target): \(hazard?.rawValue ?? "no probe names it; if clients use it, name it with --port")")
    }
    return harmless(others.filter { !covered.contains($0.address) }, among: sockets)
  }

  /// A wildcard listener that no standby has probably belongs to the host and not to the group, unless a hook could start
  /// it or it is all that the group serves.
  private mutating func dropUnshared(_ wildcards: [ClientTarget], of group: GroupSettings, on master: String)
    throws(RolloutError)
  {
    let startsServices: Bool = site.servers.contains { planner.has([.master, .beforePromote], in: group, on: $0) }
    guard !wildcards.isEmpty, !startsServices else { return }
    var shared: Set<UInt16> = []
    for standby in planner.view[master, group.name]?.standbys ?? [] {
      guard let sockets = try site.host(standby).listeningSockets() else { return }
      shared.formUnion(sockets.map(\.port))
    }
    let ports: [UInt16] = targets.filter { $0.group == group.name }.compactMap(\.port)
    guard ports.contains(where: shared.contains) else { return }
    for target in wildcards where targets.contains(target) && target.port.map(shared.contains) == false {
      targets.removeAll { $0 == target }
      gaps.append("\(target): no standby listens on that port; if clients use it, name it with --port")
    }
  }

  private mutating func harmless(_ candidates: [ClientTarget], among sockets: [ListeningSocket]) -> [ClientTarget] {
    var hazards: [UInt16: PortHazard] = [:]
    var unknown: [UInt16: ClientTarget] = [:]
    for port in candidates.compactMap(\.port).uniqued() {
      let own: [ClientTarget] = candidates.filter { $0.port == port }
      let serving: [ListeningSocket] = sockets.filter {
        $0.port == port && own.map(\.address).contains(where: $0.serves)
      }
      hazards[port] = PortHazard(port: port, programs: serving.flatMap(\.programs).uniqued())
      if hazards[port] == nil { unknown[port] = own.first }
    }
    for (target, greeting) in site.client.greetings(of: Array(unknown.values)) {
      if let port = target.port { hazards[port] = PortHazard(greeting: greeting) }
    }
    var kept: [ClientTarget] = []
    for target in candidates {
      if let hazard = target.port.flatMap({ hazards[$0] }) {
        omissions.append("\(target): \(hazard.rawValue)")
      } else {
        kept.append(target)
      }
    }
    return kept
  }

  private mutating func keepAnswering(_ candidates: [ClientTarget], of group: GroupSettings) {
    var rest: ArraySlice<ClientTarget> = candidates[...]
    while !rest.isEmpty {
      let room: Int = ClientTarget.mostAtOnce - targets.count { $0.group == group.name }
      guard room > 0 else {
        let names: String = abridged(rest.map(\.description), to: 3)
        return gaps.append("\(names): the limit is \(ClientTarget.mostAtOnce) targets; choose with --port")
      }
      site.client.start(Array(rest.prefix(room)))
      site.console.sleep(.seconds(1))
      let readings: [Reading] = site.client.readings
      targets += readings.filter(\.isReliable).map(\.target)
      omissions += readings.filter { !$0.isReliable }.map { "\($0.target): it does not answer this host reliably" }
      rest = rest.dropFirst(room)
    }
  }
}
