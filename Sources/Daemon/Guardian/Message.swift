// What agent and guardian tell each other. The agent says what is to be taken away should it die, and that it lives;
// the guardian tells a new agent what became of the last one.
//
// Both are the same executable, but after an upgrade they may be of two releases for a while: the guardian stays while
// a new agent starts, or the other way round. So a message names the version of its format. What a later release has
// put behind the fields of a message is skipped. A message that the reader does not know at all is refused by itself
// and changes nothing.

import Base
import CLinux
import Control
import Glibc
import Supervision

/// The cleanup that the guardian performs if its agent dies.
package struct CleanupPlan: Hashable, Sendable {
  /// Every virtual address that the agent may hold.
  package var addresses: [VirtualAddress]
  /// Every route and rule that it may have with them, in the order in which they are added.
  package var routing: [RoutingEntry] = []
  /// The name of the lease gate's nftables table; nil when no gate is in force.
  package var gate: String?
  /// How long after its last beat a silent agent is killed and started anew.
  package var timeout: Duration
  /// Whether the agent runs with real-time scheduling, so that its guardian should as well.
  package var isRealtime: Bool

  package init(addresses: [VirtualAddress], gate: String?, timeout: Duration, isRealtime: Bool) {
    self.addresses = addresses
    self.gate = gate
    self.timeout = timeout
    self.isRealtime = isRealtime
  }
}

/// A signed death notice for one path to one peer, to be sent should the agent die.
package struct Obituary: Hashable, Sendable {
  /// The address it leaves from.
  package var source: IPAddress
  /// Where the peer listens. Without a port (0) it is an advertisement of VRRP, which goes over IP itself.
  package var destination: Endpoint
  /// The datagram, at most 512 bytes.
  package var datagram: [UInt8]

  package init(source: IPAddress, destination: Endpoint, datagram: [UInt8]) {
    self.source = source
    self.destination = destination
    self.datagram = datagram
  }

  /// The longest datagram.
  package static let maximumLength = 512
}

/// A sign of life.
package struct Beat: Hashable, Sendable {
  /// Whether the agent holds any address just now.
  package var holds: Bool
  /// The end of the lease (CLOCK_BOOTTIME): an agent that has not beaten again by then is hung.
  package var due: Instant
  /// What is to be sent should it die; these replace all earlier ones.
  package var obituaries: [Obituary]

  package init(holds: Bool, due: Instant, obituaries: [Obituary]) {
    self.holds = holds
    self.due = due
    self.obituaries = obituaries
  }
}

extension End: CustomStringConvertible {
  /// What a sentence about the process goes on with: `was killed by signal 9 (SIGKILL)`.
  package var description: String {
    switch self {
    case .status(let status): "exited with status \(status)"
    case .signal(let number):
      "was killed by signal \(number)" + (sigabbrev_np(number).map { " (SIG\(String(cString: $0)))" } ?? "")
    case .silence(let span): "did not respond for \(span.readable) and was killed"
    case .unknown: "died"
    case .notStarted(let cause): "could not be started: \(cause)"
    }
  }
}

/// Tells a new agent how the last one died.
package struct CrashReport: Hashable, Sendable {
  /// The process that died.
  package var pid: Int32
  /// How.
  package var end: End
  /// When that was noticed, by CLOCK_BOOTTIME and by the wall clock.
  package var noticed: Instant
  package var time: Timestamp
  /// Whether it held any address by its last heartbeat.
  package var held: Bool
  /// How long it took from noticing until nothing answered for the addresses any more and the obituaries were out.
  package var took: Duration
  /// How many obituaries were sent.
  package var obituaries: Int
  /// What went wrong; empty when nothing did.
  package var failures: [String]
  /// The number of this restart in the present row of them, 1 for the first.
  package var restarts: Int

  package init(
    pid: Int32,
    end: End,
    noticed: Instant,
    time: Timestamp,
    held: Bool,
    took: Duration,
    obituaries: Int,
    failures: [String],
    restarts: Int
  ) {
    self.pid = pid
    self.end = end
    self.noticed = noticed
    self.time = time
    self.held = held
    self.took = took
    self.obituaries = obituaries
    self.failures = failures
    self.restarts = restarts
  }
}

extension CrashReport: CustomStringConvertible {
  /// The crash report as a line of the log.
  package var description: String {
    let what = held ? "its VIPs were removed" : "it held no VIP"
    let peers = obituaries == 0 ? "no peer was notified" : "\(obituaries) death notices were sent"
    let trouble = failures.isEmpty ? "" : "; errors: " + failures.joined(separator: "; ")
    return "the previous agent (pid \(pid)) \(end) at \(time); within \(took.readable) \(what) and \(peers)"
      + trouble + (restarts > 1 ? "; this is restart \(restarts) in a row" : "")
  }
}

package enum Message: Hashable, Sendable {
  /// Agent to guardian: a part of the plan, which may take several messages.
  case plan(PlanPart)
  /// Agent to guardian: some of the routes and rules that belong to the plan that follows.
  case routing([RoutingEntry])
  /// Agent to guardian.
  case beat(Beat)
  /// Agent to guardian: it leaves in order and holds nothing. The end that follows is no death.
  case resting
  /// Guardian to agent.
  case crashReport(CrashReport)

  /// The most bytes that a message takes.
  package static let maximumSize = 65_536
  /// The most routes and rules in one message; each takes less than 300 bytes.
  private static let routingAtOnce = 128

  /// The messages of a plan: routes and rules first, because the last part of the addresses completes the plan.
  package static func all(of plan: CleanupPlan) -> [Message] {
    let routing = stride(from: 0, to: plan.routing.count, by: routingAtOnce).map { offset in
      Message.routing(Array(plan.routing[offset...].prefix(routingAtOnce)))
    }
    return routing + PlanPart.all(of: plan).map(Message.plan)
  }
}

/// Some of the addresses, with all else that the plan says.
package struct PlanPart: Hashable, Sendable {
  /// The plan, with this part's addresses only.
  package var plan: CleanupPlan
  /// How many addresses came before.
  package var offset: Int
  /// How many there are in all parts together.
  package var total: Int

  /// The most addresses in one part; each takes at most 35 bytes.
  package static let capacity = 512

  /// Cuts a plan into parts: one at least.
  package static func all(of plan: CleanupPlan) -> [PlanPart] {
    let total = plan.addresses.count
    return stride(from: 0, to: max(total, 1), by: capacity).map { offset in
      var part = PlanPart(plan: plan, offset: offset, total: total)
      part.plan.addresses = Array(plan.addresses[offset..<min(offset + capacity, total)])
      part.plan.routing = []
      return part
    }
  }
}

/// Puts a plan together again.
package struct PlanAssembly: Sendable {
  private var collected: [VirtualAddress] = []
  private var routing: [RoutingEntry] = []

  package init() {}

  /// Takes routes and rules that belong to the plan that follows.
  package mutating func add(_ entries: [RoutingEntry]) { routing += entries }

  /// Takes the next part.
  ///
  /// - Returns: The plan, when this was the last part; nil while more are to come, or when this one does not follow
  ///   the one before.
  package mutating func add(_ part: PlanPart) -> CleanupPlan? {
    if part.offset == 0 { collected.removeAll() }
    guard part.offset == collected.count else { return nil }
    collected += part.plan.addresses
    guard collected.count == part.total else { return nil }
    var plan = part.plan
    plan.addresses = collected
    plan.routing = routing
    (collected, routing) = ([], [])
    return plan
  }
}
