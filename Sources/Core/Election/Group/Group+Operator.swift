// A handover that an operator asks for, on any node, and its answer.

import Base

/// A handover that an operator asked for here and that has not been answered.
package struct OperatorRequest: Hashable, Codable, Sendable {
  /// The number that the answer names.
  package let id: UInt64
  /// The wanted master, by its position.
  package internal(set) var target: Int
  /// When the operator is told that it did not work.
  package let deadline: Instant
}

extension Group {
  /// Begins a handover, or says why not. Without a target the best successor is taken; on a backup, this node.
  mutating func operatorHandover(
    id request: UInt64,
    to target: Int?,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    if router != nil { return giveUp(request, to: target, context, &outbox) }
    if let refusal = refusal(of: target, context) {
      outbox.effects.append(.answer(request: request, .refused(refusal)))
      return
    }
    guard let target = target ?? (isMaster ? equalSuccessor(context) : context.here) else { return }
    let deadline = context.now + Self.requestTime + settings.hookPatience
    self.request = OperatorRequest(id: request, target: target, deadline: deadline)
    peers[target].refusedUntil = nil
    if isMaster {
      _ = offer(to: target, cause: .operator, context, &outbox)
    } else {
      past.isPreemptionHeld = false
      var demand = Handover(.demand, with: target, cause: .operator, context)
      demand.deadline = deadline
      begin(demand, context, &outbox)
    }
    evaluate(context, &outbox)
  }

  /// Why a handover cannot be begun; nil when it can.
  private func refusal(of target: Int?, _ context: Context) -> String? {
    let name = settings.name
    if request != nil { return "a handover of \(name) is already under way; ask again when it has ended" }
    if let handover, handover.phase != .request {
      return "a handover of \(name) is already under way; ask again when it has ended"
    }
    if isMaster {
      guard isHolding else { return "\(name) is changing hands just now; ask again" }
      if target == context.here { return "\(context.names[context.here]) already is master of \(name)" }
      guard let target = target ?? bestSuccessor(context) else {
        return "no other node is ready to take \(name) over; `baton status \(name)` says why"
      }
      return inability(of: target, inPlaceOf: context.here, context)
    }
    guard let master = incumbent(context) else {
      return "no live node is master of \(name), so there is nothing to hand over; `baton why \(name)` says why"
    }
    let target = target ?? context.here
    if target == master { return "\(context.names[master]) already is master of \(name)" }
    if target == context.here, let ineligibility = ineligibility(context) {
      return "\(context.names[context.here]) may not hold \(name): \(ineligibility)"
    }
    return inability(of: target, inPlaceOf: master, context)
  }

  private func inability(of node: Int, inPlaceOf master: Int, _ context: Context) -> String? {
    let name = context.names[node]
    if isLessAble(node, than: master, context) {
      return "\(name) cannot serve all addresses of \(settings.name) that \(context.names[master]) serves; "
        + "`baton status \(settings.name)` on \(name) says why"
    }
    guard node != context.here else { return nil }
    if !context.peers[node].isAlive { return "\(name) is not heard from here" }
    if !context.peers[node].isTwoWay { return "\(name) does not hear this node" }
    guard let record = peers[node].record else { return "\(name) takes no part in \(settings.name)" }
    if !record.isEligible {
      let why = Reason.summary(code: record.reason).map { " (\($0))" } ?? ""
      return "\(name) may not hold \(settings.name)\(why); `baton status \(settings.name)` on \(name) says more"
    }
    return nil
  }

  /// Answers the operator when the wanted master is there, or time is up.
  mutating func resolveRequest(_ context: Context, _ outbox: inout Outbox) {
    guard let request else { return }
    if let router { return resolveRequest(request, router, context, &outbox) }
    if request.target == context.here {
      if isHolding { answer(.done(master: context.names[context.here]), &outbox) }
    } else if context.peers[request.target].isAlive, peers[request.target].record?.state == .master, !isMaster {
      answer(.done(master: context.names[request.target]), &outbox)
    }
    if self.request != nil, !wait(for: .request, until: request.deadline, context) {
      let time = (Self.requestTime + settings.hookPatience).readable
      answer(.refused("\(context.names[request.target]) did not take \(settings.name) over within \(time)"), &outbox)
    }
  }

  /// How long an operator waits for a handover, apart from hooks that it waits for.
  static let requestTime: Duration = .seconds(2)

  mutating func answer(_ answer: HandoverAnswer, _ outbox: inout Outbox) {
    guard let request else { return }
    outbox.effects.append(.answer(request: request.id, answer))
    self.request = nil
  }
}
