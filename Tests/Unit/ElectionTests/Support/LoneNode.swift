// One node by itself: its kernel does at once what it is asked, and it hears only what a test lets it hear. Whatever takes
// two nodes is a matter for the simulation.

import Base
import Election
import Heartbeats
import Settings
import Simulation
import Testing

struct LoneNode {
  private(set) var node: Node
  private(set) var now = Instant(nanoseconds: 1_000_000_000)
  private var dice = Dice(seed: 1)
  private var sequence: UInt64 = 0

  init(_ settings: ClusterSettings, memory: Node.Memory = Node.Memory()) {
    node = Node(settings: settings, bootID: 7, memory: memory, at: now)
  }

  /// Hands in an input, and the kernel's answers to what comes of it; everything that the node wants done.
  mutating func handle(_ input: Input) -> [Effect] {
    var all = node.handle(input, at: now, using: &dice)
    for effect in all {
      switch effect {
      case .addAddresses(let group, let operation, _), .removeAddresses(let group, let operation, _):
        all += handle(.addressesChanged(group: group, operation: operation, failure: nil))
      default: break
      }
    }
    return all
  }

  /// Lets timers fire for a while; everything that the node wants done meanwhile.
  mutating func run(for span: Duration) -> [Effect] {
    let end = now + span
    var all: [Effect] = []
    while let deadline = node.nextDeadline, deadline <= end {
      now = max(now, deadline)
      all += handle(.timer)
    }
    now = end
    return all
  }

  /// Lets time pass in which the agent does not run.
  mutating func sleep(for span: Duration) { now = now + span }

  /// Hears a heartbeat of the second node, which answers the one that the node sends next.
  ///
  /// - Parameter fingerprint: That of its configuration, if it has another one.
  mutating func hear(_ groups: [GroupRecord] = [], under fingerprint: UInt64? = nil, arbiter: StoreIdentity? = nil) {
    let said = run(for: node.settings.interval)
    guard case .send(let heartbeat, _)? = said.last(where: \.isSending) else {
      Issue.record("the node sent no heartbeat that could be answered")
      return
    }
    sequence += 1
    var answer = heartbeat
    (answer.sender, answer.receiver) = (heartbeat.receiver, heartbeat.sender)
    (answer.bootID, answer.receiverBootID) = (8, heartbeat.bootID)
    (answer.sequence, answer.sentAt) = (sequence, now.nanoseconds)
    (answer.challenge, answer.response) = (0, heartbeat.challenge)
    (answer.echo, answer.echoAge) = (heartbeat.sentAt, 0)
    (answer.flags, answer.groups) = (.hearsReceiver, groups)
    answer.fingerprint = fingerprint ?? answer.fingerprint
    answer.arbiter = arbiter
    _ = handle(.heartbeat(answer))
  }
}

extension Effect {
  var isSending: Bool { if case .send = self { true } else { false } }
}

/// What the first host of a simulated cluster reads.
func settings(_ change: (inout Plan) -> Void = { _ in }) throws -> ClusterSettings {
  var plan = Plan()
  change(&plan)
  return try plan.configuration(of: 0).settings
}

/// A heartbeat of one peer, as far as its session looks at it.
func heartbeat(
  _ sequence: UInt64,
  sentAt: Duration,
  boot: UInt64 = 1,
  response: UInt64 = 0,
  to receiverBootID: UInt64 = 9,
  flags: Heartbeat.Flags = []
) -> Heartbeat {
  Heartbeat(
    cluster: 0,
    sender: WireID(name: "b"),
    receiver: WireID(name: "a"),
    bootID: boot,
    receiverBootID: receiverBootID,
    path: 0,
    sequence: sequence,
    sentAt: sentAt.nanoseconds,
    echo: 0,
    echoAge: 0,
    challenge: 0,
    response: response,
    loss: 0,
    interval: 100_000,
    flags: flags,
    version: .current,
    fingerprint: 0,
    groups: []
  )
}

/// What a backup with the lowest priority reports of the group `web`.
let worseBackup = GroupRecord(
  id: WireID(name: "web"),
  state: .backup,
  term: 0,
  priority: 1,
  effectivePriority: 1,
  isEligible: true
)
