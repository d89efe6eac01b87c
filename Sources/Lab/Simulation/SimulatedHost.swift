// One host: power, a clock, a kernel, links, a local service, a disk, and an agent that may live, hang or be dead.

import Base
import Election
import Etcd
import Heartbeats
import Outages
import Settings
import Supervision

/// An agent's process: the real node in an event loop that can be held up at any point.
final class Agent {
  /// Something that has reached the process and that it has not looked at.
  enum Incoming {
    case datagram(Datagram)
    case input(Input)
  }

  var node: Node
  let incarnation: Int
  /// When it began, by the host's clock.
  let born: Instant
  /// Stopped by a signal.
  var isStopped = false
  /// Not run by the scheduler for a while.
  var isStalled = false
  /// In the middle of carrying out effects.
  var isBusy = false
  /// Runs the effects of the last input.
  var runner = EffectRunner()
  /// The one that is being carried out.
  var underWay: Effect?
  /// What waits to be read; what does not fit is lost.
  var inbox: [Incoming] = []
  /// The timer fired while the process could not look.
  var isTimerDue = false
  /// The deadline that the timer is set to, and which timer it is.
  var armed: Instant?
  var timer = 0
  /// When the lease ended that was running before the last input, by the host's clock.
  var leaseEnds: Instant?
  /// The lease that the gate's rules renew; nil for the configured one.
  var gateTiming: Timing?
  /// Until when its thread for the kernel's tables may add and refresh addresses; nil for not at all.
  var addressesUntil: Instant?
  /// When it last handled anything, by the host's clock.
  var lastTime = Instant(nanoseconds: 0)
  /// Counts pauses, so that an old one's end does not end a new one.
  var pauses = 0
  /// A change of the gate that the kernel has not come to in time yet, and the requests that it has not answered.
  var gateChange: GateChange?
  var gateSpan: Duration?
  /// It or its guardian has read a signal to stop.
  var isToldToStop: Bool = false
  /// Said that it may end.
  var hasLeft = false
  /// What it was told of whether anything can reach it.
  var isReachable = true
  /// Where it has been told that its own addresses are.
  var ownInterfaces: Set<String> = []
  /// When the replies to link checks will arrive, by interface.
  var linkReplies: [String: [Int64]] = [:]
  /// The interfaces of the configuration's virtual addresses: the node hears of no other carrier.
  var interfaces: Set<String> = []

  /// The newest obituary for each route, for the guardian to send should this agent die.
  var obituaries: [Guardian.Obituary] = []
  /// The guardian still needs the cleanup plan, and has got it.
  var owesPlan = false
  var hasSentPlan = false
  var lastBeat: Guardian.Beat?
  /// Whether the guardian reads, and how long to wait with another one.
  var attention = SendBacklog()
  var guardianBackoff = Backoff()

  /// How often in a row what the node wanted done has ended with the loss of its lease.
  var lossesInTurn = 0
  /// Its side of the arbiter outside of the cluster, and the newest of that one's timers.
  var claimant: Claimant
  var claimTimer = 0

  /// By group and probe, if the plan has a default probe.
  var probers: [[Prober]] = []
  /// Nil unless the history is judged.
  var resetter: Resetter?
  var outages: OutageLedger

  /// Keeps an obituary in place of an earlier one.
  func keep(_ obituary: Guardian.Obituary) {
    if let index = obituaries.firstIndex(where: { $0.route == obituary.route }) {
      obituaries[index] = obituary
    } else {
      obituaries.append(obituary)
    }
  }

  init(node: Node, claimingAs identity: Claimant.Identity, incarnation: Int, born: Instant) {
    self.node = node
    self.incarnation = incarnation
    self.born = born
    outages = OutageLedger(node: node.settings.node.name, at: born)
    claimant = Claimant(identity)
  }

  /// Whether it takes the next input now.
  var isFree: Bool { isRunning && !isBusy && underWay == nil && runner.isDone && inbox.isEmpty }
  /// Whether nobody has stopped it, and nothing keeps it from being run just now.
  var isRunning: Bool { !isStopped && !isStalled }
  /// Whether it is about to let a group go, and only waits for the kernel.
  func isReleasing(_ group: Int) -> Bool {
    guard let index = node.groups.firstIndex(where: { Plan.id(of: $0.id) == WireID(name: Plan.groupName(group)) }),
      case .releasing = node.groups[index].phase
    else { return false }
    return true
  }

  /// The most that a socket's buffer holds.
  static let inboxLimit = 400
}

/// One service: how it is, and how it looks to other hosts that find something else, by their index.
struct LocalService {
  var state = Command.Service.well
  /// Since when it has been so.
  var since: Int64 = 0
  var seen: [Int: Command.Service] = [:]
  /// What probes find while it flaps, and how many more of them find the same.
  var run = (isHealthy: true, rest: 0)
}

/// One host.
final class SimulatedHost {
  let index: Int
  var isPowered = true
  var isAsleep = false
  var clock: Clock
  var kernel = Kernel()
  var forwarder = ForwardingTables()
  var linksDown: [String] = []
  var port = SwitchPort()
  /// What the clients do to its service while it has the VIP.
  var load: Command.Load = .normal
  /// Whether it has its own addresses.
  var hasAddresses = true
  /// Whether it takes the others' answers for those of foreign owners.
  var lacksMACs = false
  var agent: Agent?
  /// How many agents this host has had, and when the last was started.
  var incarnations = 0
  var startedAt: Int64 = 0
  /// The configuration file.
  var plan: Plan
  /// When its agent last acted on a configuration with a quorum. A stalled agent reloads late.
  var neededMajorityAt: Int64 = .min / 2

  /// Whether its software is of a later version than this.
  var isOfNextVersion = false

  /// The node's own randomness.
  var nodeDice: Dice
  var luck: Dice
  /// How late timers fire.
  var lateness = SimulatedHost.usualLateness
  /// In how many of a thousand cases the agent stalls before a deed, and for how long at most.
  var stall = (perMille: 0, span: Duration.zero)
  /// What is to be done at the agent's next effect of a kind.
  var traps: [(side: Command.Side, kind: Command.EffectKind, deed: Command)] = []
  /// How the hooks are that are waited for.
  var hooks = Command.Hooks.quick(.milliseconds(5))
  /// How the local services are: by group and probe.
  var services: [[LocalService]] = []
  /// Until when the hooks that were started so far run, and until when one of them keeps the services down.
  var hooksEnd: Int64 = .min / 2
  var restartEnds: Int64 = .min / 2

  /// What survives the agent, and what survives it until the host's next boot.
  var lastBootID: UInt64?
  var terms: [WireID: UInt64] = [:]
  var owners: [WireID: OwnerRecord] = [:]
  var sharedFailures: [WireID: [String]] = [:]
  /// How often the agent has found that more frames have arrived.
  var frames: UInt64 = 0
  var maintenance = Maintenance(isOn: false)
  var longestInterval: Duration?
  var voters: Set<String>?
  var files = FileHistory()
  var roles: [WireID: RoleMemory] = [:]
  var manual: [WireID: HandoverOnlyRecord] = [:]

  /// Until when a flood keeps the socket's buffer full.
  var floodEnds: Int64 = .min / 2
  /// When the agent last did not run, for a while or for good.
  var lastUnattended: Int64 = .min / 2
  /// The groups that it served when it last lost its power.
  var heldAtPowerOff: [Int] = []
  /// The agent is in the middle of a long stall.
  var isAway = false
  /// When the host last woke up from a suspension.
  var wokeAt: Int64 = .min / 2
  /// When a suspension ends by itself.
  var sleepsUntil: Int64 = .min / 2
  /// When the host last began to stand still together with its clock.
  var frozenAt: Int64 = .min / 2

  /// The second process, which outlives the agent; nil when there is none.
  var guardian: Guardian?
  /// Which of the timers of its guardians is the newest.
  var guardianTimer = 0
  /// When its guardian is run, by chance.
  var guardianLuck: Dice
  /// How the last agent ended.
  var end = End.unknown

  init(index: Int, origin: Int64, plan: Plan, seed: UInt64, luck: Dice) {
    self.index = index
    clock = Clock(origin: origin)
    self.plan = plan
    self.luck = luck
    nodeDice = Dice(seed: seed, for: "node \(index)")
    guardianLuck = Dice(seed: seed, for: "guardian \(index)")
  }

  /// How late timers fire where nothing is wrong.
  static let usualLateness: ClosedRange<Duration> = .zero...(.microseconds(200))

  /// Whether the agent is run about when it should be, as far as what has been done to the host goes.
  var isPrompt: Bool { stall.perMille == 0 && lateness.upperBound <= .milliseconds(1) }
  /// Whether anything that has been done to the host may make the agent, or its lease, late.
  var isHeldUp: Bool {
    stall.perMille > 0 || lateness.upperBound > Self.usualLateness.upperBound || kernel.gateDelay > .zero
  }

  /// The state that a client or a probe finds a service in.
  func service(_ probe: Int = 0, of group: Int, at now: Int64) -> Command.Service {
    now < restartEnds && !(probe > 0 && plan.hasSecondProbe) ? .ill : services[group][probe].state
  }

  /// Whether nothing comes or goes on a path of this host.
  func isDown(_ path: Int) -> Bool { !hasAddresses || !linksDown.isEmpty && linksDown.contains("eth\(path)") }

  /// Whether anything can come or go.
  var isReachable: Bool { !(0..<plan.paths).allSatisfy(isDown) }

  /// Whether frames on the link of an address reach this host.
  func isOnLink(of address: VirtualAddress) -> Bool {
    isPowered && !isAsleep && (linksDown.isEmpty || !linksDown.contains(address.interface))
  }

  /// Whether TCP for an address reaches this host's sockets.
  func takesTCP(for address: VirtualAddress, at now: Int64) -> Bool {
    kernel.has(address) && isOnLink(of: address) && (!plan.hasGate || kernel.gate.lets(address, at: now))
  }

  /// Whether nothing but TCP does.
  func drains(_ address: VirtualAddress, at now: Int64) -> Bool {
    kernel.gate.draining.contains(address) && takesTCP(for: address, at: now)
  }

  /// Whether this host answers ARP, neighbour discovery and pings for an address.
  func answers(for address: VirtualAddress, at now: Int64) -> Bool {
    takesTCP(for: address, at: now) && (!kernel.gate.draining.contains(address) || forwarder.fault == .answer)
  }
}
