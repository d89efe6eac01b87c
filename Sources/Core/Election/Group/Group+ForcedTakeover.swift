// Handles `baton handover` on a node that has heard no peer since its start, and waits because the VIPs answer pings.

import Base

extension Group {
  enum ForcedTakeover {
    /// The request has been accepted or refused.
    case handled
    /// The usual rules of a handover apply.
    case notApplicable
  }

  /// Takes the group if the request is forced, and otherwise names the unknown host that has it.
  mutating func takeAnsweringVIPs(id request: UInt64, to target: Int?, isForced: Bool, _ pass: inout Pass)
    -> ForcedTakeover
  {
    let hindrance: Ineligibility? = ineligibility(pass.context)
    guard case .native(var native) = election, native.ping?.isBlocked == true, !pass.context.hasHeardPeer,
      (target ?? pass.here) == pass.here, handovers.request == nil, hindrance == nil || hindrance == .awaitsOperator
    else { return .notApplicable }
    guard isForced else {
      guard let holder = election.unknownHolder else { return .notApplicable }
      let refusal: String =
        "the host with MAC address \(holder) answers for the VIP, and this node has heard no peer since its start; "
        + "`baton handover \(settings.name) --force` takes the VIP anyway, at the risk of a split brain"
      pass.emit(.answer(request: request, .refused(refusal)))
      return .handled
    }
    let deadline: Instant = pass.now + Handovers.requestTimeout + settings.hookTimeout
    native.overrulePings(until: deadline)
    election = .native(native)
    if hindrance == .awaitsOperator {
      operatorHandover(id: request, to: pass.here, isForced: true, &pass)
    } else {
      handovers.accept(OperatorRequest(id: request, target: pass.here, deadline: deadline))
    }
    return .handled
  }
}
