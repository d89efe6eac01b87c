// Chooses what the client measures: only targets that answer now, and that repeated connections do not harm.

import Base
import Rollout
import Settings

struct TargetSurvey {
  private(set) var targets: [ClientTarget] = []
  /// The targets that are not measured, with the reasons.
  private(set) var omissions: [String] = []
  private let site: DrillSite
  private let namedPorts: [UInt16]

  init(site: DrillSite, groups: [GroupSettings], view: ClusterView, ports: [UInt16]) throws(RolloutError) {
    (self.site, namedPorts) = (site, ports)
    let hint: String = "run the drill where clients are, and name a port that they use with --port"
    defer { site.client.stop() }
    for group in groups {
      for master in view.masters(of: group.name) { try survey(group, on: master) }
      guard targets.contains(where: { $0.group == group.name }) else {
        throw RolloutError(
          .failed,
          "no VIP of \(group.name) answers this host, so nothing can be measured",
          details: omissions,
          hint: hint
        )
      }
    }
    for port in ports where !targets.contains(where: { $0.port == port }) {
      throw RolloutError(.failed, "no VIP answers this host on port \(port)", hint: hint)
    }
  }

  private mutating func survey(_ group: GroupSettings, on master: String) throws(RolloutError) {
    let asked: [ClientTarget] = ClientTarget.all(of: group, ports: namedPorts)
    guard namedPorts.isEmpty else { return keepAnswering(asked, of: group) }
    let sockets: [ListeningSocket]? = try site.host(master).listeningSockets()
    let probed: [ClientTarget] = harmless(asked, among: sockets ?? [])
    keepAnswering(probed, of: group)
    // A probe's port may be closed to clients, and then says as little as a probe without one.
    guard !targets.contains(where: { $0.group == group.name && $0.port != nil }) else { return }
    if sockets == nil { omissions.append("the ports that listen on \(master): `ss` fails there; install iproute2") }
    let others: [ClientTarget] = ClientTarget.listening(for: group, among: sockets ?? [], on: master).filter { target in
      !asked.contains { $0.port == target.port }
    }
    let listening: [ClientTarget] = harmless(others, among: sockets ?? [])
    keepAnswering(listening, of: group)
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
        return omissions.append("\(names): the limit is \(ClientTarget.mostAtOnce) targets; choose with --port")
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
