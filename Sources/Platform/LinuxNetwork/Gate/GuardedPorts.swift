// The gate's rules for health ports. The kernel accepts connections for a process that hangs or is stopped, so the answers are
// dropped when the lease has ended:
//
//     tcp sport 62500 tcp flags ! rst meta protocol != @lease drop
//
// Resets pass, so that a backup refuses a connection at once. The rules know nothing of groups: the agent listens only as master.

import Base
import CNetlink

/// The TCP ports of this host that answer only under a lease.
package struct GuardedPorts: Hashable, Sendable {
  package var all: [UInt16] = []
  /// The ports that also need a quorum lease.
  package var elected: [UInt16] = []
  /// Whether they can be reached by IPv6.
  package var hasIPv6: Bool = false

  package init() {}

  /// For the chain that outgoing packets pass.
  var rules: [[NetfilterExpression]] {
    all.map { Self.rule($0, without: .lease) } + elected.map { Self.rule($0, without: .quorumLease) }
  }

  private static func rule(_ port: UInt16, without lease: LeaseGateSet) -> [NetfilterExpression] {
    let (flags, reset): (UInt32, UInt8) = (13, 0x04)
    var rule: [NetfilterExpression] = .isTCP
    rule += [.transport(0, count: 2), .compare(NFT_CMP_EQ, port.bigEndianBytes)]
    rule += [.transport(flags, count: 1), .mask([reset]), .compare(NFT_CMP_EQ, [0])]
    rule += [.meta(NFT_META_PROTOCOL), .lookup(lease.rawValue, isMember: false), .counter, .drop]
    return rule
  }
}
