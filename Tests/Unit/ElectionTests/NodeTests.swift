// What one node does by itself. Whatever takes two is shown by scenarios.

import Base
import Election
import Health
import Heartbeats
import Settings
import Simulation
import Testing

@Suite("A node")
struct NodeTests {
  private func master(_ settings: ClusterSettings) -> LoneNode {
    var node = LoneNode(settings)
    _ = node.handle(.start)
    _ = node.run(for: .seconds(1))
    return node
  }

  private func kinds(_ effects: [Effect]) -> [String] { effects.map { String("\($0)".prefix { $0 != "(" }) } }

  @Test("The guardian has the obituaries before the peers hear anything, and hears of the new lease last")
  func order() throws {
    var node = try master(settings())
    node.hear()
    // A refresh of the addresses goes with some heartbeats only.
    let effects = kinds(node.run(for: .milliseconds(100))).filter { $0 != "refreshAddresses" }
    let expected = ["allowAddresses", "obituary", "beat", "limit", "send", "renewLease", "beat"]
    #expect(Array(effects.prefix(expected.count)) == expected)
  }

  @Test("A heartbeat for another cluster, node or path, or of nobody that is known, changes nothing")
  func misaddressed() throws {
    var node = try master(settings())
    guard case .send(var good, _)? = node.run(for: .milliseconds(100)).first(where: \.isSending) else {
      Issue.record("nothing was sent")
      return
    }
    (good.sender, good.receiver) = (good.receiver, good.sender)
    let changes: [(inout Heartbeat) -> Void] = [
      { $0.cluster += 1 }, { $0.receiver = WireID(name: "c") }, { $0.path = 200 }, { $0.sender = WireID(name: "x") },
    ]
    let groups = node.node.groups
    for (number, change) in changes.enumerated() {
      var bad = good
      change(&bad)
      _ = node.handle(.heartbeat(bad))
      #expect(node.node.rejected.misaddressed == number + 1)
    }
    #expect(node.node.groups == groups)
  }

  @Test(
    "Who has no address of its own gives way to whoever has the group's, since that may be a node",
    arguments: [true, false]
  )
  func oneWayMaster(isReachable: Bool) throws {
    var node = try LoneNode(settings())
    _ = node.handle(.start)
    _ = node.handle(.reach(isReachable, through: isReachable ? ["eth0"] : []))
    _ = node.run(for: .seconds(70))
    #expect(node.node.groups[0].isMaster)
    let group = node.node.groups[0]
    let claim = AddressConflict(address: group.settings.virtualAddresses[0].address, owner: "02:00:00:00:00:01")
    _ = node.handle(.addressClaimed(group: group.id, claim))
    #expect(node.node.groups[0].isMaster == isReachable)
  }

  @Test("A reload notifies the hook of the present state if it is new, or its addresses are, and no other")
  func reloadedHooks() throws {
    var settings = try settings()
    var node = master(settings)
    func notified(_ change: (inout GroupSettings) -> Void) -> [String] {
      change(&settings.groups[0])
      return node.handle(.reconfigure(settings)).compactMap {
        guard case .notifyHook(_, let transition) = $0 else { return nil }
        return "\(transition.from)-\(transition.to)"
      }
    }
    let hook = HookCommand(arguments: ["/bin/hook"], user: "root", timeout: .seconds(1))
    #expect(notified { $0.hooks = [.backup: hook] } == [])
    #expect(notified { $0.hooks = [.master: hook] } == ["master-master"])
    #expect(notified { $0.preempt.toggle() } == [])
    #expect(notified { $0.hooks[.master]?.timeout = .seconds(2) } == [])
    #expect(notified { $0.hooks[.master]?.arguments = ["/bin/other"] } == ["master-master"])
    let address = VirtualAddress(address: IPAddress(v4: 0x0a00_0909), prefixLength: 24, interface: "eth0")
    #expect(notified { $0.virtualAddresses.append(address) } == ["master-master"])
  }

  @Test("An address that is removed as often as it is put back is put back more and more seldom, and never given up")
  func fight() throws {
    let settings = try settings()
    var node = master(settings)
    let group = WireID(name: settings.groups[0].name)
    let address = settings.groups[0].virtualAddresses[0]
    func repairs(_ effects: [Effect]) -> Int {
      effects.count { if case .addAddresses = $0 { true } else { false } }
    }
    #expect(repairs(node.handle(.addressesLost(group: group, [address]))) == 1, "the first time at once")
    var times = 0
    for _ in 0..<600 {
      times += repairs(node.handle(.addressesLost(group: group, [address])))
      times += repairs(node.run(for: .milliseconds(10)))
    }
    #expect((4...12).contains(times))
    #expect(node.node.groups[0].isHolding)
    // When the other one has given up, the next loss is a first one.
    #expect(repairs(node.run(for: .seconds(10))) <= 1)
    #expect(repairs(node.handle(.addressesLost(group: group, [address]))) == 1)
  }

  @Test("One that has left says and does nothing more")
  func left() throws {
    var node = try master(settings())
    #expect(node.handle(.leave).contains(.left))
    #expect(node.handle(.timer).isEmpty && node.run(for: .seconds(10)).isEmpty)
  }

  @Test("Many groups are reported in several datagrams, none of which is too long", arguments: [false, true])
  func parts(finds: Bool) throws {
    var node = try master(settings { ($0.groups, $0.hasProbes, $0.peers) = (60, true, .both) })
    if finds {
      for group in 0..<60 {
        let id = WireID(name: node.node.settings.groups[group].name)
        for _ in 0..<3 {
          _ = node.handle(.probe(group: id, name: "http", of: "b", result: ProbeResult(outcome: .refused)))
        }
      }
    }
    var reported: Set<WireID> = []
    for case .send(let heartbeat, _) in node.run(for: .milliseconds(100)) {
      #expect(heartbeat.encodedSize <= Heartbeat.longest)
      reported.formUnion(heartbeat.groups.map(\.id))
    }
    #expect(reported.count == 60)
  }

  @Test("A group waits for the first verdict of its probes, and no longer")
  func firstVerdict() throws {
    var node = try LoneNode(settings { $0.hasProbes = true })
    _ = node.handle(.start)
    _ = node.run(for: .seconds(1))
    #expect(node.node.groups[0].publicState == .initial)
    for name in ["http", "load"] {
      let result = ProbeResult(outcome: .passed(.milliseconds(1)))
      _ = node.handle(.probe(group: WireID(name: "web"), name: name, result: result))
    }
    #expect(node.node.groups[0].isHolding)
  }

  @Test("A hook that is not configured is not notified, and the next one hears where the group was")
  func hooks() throws {
    var settings = try settings()
    settings.groups[0].hooks[.fault] = HookCommand(arguments: ["/bin/hook"], user: "root", timeout: .seconds(1))
    var node = LoneNode(settings)
    let begun = kinds(node.handle(.start) + node.run(for: .seconds(1)))
    #expect(begun.contains("openGate") && !begun.contains("notifyHook"))
    var changes: [[GroupState]] = []
    for case .notifyHook(_, let change) in node.handle(.link(interface: "eth0", isUp: false)) {
      changes.append([change.from, change.to])
    }
    #expect(changes == [[.master, .fault]])
  }

  // MARK: What an earlier incarnation knew

  @Test("It listens for as long as the longest lease that it knew of may run, and forgets that afterwards")
  func longerIntervalElsewhere() throws {
    var node = try LoneNode(settings(), memory: Node.Memory(interval: .seconds(2)))
    #expect(node.handle(.reach(true, through: ["eth0"])) == [], "an agent says so before the start")
    #expect(node.handle(.start).contains(.keepInterval(.seconds(2))))
    #expect(node.node.context(at: node.now).listeningTime == Timing(interval: .seconds(2)).detectionTime())
    #expect(node.run(for: .seconds(10)).contains(.keepInterval(.milliseconds(100))))
    #expect(node.node.context(at: node.now).listeningTime == Timing(interval: .milliseconds(100)).detectionTime())
  }

  @Test("An interval that no configuration may ask for is not believed", arguments: [Int64.max / 1000, 61_000_000, -1])
  func nonsense(microseconds: Int64) throws {
    var node = try LoneNode(settings(), memory: Node.Memory(interval: .microseconds(microseconds)))
    #expect(node.handle(.start).contains(.keepInterval(.milliseconds(100))))
    #expect(node.node.context(at: node.now).listeningTime == Timing(interval: .milliseconds(100)).detectionTime())
  }

  // MARK: Probes of other nodes

  @Test("What another node finds counts only if it has the same list of probes", arguments: [true, false])
  func lists(isSame: Bool) throws {
    let settings = try settings { ($0.hasProbes, $0.peers) = (true, .either) }
    var node = LoneNode(settings)
    _ = node.handle(.start)
    for name in ["http", "load", "http", "load"] {
      let result = ProbeResult(outcome: .passed(.milliseconds(1)))
      _ = node.handle(.probe(group: WireID(name: "web"), name: name, result: result))
    }
    _ = node.run(for: .seconds(1))
    var record = node.node.groups[0].record(node.node.context(at: node.now))
    record.state = .backup
    let list = isSame ? settings.groups[0].probeList : WireID(name: "http")
    record.findings = Findings(verdicts: UInt64(ProbeVerdict.refused.rawValue), list: list)
    node.hear([record])
    #expect(node.node.groups[0].health.isEligible == !isSame)
  }

  @Test("It asks the others at their first address of the family, and only where both take part")
  func questions() throws {
    var plan = Plan()
    (plan.nodes, plan.paths, plan.groups, plan.hasProbes, plan.peers) = (3, 2, 2, true, .both)
    var settings = try plan.configuration(of: 1).settings
    settings.groups[0].priorities[2] = nil
    settings.groups[1].priorities[1] = nil
    let questions = settings.questions
    #expect(questions.map(\.group) == ["web", "web", "web", "web"])
    #expect(questions.map(\.node) == [nil, "a", nil, "a"])
    let targets = questions.map(\.specification.kind.target)
    #expect(targets == ["127.0.0.1:8080", "10.1.0.1:8080", "127.0.0.1:81", "10.1.0.1:81"])
  }

  @Test("Whose findings count must be equal on all nodes")
  func fingerprint() throws {
    let rules: [PeerRule?] = [nil, .both, .either]
    let prints = try rules.map { rule in try settings { ($0.hasProbes, $0.peers) = (true, rule) }.fingerprint }
    #expect(Set(prints).count == 3)
  }
}
