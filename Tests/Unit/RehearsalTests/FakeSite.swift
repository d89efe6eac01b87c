import Base
import ConfigFile
import Control
import Rollout
import Settings

@testable import Rehearsal

/// Three nodes, a client and an operator. alpha is master of all groups, and time passes only in `sleep`.
final class FakeSite: Console, DrillClient {
  static let names = ["alpha", "beta", "gamma"]

  var settings: [String: ClusterSettings] = [:]
  var options = DrillOptions()
  var sessions: Set<IPAddress> = []
  var masters: [String: String] = [:]
  var active: Trial?
  var orders: [String] = []
  var marked: [String] = []
  var now = Duration.zero
  var agent = 100
  var localNode: String?
  var isConnected = true
  var undoes = true
  var dependents: [String] = []
  var answer: () -> Bool = { true }
  var edit: (String, inout NodeView) -> Void = { _, _ in }
  /// What the client gets while a standby serves.
  var onStandby: (ClientTarget) -> Reading.Outcome = { _ in .answered }
  var readings: [Reading] = []
  /// The output of `ss` on each node; nil if it fails.
  var listening: String? = ""
  /// The same on the standbys, where it differs.
  var listeningOnStandbys: String?
  var greetings: [UInt16: [UInt8]] = [:]
  /// The ports that never answer the client.
  var closed: Set<UInt16> = []
  var isClosed: (ClientTarget) -> Bool = { _ in false }
  /// The ports that the client has connected to repeatedly, and those that it has connected to once.
  var sampled: Set<UInt16> = []
  var greeted: Set<UInt16> = []
  /// How long a return takes.
  var returnTime = Duration.zero
  private var returnsAt: Duration?

  /// The arguments are further keys of the groups; `db` exists only if it has some.
  init(
    web: String = "",
    db: String? = nil,
    probe: String = "http: 'http://127.0.0.1/'",
    vips: String = "192.0.2.10/24 on eth0"
  ) throws {
    let priority = "priority: { alpha: 200, beta: 100, gamma: 50 }"
    var text = """
      cluster: shop
      key-file: key
      nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 }, gamma: { address: 192.0.2.13 } }
      groups:
        web: { \(priority), virtual-addresses: [\(vips)], probes: { service: { \(probe) } }, \(web) }

      """
    if let db { text += "  db: { \(priority), virtual-addresses: [192.0.2.20/24 on eth0], \(db) }\n" }
    for node in Self.names {
      settings[node] = try NodeConfiguration.parse(
        bytes: Array(text.utf8),
        fileName: "baton.yaml",
        hostName: "",
        node: node,
        tick: .milliseconds(1)
      ).settings
    }
    for group in settings["alpha"]?.groups ?? [] { masters[group.name] = "alpha" }
  }

  func run() throws(RolloutError) -> DrillReport {
    var hosts: [String: any DrillHost] = [:]
    for node in Self.names { hosts[node] = Host(site: self, node: node) }
    let site = DrillSite(
      hosts: hosts,
      settings: settings,
      client: self,
      console: self,
      localNode: localNode,
      sessionAddresses: sessions
    )
    return try DrillRun(site: site, options: options).run()
  }

  func refusal() -> RolloutError? {
    do {
      _ = try run()
      return nil
    } catch {
      return orders.isEmpty ? error : nil
    }
  }

  /// Whether the drill is refused with this text, before any change.
  func refuses(_ text: String) -> Bool {
    refusal().map { ([$0.message] + $0.details).contains { $0.contains(text) } } == true
  }

  func connect(to node: String, at address: String) throws(RolloutError) -> any RemoteHost {
    throw RolloutError(.unreachable, node)
  }
  func say(_ line: String) {}
  func confirm(_ question: String) -> Bool { answer() }

  func sleep(_ span: Duration) {
    now += span
    finishReturn()
    for (index, reading) in readings.enumerated() {
      var outcome = masters[reading.target.group] == "alpha" ? .answered : onStandby(reading.target)
      if closed.contains(reading.target.port ?? 0) || isClosed(reading.target) { outcome = .refused }
      readings[index].attempts.append(.init(sent: Instant(nanoseconds: 0) + now, outcome: outcome))
    }
  }

  private func finishReturn() {
    guard let returnsAt, returnsAt <= now, let trial = active else { return }
    for group in trial.returning { masters[group] = trial.master }
    (active, self.returnsAt) = (nil, nil)
  }

  func start(_ targets: [ClientTarget]) {
    readings = targets.map { Reading(target: $0) }
    sampled.formUnion(targets.compactMap(\.port))
  }

  func greetings(of targets: [ClientTarget]) -> [ClientTarget: [UInt8]] {
    greeted.formUnion(targets.compactMap(\.port))
    return Dictionary(uniqueKeysWithValues: targets.map { ($0, greetings[$0.port ?? 0] ?? []) })
  }

  func openConnections() {}
  func closeConnections() -> DrillReport.Connections { .init(told: 1) }
  func stop() { readings = [] }

  struct Host: DrillHost {
    let site: FakeSite
    let node: String

    private func reach() throws(RolloutError) {
      guard site.isConnected else { throw RolloutError(.unreachable, "the connection to \(node) is lost") }
    }

    func view() throws(RolloutError) -> NodeView? {
      try reach()
      var view = NodeView(agent: site.agent)
      for (group, master) in site.masters {
        view.groups[group] = .init(
          isMaster: master == node,
          standbys: FakeSite.names.filter { $0 != master },
          detectionTime: .milliseconds(190)
        )
      }
      site.edit(node, &view)
      return view
    }

    func service(_ name: String) -> ServiceFacts {
      ServiceFacts(names: [name], isActive: site.active?.fault?.service != name, dependents: site.dependents)
    }

    func has(program: String) -> Bool { true }

    func listeningSockets() -> [ListeningSocket]? {
      let text = node == "alpha" ? site.listening : site.listeningOnStandbys ?? site.listening
      return text?.split(separator: "\n").compactMap(ListeningSocket.init)
    }

    func mark(_ groups: [String], for span: Duration) -> Bool {
      site.marked = groups
      return true
    }

    func begin(_ trial: Trial, on node: NodeView) {
      let successor = if case .handover(let standby) = trial.action { standby } else { "beta" }
      site.orders.append(trial.fault?.word ?? successor)
      site.active = trial
      site.agent += 1
      for group in trial.returning { site.masters[group] = successor }
    }

    func undo() throws(RolloutError) {
      try reach()
      site.orders.append("undo")
      guard site.undoes else { return }
      site.returnsAt = site.now + site.returnTime
      site.finishReturn()
    }

    func remains() throws(RolloutError) -> [String] {
      try reach()
      return site.active?.master == node ? ["still undoing"] : []
    }
  }
}
