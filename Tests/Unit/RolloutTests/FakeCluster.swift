// Hosts in memory, with daemons that refuse what the real one refuses. After every change it checks what must hold at all times.

import Base
import ConfigFile
import Control
import Settings
import System
import Testing

@testable import Rollout

/// The hosts, and the operator's machine.
final class FakeCluster: Console {
  private(set) var hosts: [FakeHost] = []
  private(set) var said: [String] = []
  /// Such as "beta reload".
  var orders: [String] = []
  var now: Duration = .zero
  var agrees: Bool = true
  /// The node that has all groups by a manual handover, until it stops or loads other priorities.
  var chosen: String?
  /// How many more changes are made before all connections are lost; nil for no end.
  var changesLeft: Int?
  private(set) var changes: Int = 0
  /// Whether a daemon has run without a quorum after any step.
  private(set) var lackedQuorum = false
  private var ticks: Int64 = 0
  private var parsed: [[UInt8]: ClusterFile] = [:]

  static let addresses: [String: String] = [
    "alpha": "192.0.2.11", "beta": "192.0.2.12", "gamma": "192.0.2.13", "delta": "192.0.2.14", "omega": "192.0.2.15",
  ]
  static let key: [UInt8] = Array("1 \(String(repeating: "0123456789abcdef", count: 4))\n".utf8)

  /// - Parameter text: What all its nodes run; nil for fresh hosts.
  init(running text: String?) throws {
    hosts = Self.addresses.sorted { $0.key < $1.key }.map { FakeHost(name: $0.key, address: $0.value, cluster: self) }
    guard let text else { return }
    for node in try file(Array(text.utf8)).settings.nodes {
      let place: DaemonLocation =
        node.isWitness ? .witness(of: "shop", at: UsualPaths.witness + "/baton.yaml") : .server
      self[node.name].put(Array(text.utf8), at: place.path)
      self[node.name].put(Self.key, at: place.keyPath("key"))
      self[node.name].running = self[node.name].load(place)
    }
  }

  subscript(name: String) -> FakeHost { hosts.first { $0.name == name } ?? hosts[0] }
  var daemons: [FakeDaemon] { hosts.compactMap(\.running) }

  func file(_ bytes: [UInt8]) throws(RolloutError) -> ClusterFile {
    if let known = parsed[bytes] { return known }
    let file = try ClusterFile(bytes)
    parsed[bytes] = file
    return file
  }

  func tick() -> Timestamp {
    ticks += 1
    return Timestamp(milliseconds: ticks)
  }

  func willChange() throws(RolloutError) {
    guard changesLeft != 0 else { throw RolloutError(.unreachable, "the connection is lost") }
    changesLeft = changesLeft.map { $0 - 1 }
    changes += 1
  }

  /// Two daemons that run without hearing each other could both be master, and so could two majorities without a common voter.
  func checkSafety() {
    for one in daemons {
      if !one.file.settings.hasQuorum { lackedQuorum = true }
      for other in daemons where one.node < other.node {
        #expect(one.hears(other) && other.hears(one), "\(one.node) and \(other.node) after \(orders)")
        guard one.file.settings.hasQuorum, other.file.settings.hasQuorum else { continue }
        #expect(one.file.names.symmetricDifference(other.file.names).count <= 1, "after \(orders)")
        #expect(one.file.settings.arbiter == other.file.settings.arbiter, "after \(orders)")
      }
    }
  }

  func connect(to node: String, at address: String) throws(RolloutError) -> any RemoteHost {
    guard let host = hosts.first(where: { $0.address == address }), host.isUp else {
      throw RolloutError(.unreachable, "cannot reach \(node)")
    }
    return host
  }

  func say(_ line: String) { said.append(line) }
  func confirm(_ question: String) -> Bool { agrees }
  func sleep(_ span: Duration) { now += span }

  // MARK: What an operator does

  func edit(_ text: String) { self["alpha"].put(Array(text.utf8), at: UsualPaths.configuration) }

  /// Applies a text, or else the file on alpha.
  func apply(_ text: String? = nil, _ configure: (inout RolloutOptions) -> Void = { _ in }) throws(RolloutError) {
    var options = RolloutOptions()
    configure(&options)
    let bytes: [UInt8] = text.map { Array($0.utf8) } ?? self["alpha"].files[UsualPaths.configuration]?.bytes ?? []
    try ApplyRun(try file(ClusterFile.goal(of: bytes)), options: options, console: self) { _ in Self.key }.run()
  }

  func rotateKey() throws(RolloutError) {
    let bytes: [UInt8] = self["alpha"].files[UsualPaths.configuration]?.bytes ?? []
    try RotationRun(try file(bytes), options: RolloutOptions(), console: self).run()
  }

  /// Exactly the nodes of this text run, and have it on disk and in force.
  func expectInForce(_ text: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
    let wanted: ClusterFile = try file(Array(text.utf8))
    #expect(Set(daemons.map(\.node)) == wanted.names, "after \(orders)", sourceLocation: sourceLocation)
    for host in hosts {
      guard let daemon = host.running else { continue }
      #expect(daemon.file.shared == wanted.shared, "\(host.name) after \(orders)", sourceLocation: sourceLocation)
      #expect(host.files[daemon.place.path]?.bytes == daemon.file.bytes, sourceLocation: sourceLocation)
    }
  }
}

/// What a daemon has read.
struct FakeDaemon {
  let node: String
  let place: DaemonLocation
  let file: ClusterFile
  let keys: [SharedKey]
  let loaded: Timestamp

  func hears(_ other: FakeDaemon) -> Bool {
    guard let address = file.node(other.node)?.addresses.first, let key = other.keys.first else { return false }
    return address == other.file.node(other.node)?.addresses.first && keys.contains(key)
  }

  func priority(in group: String) -> Int? {
    let priorities: [Int?] = file.settings.groups.first { $0.name == group }?.priorities ?? []
    return zip(file.settings.nodes, priorities).first { $0.0.name == node }?.1
  }

  /// Whether it refuses to reload, by the real daemon's rules.
  func refuses(_ new: FakeDaemon, among others: [FakeDaemon]) -> Bool {
    guard let old = try? file.configuration(of: node), let wanted = try? new.file.configuration(of: node) else {
      return true
    }
    let change = ConfigurationChange(from: old, to: wanted)
    guard change.needingRestart.isEmpty, change.ofArbiter == nil else { return true }
    guard others.allSatisfy({ new.file.names.contains($0.node) }) else { return true }
    guard old.settings.hasQuorum, wanted.settings.hasQuorum, file.names != new.file.names else { return false }
    let current: [FakeDaemon] = others.filter {
      [file.fingerprint, new.file.fingerprint].contains($0.file.fingerprint)
    }
    return file.names.symmetricDifference(new.file.names).count > 1
      || !file.names.intersection(new.file.names).isSubset(of: current.map(\.node))
  }
}

/// One host.
final class FakeHost: RemoteHost {
  let name: String
  var address: String
  var ownName: String
  private unowned let cluster: FakeCluster
  private(set) var files: [String: HostFile] = [:]
  var running: FakeDaemon?
  var isUp: Bool = true
  var lockHolder: String?
  var serverAddress: IPAddress?
  private(set) var undo: Undo?
  var installed = "\(Version.current)"
  var refusesGroups: Bool = false
  /// The daemon gets a group back by itself just before it is asked to, and so refuses.
  var isAheadOfCommand = false
  /// Files with these texts in them are refused by `baton check`, by the daemon, or make the probes fail.
  var refusedByCheck: String?
  var refusedByDaemon: String?
  var failingProbes: String?
  /// The hazards of files with these texts in them.
  var hazards: [String: Hazard] = [:]
  /// The addresses for which a neighbour answers.
  var neighbours: Set<String> = []
  var alterReport: (inout DaemonState) -> Void = { _ in }

  init(name: String, address: String, cluster: FakeCluster) {
    (self.name, self.address, ownName, self.cluster) = (name, address, name, cluster)
  }

  func put(_ bytes: [UInt8], at path: String) { files[path] = HostFile(bytes: bytes, changed: cluster.tick()) }
  func text(at path: String = UsualPaths.configuration) -> String? {
    files[path].map { String(decoding: $0.bytes, as: UTF8.self) }
  }

  private func has(_ text: String?, _ bytes: [UInt8]) -> Bool {
    text.map { String(decoding: bytes, as: UTF8.self).contains($0) } ?? false
  }

  func load(_ place: DaemonLocation) -> FakeDaemon? {
    guard let bytes = files[place.path]?.bytes, let file = try? cluster.file(bytes),
      let node = file.tree["node"]?.word ?? file.nodes(called: ownName).first,
      let key = files[place.keyPath(file.keyFile)], !has(refusedByDaemon, bytes + key.bytes)
    else { return nil }
    return FakeDaemon(node: node, place: place, file: file, keys: StoredKeys(key).keys, loaded: cluster.tick())
  }

  func lock(for owner: String) -> String? { lockHolder }
  func hostName() -> String { ownName }
  func read(_ path: String) -> HostFile? { files[path] }
  func missing(_ paths: [String]) -> [String] { paths.filter { files[$0] == nil } }
  func version() -> String? { installed }
  func log(at place: DaemonLocation) -> [String] { ["the log of \(name)"] }

  func arm(_ undo: Undo) -> HostAnswer {
    self.undo = undo
    return HostAnswer(isSuccess: true)
  }

  func disarmUndo() { undo = nil }

  func witnessFiles() -> [String] {
    files.keys.filter { $0.hasPrefix(UsualPaths.witness) && $0.hasSuffix(".yaml") }.sorted()
  }

  func write(_ bytes: [UInt8], to path: String, access: FileAccess) throws(RolloutError) -> HostFile {
    try cluster.willChange()
    put(bytes, at: path)
    return files[path] ?? HostFile(bytes: bytes, changed: cluster.tick())
  }

  func check(_ bytes: [UInt8], at place: DaemonLocation, withKey: Bool) -> HostAnswer {
    has(refusedByCheck, bytes) ? HostAnswer(isSuccess: false, lines: ["unknown key"]) : HostAnswer(isSuccess: true)
  }

  func hazards(of bytes: [UInt8], at place: DaemonLocation, asking addresses: [String]) -> [HazardReport]? {
    let taken = addresses.filter(neighbours.contains).map { HazardReport(hazard: .takenAddress(address: $0), text: $0) }
    let own = hazards.filter { has($0.key, bytes) }.map { HazardReport(hazard: $0.value, text: $0.key) }
    return own + taken
  }

  func unappliedFiles(at place: DaemonLocation) -> [String] {
    guard let running, let bytes = files[place.path]?.bytes else { return [] }
    return (try? cluster.file(bytes))?.hasSameSettings(as: running.file) == true ? [] : [place.path]
  }

  func probe(_ name: String, of group: String, at place: DaemonLocation) -> HostAnswer {
    HostAnswer(isSuccess: !has(failingProbes, running?.file.bytes ?? []))
  }

  func take(_ group: String, at place: DaemonLocation) -> HostAnswer {
    cluster.orders.append("\(name) takes \(group)")
    if !refusesGroups { cluster.chosen = name }
    return HostAnswer(isSuccess: !refusesGroups && !isAheadOfCommand)
  }

  func order(_ order: ServiceOrder, at place: DaemonLocation) throws(RolloutError) -> HostAnswer {
    try cluster.willChange()
    cluster.orders.append("\(name) \(order)")
    let priorities: [[Int?]]? = running?.file.settings.groups.map(\.priorities)
    defer {
      let isEnded: Bool = order != .reload || running?.file.settings.groups.map(\.priorities) != priorities
      if cluster.chosen == name, isEnded { cluster.chosen = nil }
      cluster.checkSafety()
    }
    switch order {
    case .reload:
      guard let old = running, let new = load(place), !old.refuses(new, among: cluster.daemons) else {
        return HostAnswer(isSuccess: false)
      }
      running = new
    case .start, .restart: running = load(place)
    case .stop:
      running = nil
      if place.isWitness { files[place.path] = nil }
    }
    return HostAnswer(isSuccess: order == .stop || running != nil)
  }

  func daemon(at place: DaemonLocation) -> DaemonState? {
    guard let own = running, own.place.isWitness == place.isWitness else { return nil }
    let heard: [FakeDaemon] = cluster.daemons.filter(own.hears)
    var state = DaemonState(
      cluster: own.file.settings.cluster,
      node: own.node,
      fingerprint: own.file.fingerprint,
      loaded: own.loaded,
      peers: [:],
      groups: [:],
      configurationFile: own.place.path
    )
    for node in own.file.settings.nodes where node.name != own.node {
      let peer: FakeDaemon? = heard.first { $0.node == node.name }
      state.peers[node.name] = DaemonState.Peer(
        address: "\(node.addresses[0])",
        isAlive: peer != nil,
        hasSameConfiguration: peer?.file.fingerprint == own.file.fingerprint,
        keyIDs: peer?.keys.map { Int($0.id) }
      )
    }
    for group in own.file.settings.groups {
      var ranking: [String] = heard.filter { $0.priority(in: group.name) != nil }
        .sorted { $0.priority(in: group.name) ?? 0 > $1.priority(in: group.name) ?? 0 }.map(\.node)
      if let chosen = cluster.chosen { ranking = [chosen] + ranking.filter { $0 != chosen } }
      state.groups[group.name] = DaemonState.Group(
        master: ranking.first,
        isEligible: ranking.contains(own.node) ? true : nil,
        standbys: Array(ranking.dropFirst()),
        stopObstacle: ranking == [own.node] ? .noStandby : nil,
        successor: ranking.first { $0 != own.node },
        present: ranking.first == own.node ? Set(group.virtualAddresses.map { "\($0.address)" }) : [],
        hasQuorum: group.safety == .quorum,
        hasManualHandover: cluster.chosen != nil,
        preempts: group.preempt,
        priorities: Dictionary(zip(own.file.settings.nodes.map(\.name), group.priorities.map { $0 ?? 0 })) { $1 }
      )
      for virtual in group.virtualAddresses { state.addresses["\(virtual.address)"] = virtual.interface }
    }
    alterReport(&state)
    return state
  }
}

/// A configuration. The nodes are in the order of their priorities.
func configuration(
  _ nodes: [String] = ["alpha", "beta"],
  witness: String? = nil,
  top: String = "",
  probe: String = "tcp: 127.0.0.1:80",
  group: String = ""
) -> String {
  let entries: [String] = (nodes + [witness].compactMap(\.self)).map { (name: String) -> String in
    "  \(name): { address: \(FakeCluster.addresses[name] ?? "")\(name == witness ? ", role: witness" : "") }\n"
  }
  let priorities: [String] = nodes.enumerated().map { "\($1): \(200 - 10 * $0)" }
  return """
    cluster: shop
    key-file: key
    \(top)
    nodes:
    \(entries.joined())groups:
      web:
        virtual-addresses: [192.0.2.10/24 on eth0]
        priority: { \(priorities.joined(separator: ", ")) }
        probes:
          service: { \(probe) }
        \(group)

    """
}
