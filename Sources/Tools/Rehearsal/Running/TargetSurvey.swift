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
  /// The sockets that listen on each host that has been asked; nil if `ss` fails there.
  private var listings: [String: [ListeningSocket]?] = [:]

  /// Every raw socket gets the replies to all pings, so a larger try could starve an agent on this host.
  private static let mostInSharedTry: Int = 8

  /// A group on one of its masters.
  private struct Subject {
    let group: GroupSettings
    let master: String
    let asked: [ClientTarget]
    var sockets: [ListeningSocket] = []
  }

  private var namedPorts: [UInt16] { planner.options.ports }

  init(site: DrillSite, groups: [GroupSettings], planner: DrillPlanner) throws(RolloutError) {
    (self.site, self.planner) = (site, planner)
    let hint: String = "run the drill where clients are, and name a port that they use with --port"
    defer { site.client.stop() }
    let queues: [[Subject]] = groups.map { (group: GroupSettings) -> [Subject] in
      let asked: [ClientTarget] = ClientTarget.all(of: group, ports: planner.options.ports)
      return planner.view.masters(of: group.name).map { Subject(group: group, master: $0, asked: asked) }
    }
    // Each try takes a second, so the groups share them. The further masters of an anycast group follow in turn.
    for turn in 0..<(queues.map(\.count).max() ?? 0) { try survey(queues.compactMap { $0.dropFirst(turn).first }) }
    let kept: [String: [ClientTarget]] = Dictionary(grouping: targets, by: \.group)
    targets = groups.flatMap { kept[$0.name] ?? [] }
    for group in groups where kept[group.name] == nil {
      throw RolloutError(
        .failed,
        "no VIP of \(group.name) answers this host, so nothing can be measured",
        details: omissions,
        hint: hint
      )
    }
    for port in namedPorts where !targets.contains(where: { $0.port == port }) {
      throw RolloutError(.failed, "no VIP answers this host on port \(port)", hint: hint)
    }
  }

  /// Surveys different groups.
  private mutating func survey(_ subjects: [Subject]) throws(RolloutError) {
    guard namedPorts.isEmpty else { return keepAnswering(subjects.map(\.asked)) }
    var subjects: [Subject] = subjects
    for index in subjects.indices {
      let master: String = subjects[index].master
      let listed: [ListeningSocket]? = try sockets(on: master)
      let omission: String = "the ports that listen on \(master): `ss` fails there; install iproute2"
      if listed == nil, !omissions.contains(omission) { omissions.append(omission) }
      subjects[index].sockets = listed ?? []
    }
    let probed: [[ClientTarget]] = harmless(subjects.map(\.asked), of: subjects)
    keepAnswering(probed)
    // A probe's port may be closed to clients, and then says as little as a probe without one.
    let covered = Set<IPAddress>(targets.filter { $0.port != nil }.map(\.address))
    let discovered: [[ClientTarget]] = subjects.map { discover(for: $0, covered: covered) }
    let found: [[ClientTarget]] = harmless(discovered, of: subjects)
    keepAnswering(found)
    for (subject, own) in zip(subjects, found) {
      let wildcards: [ClientTarget] = own.filter { (target: ClientTarget) in
        let bound: [ListeningSocket] = subject.sockets.filter { $0.address == target.address }
        return !ClientTarget.listening(for: subject.group, among: bound, on: subject.master)
          .contains { $0.port == target.port && $0.address == target.address }
      }
      try dropUnshared(wildcards, of: subject.group, on: subject.master)
    }
  }

  private mutating func sockets(on node: String) throws(RolloutError) -> [ListeningSocket]? {
    if let known = listings[node] { return known }
    let listed: [ListeningSocket]? = try site.host(node).listeningSockets()
    listings.updateValue(listed, forKey: node)
    return listed
  }

  /// The other ports of the VIPs that have none yet. Those of the covered VIPs are only listed.
  private mutating func discover(for subject: Subject, covered: Set<IPAddress>) -> [ClientTarget] {
    let others: [ClientTarget] = ClientTarget.listening(for: subject.group, among: subject.sockets, on: subject.master)
      .filter { target in !subject.asked.contains { $0.port == target.port } }
    for target in others where covered.contains(target.address) {
      let programs: [String] = subject.sockets.filter { $0.port == target.port }.flatMap(\.programs).uniqued()
      let hazard: PortHazard? = target.port.flatMap { PortHazard(port: $0, programs: programs) }
      omissions.append("\(target): \(hazard?.rawValue ?? "no probe names it; if clients use it, name it with --port")")
    }
    return others.filter { !covered.contains($0.address) }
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
      guard let listed = try sockets(on: standby) else { return }
      shared.formUnion(listed.map(\.port))
    }
    let ports: [UInt16] = targets.filter { $0.group == group.name }.compactMap(\.port)
    guard ports.contains(where: shared.contains) else { return }
    for target in wildcards where targets.contains(target) && target.port.map(shared.contains) == false {
      targets.removeAll { $0 == target }
      gaps.append("\(target): no standby listens on that port; if clients use it, name it with --port")
    }
  }

  /// Takes and returns one list of targets for each subject.
  private mutating func harmless(_ candidates: [[ClientTarget]], of subjects: [Subject]) -> [[ClientTarget]] {
    // The hazards of each group's ports.
    var hazards: [String: [UInt16: PortHazard]] = [:]
    var unknown: [ClientTarget] = []
    for (subject, all) in zip(subjects, candidates) {
      for port in all.compactMap(\.port).uniqued() {
        let own: [ClientTarget] = all.filter { $0.port == port }
        let serving: [ListeningSocket] = subject.sockets.filter {
          $0.port == port && own.map(\.address).contains(where: $0.serves)
        }
        let hazard: PortHazard? = PortHazard(port: port, programs: serving.flatMap(\.programs).uniqued())
        hazards[subject.group.name, default: [:]][port] = hazard
        if hazard == nil { unknown += own.prefix(1) }
      }
    }
    for start in stride(from: 0, to: unknown.count, by: ClientTarget.mostAtOnce) {
      for (target, greeting) in site.client.greetings(of: Array(unknown[start...].prefix(ClientTarget.mostAtOnce))) {
        if let port = target.port { hazards[target.group]?[port] = PortHazard(greeting: greeting) }
      }
    }
    func hazard(of target: ClientTarget) -> PortHazard? { target.port.flatMap { hazards[target.group]?[$0] } }
    for target in candidates.joined() {
      if let found = hazard(of: target) { omissions.append("\(target): \(found.rawValue)") }
    }
    return candidates.map { (all: [ClientTarget]) in all.filter { hazard(of: $0) == nil } }
  }

  /// Each list has the candidates of one group.
  private mutating func keepAnswering(_ candidates: [[ClientTarget]]) {
    var rests: [ArraySlice<ClientTarget>] = candidates.map { $0[...] }
    while true {
      var tried: [ClientTarget] = []
      for index in rests.indices {
        guard let group = rests[index].first?.group else { continue }
        let room: Int = ClientTarget.mostAtOnce - targets.count { $0.group == group }
        guard room > 0 else {
          let names: String = abridged(rests[index].map(\.description), to: 3)
          gaps.append("\(names): the limit is \(ClientTarget.mostAtOnce) targets; choose with --port")
          rests[index] = []
          continue
        }
        let count: Int = min(room, rests[index].count)
        guard tried.isEmpty || tried.count + count <= Self.mostInSharedTry else { break }
        tried += rests[index].prefix(count)
        rests[index] = rests[index].dropFirst(count)
      }
      guard !tried.isEmpty else { return }
      site.client.start(tried)
      site.console.sleep(.seconds(1))
      let readings: [Reading] = site.client.readings
      targets += readings.filter(\.isReliable).map(\.target)
      omissions += readings.filter { !$0.isReliable }.map { "\($0.target): it does not answer this host reliably" }
    }
  }
}
