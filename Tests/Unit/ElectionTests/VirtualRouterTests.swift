// A node whose group VRRP elects the master of: what it does about addresses, and what it advertises.

import Base
import Election
import Health
import Heartbeats
import Settings
import Simulation
import Testing
import VRRP

@Suite("A node that speaks VRRP")
struct VirtualRouterTests {
  private static let other = IPAddress(v4: 0x0a00_0063)
  private static let group = WireID(name: "web")

  /// One host, whose group has priority 100 and an interval of a second. The lease is for 175 ms.
  private static func settings(_ change: (inout GroupSettings) -> Void = { _ in }) -> ClusterSettings {
    let address = VirtualAddress(address: IPAddress(v4: 0x0a00_0064), prefixLength: 24, interface: "eth0")
    var group = GroupSettings(
      name: "web",
      virtualAddresses: [address],
      priorities: [100],
      preempt: true,
      preemptDelay: .zero,
      probes: []
    )
    group.vrrp = RouterSettings(number: 51)
    group.whenAllFail = .drop
    change(&group)
    let node = NodeSettings(name: "alpha", addresses: [IPAddress(v4: 0x0a00_0001)])
    return ClusterSettings(
      cluster: "c",
      interval: .milliseconds(100),
      port: 7112,
      nodes: [node],
      here: 0,
      groups: [group]
    )
  }

  /// What a node says and does about the group, in words.
  private func deeds(_ effects: [Effect]) -> [String] {
    effects.compactMap { effect in
      switch effect {
      case .addAddresses: "add"
      case .removeAddresses: "remove"
      case .runHook(_, _, let hook, _): hook.rawValue
      case .cancelHook: "cancel"
      case .notifyHook(_, let transition): "notify \(transition.to)"
      case .advertise(_, let advertisement): "say \(advertisement.priority)"
      default: nil
      }
    }
  }

  private func started(_ settings: ClusterSettings = settings()) -> LoneNode {
    var node = LoneNode(settings)
    _ = node.handle(.start)
    return node
  }

  private func hear(_ priority: UInt8, _ node: inout LoneNode) -> [String] {
    let advertisement = Advertisement(
      version: .v3,
      router: 51,
      priority: priority,
      interval: .seconds(1),
      addresses: [IPAddress(v4: 0x0a00_0064)]
    )
    let own = IPAddress(v4: 0x0a00_0001)
    return deeds(node.handle(.advertisement(group: Self.group, advertisement, from: Self.other, to: own)))
  }

  /// Hears a master for some seconds.
  private func follow(_ priority: UInt8, for seconds: Int, _ node: inout LoneNode) -> [String] {
    (0..<seconds).flatMap { _ in hear(priority, &node) + deeds(node.run(for: .seconds(1))) }
  }

  private func state(_ node: LoneNode) -> GroupState { node.node.groups[0].publicState }

  @Test("A master runs its hook again, once, when a second master advertises no more")
  func hookAfterRival() {
    let hook = HookCommand(arguments: ["/bin/hook"], user: "root", timeout: .seconds(1))
    var node: LoneNode = started(Self.settings { $0.hooks[.master] = hook })
    #expect(deeds(node.run(for: .seconds(5))).contains("notify master"))
    #expect(!follow(50, for: 3, &node).contains("notify master"))
    #expect(deeds(node.run(for: .seconds(5))).filter { $0 == "notify master" }.count == 1)
  }

  @Test("The pause after a refusal of before-promote ends when a reload removes the hook")
  func pauseOfRemovedHook() throws {
    let hook = HookCommand(arguments: ["/bin/hook"], user: "root", timeout: .seconds(60))
    var node: LoneNode = started(Self.settings { $0.hooks[.beforePromote] = hook })
    for case .runHook(let group, let operation, _, _) in node.run(for: .seconds(5)) {
      _ = node.handle(.hookFinished(group: group, operation: operation, refusal: "no"))
    }
    try #require(node.node.groups[0].sparedUntil != nil)
    _ = node.handle(.reconfigure(Self.settings()))
    #expect(state(node) == .master)
  }

  @Test("Alone, it takes the addresses after three intervals and its skew, and advertises once in each")
  func alone() {
    var node = started()
    #expect(deeds(node.run(for: .milliseconds(3600))) == [])
    #expect(deeds(node.run(for: .milliseconds(2500))) == ["add", "say 100", "say 100", "say 100"])
    #expect(state(node) == .master)
  }

  @Test("It stays a backup while a better master advertises, and takes over when that one stops")
  func betterMaster() {
    var node = started()
    #expect(follow(200, for: 10, &node) == [])
    #expect(node.node.status(at: node.now).groups[0].router == Self.other)
    #expect(hear(0, &node) == [])
    #expect(deeds(node.run(for: .milliseconds(600))) == [])
    #expect(deeds(node.run(for: .milliseconds(20))) == ["add", "say 100"])
  }

  @Test("A master gives way to a better one without a word, and tells a lesser one at once that it is there")
  func rivals() {
    var node = started()
    _ = node.run(for: .seconds(4))
    #expect(hear(50, &node) == ["say 100"])
    #expect(state(node) == .master)
    #expect(hear(200, &node) == ["remove"])
    #expect(state(node) == .backup)
    #expect(node.node.groups[0].reason == .yielded(node: "\(Self.other)"))
  }

  @Test("A stop removes the addresses first, and then says so")
  func leaving() {
    var node = started()
    _ = node.run(for: .seconds(4))
    let effects = node.handle(.leave)
    #expect(deeds(effects) == ["remove", "say 0"])
    #expect(effects.contains(.left))
  }

  @Test("A backup that stops says nothing")
  func leavingBackup() {
    var node = started()
    _ = follow(200, for: 2, &node)
    #expect(deeds(node.handle(.leave)) == [])
  }

  @Test("An agent that was away for longer than its lease lets go, and listens anew before it takes anything")
  func late() {
    var node = started()
    _ = node.run(for: .seconds(4))
    node.sleep(for: .seconds(30))
    // By then another router may be master, whose backups must not think that it stops.
    #expect(deeds(node.handle(.timer)) == ["remove"])
    #expect(deeds(node.run(for: .milliseconds(3600))) == [])
    #expect(deeds(node.run(for: .milliseconds(400))) == ["add", "say 100"])
  }

  @Test("A stall restarts the wait for a silent master, but only twice")
  func busyBackup() {
    var node = started()
    #expect(!follow(200, for: 3, &node).contains("add"))
    // No timeout adapts to stalls of this length.
    let rounds = (1...3).map { _ in
      node.sleep(for: .seconds(4))
      return deeds(node.handle(.timer) + node.run(for: .seconds(1))).contains("add")
    }
    #expect(rounds == [false, false, true])
  }

  @Test("A sick service costs the group, or points in the advertisements")
  func probes() {
    func unhealthy(_ consequence: ProbeSpecification.Consequence) -> [String] {
      let probe = ProbeSpecification(
        name: "http",
        kind: .tcp(TCPProbe(target: .endpoint(Endpoint(address: IPAddress(v4: 0x7f00_0001), port: 80)))),
        interval: .seconds(1),
        timeout: .seconds(1),
        rise: 1,
        fall: 1,
        consequence: consequence
      )
      var node = started(Self.settings { $0.probes = [probe] })
      let passed = ProbeResult(outcome: .passed(.milliseconds(1)))
      _ = node.handle(.probe(group: Self.group, name: "http", result: passed))
      _ = node.run(for: .seconds(4))
      return deeds(node.handle(.probe(group: Self.group, name: "http", result: ProbeResult(outcome: .refused))))
        + deeds(node.run(for: .seconds(10))).prefix(1)
    }
    #expect(unhealthy(.ineligible) == ["remove", "say 0"])
    #expect(unhealthy(.weight(60)) == ["say 40"])
  }

  @Test("A handover gives the group to whoever takes it, and is answered then")
  func handover() {
    var node = started()
    _ = node.run(for: .seconds(4))
    #expect(deeds(node.handle(.handover(request: 1, group: Self.group, to: nil))) == ["remove", "say 0"])
    #expect(deeds(node.run(for: .milliseconds(700))) == [])
    let advertisement = Advertisement(
      version: .v3,
      router: 51,
      priority: 50,
      interval: .seconds(1),
      addresses: [IPAddress(v4: 0x0a00_0064)]
    )
    let input = Input.advertisement(group: Self.group, advertisement, from: Self.other, to: IPAddress(v4: 0x0a00_0001))
    #expect(node.handle(input).contains(.answer(request: 1, .done(master: "\(Self.other)"))))
    // It does not take back what an operator moved, though its priority is higher.
    #expect(follow(50, for: 10, &node) == [])
    #expect(deeds(node.run(for: .seconds(4))).first == "add")
  }

  @Test("A handover that nobody takes is over when the group is served again")
  func handoverInVain() {
    var node = started()
    _ = node.run(for: .seconds(4))
    _ = node.handle(.handover(request: 1, group: Self.group, to: nil))
    let answers = node.run(for: .seconds(5)).filter { if case .answer = $0 { true } else { false } }
    #expect(answers == [.answer(request: 1, .refused("no other router took web over; this node is master again"))])
    #expect(state(node) == .master)
  }

  @Test("In maintenance it serves only what nobody else does")
  func maintenance() {
    var node = started()
    _ = node.run(for: .seconds(4))
    #expect(deeds(node.handle(.maintenance(on: true, until: nil))) == ["remove", "say 0"])
    #expect(follow(50, for: 10, &node) == [])
    #expect(deeds(node.run(for: .seconds(5))).prefix(2) == ["add", "say 1"])
    #expect(hear(50, &node) == ["remove"])
    _ = node.handle(.maintenance(on: false, until: nil))
    #expect(follow(50, for: 5, &node).prefix(2) == ["add", "say 100"])
  }

  @Test("A link that returns brings no evidence of what was said meanwhile")
  func link() {
    var node = started()
    _ = follow(200, for: 2, &node)
    _ = node.handle(.link(interface: "eth0", isUp: false))
    _ = node.run(for: .seconds(60))
    _ = node.handle(.link(interface: "eth0", isUp: true))
    #expect(deeds(node.run(for: .milliseconds(3500))) == [])
    #expect(follow(200, for: 5, &node) == [])
  }

  @Test("A host that cannot speak VRRP is in fault, and listens anew when it can")
  func unavailable() {
    var node: LoneNode = started()
    _ = node.run(for: .seconds(4))
    #expect(deeds(node.handle(.routerFaults([Self.group: "no address"]))) == ["remove", "say 0"])
    #expect(deeds(node.run(for: .seconds(60))) == [])
    #expect(node.node.groups[0].reason == .ineligible(.vrrpUnavailable("no address")))
    _ = node.handle(.routerFaults([:]))
    #expect(deeds(node.run(for: .milliseconds(3500))) == [])
    #expect(deeds(node.run(for: .milliseconds(200))) == ["add", "say 100"])
  }

  @Test("Without VRRP's link it serves nothing; without another one, only what no better router does")
  func twoLinks() {
    let second = VirtualAddress(address: IPAddress(v4: 0x0a01_0064), prefixLength: 24, interface: "eth1")
    var node: LoneNode = started(Self.settings { $0.virtualAddresses.append(second) })
    _ = node.run(for: .seconds(4))
    #expect(deeds(node.handle(.link(interface: "eth1", isUp: false))) == ["remove", "say 0"])
    #expect(follow(50, for: 10, &node) == [])
    #expect(deeds(node.run(for: .seconds(4))).prefix(2) == ["add", "say 2"])
    _ = node.handle(.link(interface: "eth1", isUp: true))
    #expect(deeds(node.run(for: .seconds(1))) == ["say 100"])
    _ = node.handle(.link(interface: "eth0", isUp: false))
    #expect(deeds(node.run(for: .seconds(10))) == [])
    #expect(state(node) == .fault)
  }

  @Test("An interface that is there for VRRP alone is tracked as well")
  func ownInterface() {
    var node: LoneNode = started(Self.settings { $0.vrrp?.interface = "eth1" })
    _ = node.run(for: .seconds(4))
    #expect(deeds(node.handle(.link(interface: "eth1", isUp: false))).first == "remove")
    #expect(node.node.groups[0].reason == .ineligible(.linkDown(interface: "eth1")))
  }

  @Test("The startup delay holds for a lone node, also after a link's return, until a router is heard")
  func startupDelay() {
    var settings: ClusterSettings = Self.settings()
    settings.startupDelay = .seconds(20)
    var node: LoneNode = started(settings)
    #expect(deeds(node.run(for: .milliseconds(23_500))) == [])
    #expect(deeds(node.run(for: .milliseconds(200))) == ["add", "say 100"])
    _ = hear(200, &node)
    _ = node.handle(.link(interface: "eth0", isUp: false))
    _ = node.handle(.link(interface: "eth0", isUp: true))
    #expect(deeds(node.run(for: .seconds(10))) == [])
    #expect(state(node) == .initial)
    _ = hear(200, &node)
    #expect(state(node) == .backup)
  }

  /// A master whose `before-release` may take 5 s.
  private func masterWithHooks() -> LoneNode {
    let command = HookCommand(arguments: ["/bin/true"], user: "nobody", timeout: .seconds(5))
    var node: LoneNode = started(Self.settings { $0.hooks = [.beforeRelease: command, .master: command] })
    _ = node.run(for: .seconds(4))
    return node
  }

  @Test(
    "A planned release waits for its hook, and the master advertises as before meanwhile",
    arguments: [
      Input.leave, .maintenance(on: true, until: nil), .handover(request: 1, group: WireID(name: "web"), to: nil),
    ]
  )
  func beforeRelease(cause: Input) {
    var node: LoneNode = masterWithHooks()
    let effects: [Effect] = node.handle(cause)
    #expect(deeds(effects) == ["before-release"])
    #expect(deeds(node.run(for: .seconds(4))) == ["say 100", "say 100", "say 100", "say 100"])
    for case .runHook(let group, let operation, _, _) in effects {
      #expect(
        deeds(node.handle(.hookFinished(group: group, operation: operation, refusal: nil))) == ["remove", "say 0"]
      )
    }
  }

  @Test("The hook is not waited for beyond its timeout, its reason, or a better master")
  func beforeReleaseEnds() {
    var node: LoneNode = masterWithHooks()
    _ = node.handle(.maintenance(on: true, until: nil))
    var (stays, outranked): (LoneNode, LoneNode) = (node, node)
    #expect(deeds(stays.handle(.maintenance(on: false, until: nil))) == ["notify master", "cancel"])
    #expect(hear(200, &outranked) == ["remove", "cancel"])
    #expect(deeds(node.run(for: .milliseconds(5100))).suffix(3) == ["remove", "cancel", "say 0"])
  }

  @Test("A group that a reload removes is let go, and the others hear that this host stops")
  func removedGroup() {
    var node = started()
    _ = node.run(for: .seconds(4))
    var settings = Self.settings()
    settings.groups = []
    #expect(deeds(node.handle(.reconfigure(settings))) == ["remove", "say 0"])
  }

  @Test("Whoever serves goes on when the protocol changes, without a word")
  func changedProtocol() {
    var node = started()
    _ = node.run(for: .seconds(4))
    #expect(deeds(node.handle(.reconfigure(Self.settings { $0.vrrp = nil }))) == [])
    #expect(deeds(node.run(for: .seconds(4))) == [])
    #expect(state(node) == .master)
    #expect(deeds(node.handle(.reconfigure(Self.settings()))) == ["say 100"])
    #expect(state(node) == .master)
  }

  @Test("A reload of the VRRP settings does not report the same master again")
  func sameMasterAfterReload() {
    let addresses: [IPAddress] = [IPAddress(v4: 0x0a00_0064)]
    let word = Advertisement(version: .v3, router: 51, priority: 200, interval: .seconds(1), addresses: addresses)
    let input: Input = .advertisement(group: Self.group, word, from: Self.other, to: IPAddress(v4: 0x0a00_0001))
    func sightings(_ effects: [Effect]) -> Int {
      effects.count { if case .journal(.group(_, .masterSeen)) = $0 { true } else { false } }
    }
    var node: LoneNode = started()
    _ = node.run(for: .seconds(1))
    #expect(sightings(node.handle(input)) == 1)
    _ = node.handle(.reconfigure(Self.settings { $0.vrrp?.interval = .seconds(2) }))
    #expect(sightings(node.handle(input)) == 0)
  }
}
