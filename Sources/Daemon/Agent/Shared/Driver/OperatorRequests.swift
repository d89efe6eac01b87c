// Operators' requests that wait for their answer.

import Base
import Control
import Election
import Heartbeats

struct OperatorRequests {
  private struct Handover {
    let group: String
    let from: String?
    let begun: Instant
    let answer: @Sendable (Response) -> Void
  }

  private struct Settling {
    let begun: Instant
    let answer: @Sendable (Response) -> Void
  }

  private var handovers: [UInt64: Handover] = [:]
  private var settlings: [Settling] = []
  private var lastNumber: UInt64 = 0

  /// How long a `maintenance` request waits for handovers before it is answered with the current state.
  static let settleTimeout: Duration = .seconds(3)

  /// Registers a handover request, and returns the number by which the node will answer it.
  mutating func begin(
    group: String,
    _ node: NodeStatus,
    _ answer: @escaping @Sendable (Response) -> Void
  ) -> UInt64 {
    lastNumber += 1
    let master = node.group(group)?.master.map { node.settings.nodes[$0].name }
    handovers[lastNumber] = Handover(group: group, from: master, begun: node.time, answer: answer)
    return lastNumber
  }

  mutating func answer(_ number: UInt64, _ outcome: HandoverAnswer, _ node: NodeStatus) {
    guard let handover = handovers.removeValue(forKey: number) else { return }
    switch outcome {
    case .refused(let why):
      handover.answer(.failure(Failure(.refused, why)))
    case .done(let master):
      handover.answer(
        .handover(
          HandoverReport(
            group: handover.group,
            from: handover.from,
            to: master,
            term: node.group(handover.group)?.term ?? 0,
            tookMicroseconds: (node.time - handover.begun).nanoseconds / 1000
          )
        )
      )
    }
  }

  /// Registers a client that waits for the outcome of maintenance.
  mutating func awaitSettling(at now: Instant, _ answer: @escaping @Sendable (Response) -> Void) {
    settlings.append(Settling(begun: now, answer: answer))
  }

  /// Whether a waiting `maintenance` request can be answered, because no group is moving or it has timed out.
  func canSettle(isMoving: Bool, at clock: () -> Instant) -> Bool {
    settlings.contains { !isMoving || clock() - $0.begun >= Self.settleTimeout }
  }

  /// Answers the waiting `maintenance` requests once no group is moving any more, or they have timed out.
  ///
  /// - Parameter node: Evaluated only if a client waits.
  mutating func settle(_ node: @autoclosure () -> NodeStatus) {
    guard !settlings.isEmpty else { return }
    let node = node()
    let isDone = { (settling: Settling) in !node.isMoving || node.time - settling.begun >= Self.settleTimeout }
    let done = settlings.filter(isDone)
    guard !done.isEmpty else { return }
    settlings.removeAll(where: isDone)
    let maintenance = node.maintenance
    // A draining master does not count as holding its group, since it has withdrawn from an anycast group.
    let held: [GroupStatus] = maintenance.isOn ? node.groups.filter { $0.state == .master && $0.drain == nil } : []
    let obstacles: [String] = held.flatMap { (group: GroupStatus) -> [String] in
      let name: String = group.settings.name
      let own: HookSet = node.host.failedHooks[WireID(name: name)] ?? HookSet()
      return node.settings.nodes.enumerated().compactMap { index, other in
        group.missing[index]?.refusal(toMove: name, to: other.name)
          ?? group.records[index].flatMap { Handicap($0.failedHooks, master: own) }?.refusal(
            toMove: name,
            to: other.name
          )
      }
    }
    let report = MaintenanceOutcome(
      node: node.settings.node.name,
      maintenance: MaintenanceReport(
        on: maintenance.isOn,
        until: maintenance.until.map { Timestamp.now + ($0 - node.time) }
      ),
      stillHeld: held.map(\.settings.name),
      obstacles: obstacles.isEmpty ? nil : obstacles
    )
    for settling in done { settling.answer(.maintenance(report)) }
  }
}
