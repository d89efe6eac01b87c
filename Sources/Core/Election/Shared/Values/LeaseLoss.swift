import Base

/// The reason why a lease ended unintentionally.
package enum LeaseLoss: Hashable, Codable, Sendable {
  /// The lease had already expired when the agent tried to renew it.
  case expired
  /// Only the quorum lease had run out.
  case quorumExpired
  /// The kernel refused the lease operation. The text gives the cause.
  case refused(String)

  /// Returns `.quorumExpired` for an expiry that was found while changing the quorum lease, and any other loss
  /// unchanged. If the node lease has expired too, its own renewal reports that.
  package func of(_ kind: LeaseKind) -> LeaseLoss { self == .expired && kind == .quorum ? .quorumExpired : self }
}
