import Base

/// Why a lease ended that was to go on.
package enum LeaseLoss: Hashable, Codable, Sendable {
  /// It had run out when the kernel was asked to make it longer.
  case expired
  /// Only the quorum lease had run out.
  case quorumExpired
  /// The kernel refused, for this cause.
  case refused(String)

  /// This loss, met while changing a lease of that kind. Should the node lease be over as well, its own renewal says
  /// so.
  package func of(_ kind: LeaseKind) -> LeaseLoss { self == .expired && kind == .quorum ? .quorumExpired : self }
}
