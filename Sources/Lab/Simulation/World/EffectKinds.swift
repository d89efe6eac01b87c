// The kinds of effect that a trap can wait for.

import Election

extension Command.EffectKind {
  init(_ effect: Effect) {
    self =
      switch effect {
      case .send, .advertise: .send
      case .beginLease: .begin
      case .renewLease: .renew
      case .openGate: .open
      case .closeGate, .drainGate, .stopForwarding, .withdrawRoutes: .close
      case .refreshAddresses, .countConnections, .findClients, .probeAfresh: .refresh
      case .obituary: .obituary
      case .addAddresses, .forward: .add
      case .removeAddresses, .drainAddresses: .remove
      case .claimVotes, .announce, .askForOwners, .pingVIPs, .notifyHook, .runHook, .cancelHook, .announceRoutes:
        .announce
      case .journal, .keepTerm, .keepMaintenance, .keepInterval, .keepVoters, .keepFiles, .left, .limit,
        .allowAddresses, .beat,
        .holdClients, .keepSockets, .refuseClients, .keepRole, .keepHandoverOnly, .keepOwner,
        .retimeGate,
        .countFrames, .askLinks, .answerTransitProbes, .keepSharedFailures:
        .keep
      case .answer: .answer
      }
  }
}
