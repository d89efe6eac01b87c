// The gate's rules for health ports. The kernel accepts connections even for a hung or stopped process, so the port's
// outgoing packets are dropped once the lease has expired:
//
//     tcp sport 62500 tcp flags ! rst meta protocol != @lease drop
//
// Resets pass, so that a backup refuses a connection at once. The rules need not know of groups, because the agent
// listens only as master.

import Base
import CNetlink

/// The TCP ports of this host that answer only under a lease.
package struct GuardedPorts: Hashable, Sendable {
  package var all: [UInt16] = []
  /// The ports that also need a quorum lease.
  package var elected: [UInt16] = []
  /// Whether the health ports can be reached over IPv6.
  package var hasIPv6: Bool = false

  package init() {}

  /// The rules for the output chain, which drop the health ports' packets when the lease has expired.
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
