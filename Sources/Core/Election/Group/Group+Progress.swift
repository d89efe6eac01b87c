// How far a group's VIPs have got in a move, for those who measure outages.

import Base
import Heartbeats

extension Group {
  mutating func note(_ progress: AddressProgress, _ pass: inout Pass) {
    switch progress {
    case .removing(let operation, let since):
      if case .releasing(operation, _, _)? = phase { addresses.removedSince = since }
    case .announcing(let isOn):
      addresses.isAnnouncing = isOn
      if !isOn { pass.tellPeers() }
    }
  }

  /// When the first VIP was removed in this node's latest release; nil if they all went at once.
  package var removedSince: Instant? { addresses.removedSince }

  /// Whether this master has yet to add or announce its VIPs.
  var isArriving: Bool { if case .acquiring? = phase { true } else { isHolding && addresses.isAnnouncing } }

  func reportProgress(in record: inout GroupRecord) {
    record.isArriving = isArriving
    guard let since = removedSince, let handover, handover.phase == .release else { return }
    record.removalMicroseconds = UInt32(clamping: (handover.since - since).nanoseconds / 1_000)
  }

  /// Whether clients wait for the VIPs on a peer that was seen to become master at `since`.
  func isArriving(on node: Int, since: Instant) -> Bool {
    guard !isDraining, let record = peers[node].record else { return false }
    // A VRRP advertisement may have overtaken the peer's report.
    return record.state == .master ? record.isArriving : !peers[node].hasSpoken(since: since)
  }
}
