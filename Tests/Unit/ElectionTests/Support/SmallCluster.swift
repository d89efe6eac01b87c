// A few nodes on a network without loss or delay, whose kernels answer at once: for tests of the order of effects. Faults and timing
// are a matter for the simulation.

import Base
import Election
import Health
import Settings
import Simulation
import Testing

struct SmallCluster {
  /// A node, what its kernel will answer, and what it has wanted done.
  struct Host {
    var node: Node
    var effects: [Effect] = []
    var connections: Int? = 5
    /// How often the node has looked for clients.
    var searches = 0
    var answersSearches = true
    var forwardingFailure: String?
    var answersForwarding: Bool = true
    var isDown: Bool = false
    /// Its writes do not finish while this is not nil, and are counted here.
    var hangingWrites: Int?
    /// It runs, and no heartbeat gets to it or from it.
    var isCut: Bool = false
    /// It sends nothing, or receives nothing.
    var isMute = false
    var isDeaf = false
    /// It receives frames on another network even while it is cut off.
    var hasSecondNetwork = false
    /// The frames that it has received.
    var frames: UInt64 = 0
    /// It poses as release 0.3.0, which neither sends nor reads the blocks by which a master keeps its place.
    var isOld: Bool = false
    /// It takes the cause `returned` for the operator's, as release 0.5.0 does.
    var knowsNoReturn = false
    /// What each probe finds when it runs afresh.
    var services: [String: ProbeOutcome] = [:]

    var group: Group { node.groups[0] }
    var events: [Event] { effects.compactMap { if case .journal(let event) = $0 { event } else { nil } } }

    /// The names of its effects that are among these, in order.
    func did(_ names: String...) -> [String] {
      effects.lazy.filter { !$0.isSending }.compactMap { Mirror(reflecting: $0).children.first?.label }
        .filter(names.contains)
    }

  }

  var hosts: [Host] = []
  /// The network of the VIPs, if heartbeats bypass it.
  var network: BypassedLAN? { didSet { if oldValue == nil { for host in hosts.indices { reportLAN(to: host) } } } }
  private(set) var now = Instant(nanoseconds: 1_000_000_000)
  private var dice = Dice(seed: 1)
  private var inputs: [(host: Int, input: Input)] = []

  static let group = WireID(name: "web")

  static func mac(of host: Int) -> HardwareAddress { HardwareAddress(bytes: [2, 0, 0, 0, 0, UInt8(host)]) ?? .zero }

  /// Starts all nodes, and waits until the first is master.
  init(_ plan: Plan, _ change: (inout GroupSettings) -> Void) throws {
    for host in 0..<plan.nodes {
      var settings: ClusterSettings = try plan.configuration(of: host).settings
      change(&settings.groups[0])
      hosts.append(Host(node: Node(settings: settings, bootID: UInt64(host + 1), at: now)))
    }
    for host in hosts.indices {
      inputs += [(host, .hardwareAddresses(["eth0": Self.mac(of: host)])), (host, .start)]
    }
    settle()
    run(for: .seconds(1))
  }

  subscript(host: Int) -> Host {
    get { hosts[host] }
    set { hosts[host] = newValue }
  }

  /// The live nodes that hold the group.
  var masters: [Int] { hosts.indices.filter { !hosts[$0].isDown && hosts[$0].group.isHolding } }

  func status(of host: Int) -> GroupStatus? { hosts[host].node.status(of: Self.group, at: now) }

  mutating func tell(_ host: Int, _ input: Input) {
    inputs.append((host, input))
    settle()
  }

  mutating func probe(_ name: String, on host: Int, _ outcome: ProbeOutcome) {
    hosts[host].services[name] = outcome.isSuccess ? .passed(.zero) : outcome
    for _ in 0..<5 { tell(host, .probe(group: Self.group, name: name, result: ProbeResult(outcome: outcome))) }
  }

  /// Asks a node for a handover; its answer.
  mutating func handover(on host: Int, to node: String? = nil) -> HandoverAnswer? {
    let former: Int = hosts[host].effects.count
    tell(host, .handover(request: 1, group: Self.group, to: node))
    run(for: .milliseconds(100))
    for case .answer(_, let answer) in hosts[host].effects[former...] { return answer }
    return nil
  }

  /// Some hosts do not run for a while, and then all have a second to recover.
  mutating func stall(_ stalled: Int..., for span: Duration) {
    for host in stalled { hosts[host].isDown = true }
    run(for: span)
    for host in stalled { hosts[host].isDown = false }
    run(for: .seconds(1))
  }

  mutating func cut(_ host: Int, for span: Duration) {
    hosts[host].isCut = true
    run(for: span)
    hosts[host].isCut = false
    run(for: .seconds(1))
  }

  /// Replaces a host's agent by one that knows what this one has had kept.
  mutating func restart(_ host: Int, wasKilled: Bool, file: ClusterSettings? = nil) {
    var memory = Node.Memory()
    for effect in hosts[host].effects {
      switch effect {
      case .keepTerm(let group, let term): memory.terms[group] = term
      case .keepOwner(let group, let record): memory.owners[group] = record
      case .keepSharedFailures(let group, let names): memory.sharedFailures[group] = names
      case .keepFiles(let history): memory.files = history
      case .keepRole(let group, let role): memory.roles[group] = role
      default: break
      }
    }
    memory.wasKilled = wasKilled
    let former: Node = hosts[host].node
    hosts[host].node = Node(settings: file ?? former.settings, bootID: former.bootID + 100, memory: memory, at: now)
    reportLAN(to: host)
    tell(host, .start)
  }

  private mutating func reportLAN(to host: Int) {
    if network != nil { tell(host, .bypassedLinks(["eth0"])) }
  }

  mutating func forgetEffects() { for host in hosts.indices { hosts[host].effects = [] } }

  mutating func run(for span: Duration) {
    let end: Instant = now + span
    while let deadline = hosts.filter({ !$0.isDown }).compactMap(\.node.nextDeadline).min(), deadline <= end {
      now = max(now, deadline)
      for host in hosts.indices where hosts[host].node.nextDeadline.map({ $0 <= now }) == true { tell(host, .timer) }
    }
    now = end
  }

  private mutating func settle() {
    while !inputs.isEmpty {
      let (host, input): (Int, Input) = inputs.removeFirst()
      guard !hosts[host].isDown else { continue }
      for effect in hosts[host].node.handle(input, at: now, using: &dice) { perform(effect, on: host) }
    }
  }

  private mutating func perform(_ effect: Effect, on host: Int) {
    hosts[host].effects.append(effect)
    switch effect {
    case .askLinks(let questions):
      var lan: BypassedLAN? = network
      let answers: [LinkAnswer] = questions.compactMap { lan?.answer($0, of: host, in: self) }
      network = lan
      inputs.append((host, .linksAnswered(answers)))
    case .keepInterval:
      if hosts[host].hangingWrites == nil { inputs.append((host, .intervalKept)) }
      hosts[host].hangingWrites? += 1
    case .countFrames:
      if !hosts[host].isCut, !hosts[host].isDeaf { hosts[host].frames += 1 }
      let elsewhere = hosts[host].hasSecondNetwork ? UInt64(now.nanoseconds) : 0
      inputs.append((host, .framesCounted(hosts[host].frames, anywhere: hosts[host].frames + elsewhere)))
    case .send(_, let peer) where hosts[host].isMute || hosts[peer].isDeaf: break
    case .send(var heartbeat, let peer) where !hosts[host].isCut && !hosts[peer].isCut:
      if hosts[host].isOld { heartbeat.version = Version(0, 3, 0) }
      for index in heartbeat.groups.indices where hosts[host].isOld || hosts[peer].isOld {
        var record = heartbeat.groups[index]
        (record.resumes, record.lastingSince, record.servesOn, record.reception) = (nil, nil, nil, nil)
        (record.isFenced, record.handoverOnly) = (false, nil)
        heartbeat.groups[index] = record
      }
      for index in heartbeat.groups.indices
      where hosts[peer].knowsNoReturn && heartbeat.groups[index].cause == .returned {
        heartbeat.groups[index].cause = .operator
      }
      inputs.append((peer, .heartbeat(heartbeat)))
    case .addAddresses(let group, let operation, _), .removeAddresses(let group, let operation, _),
      .drainAddresses(let group, let operation, _):
      inputs.append((host, .addressesChanged(group: group, operation: operation, failure: nil)))
    case .countConnections(let group, let operation, _):
      inputs.append((host, .connectionsCounted(group: group, operation: operation, count: hosts[host].connections)))
    case .findClients(let group, let operation, _):
      hosts[host].searches += 1
      guard hosts[host].answersSearches else { return }
      inputs.append((host, .clientsFound(group: group, operation: operation, hosts[host].connections.map { $0 > 0 })))
    case .forward(let group, let operation, _) where hosts[host].answersForwarding:
      let failure: String? = hosts[host].forwardingFailure
      inputs.append((host, .forwardingChanged(group: group, operation: operation, failure: failure)))
    case .advertise(let group, let advertisement):
      let addresses: [IPAddress] = hosts[host].node.settings.nodes.map { $0.addresses[0] }
      for peer in hosts.indices where peer != host {
        inputs.append((peer, .advertisement(group: group, advertisement, from: addresses[host], to: addresses[peer])))
      }
    case .notifyHook(let group, let change) where change.to == .master: inputs.append((host, .hookEnded(group: group)))
    case .runHook(let group, let operation, _, _):
      inputs.append((host, .hookFinished(group: group, operation: operation, refusal: nil)))
    case .probeAfresh(let group, let names):
      for name in names {
        guard let outcome = hosts[host].services[name] else { continue }
        inputs.append((host, .probe(group: group, name: name, result: ProbeResult(outcome: outcome))))
      }
    case .journal(.defect(let defect)): Issue.record("\(defect)")
    default: break
    }
  }
}
