// Warns of settings that have a reduced effect under VRRP. `rejectBesidesVRRP` refuses settings that have none.

import Base
import Settings
import VRRP

extension Advice {
  func adviseOnVRRP(_ group: DraftGroup) {
    guard let router = group.router, let position = group.electionProtocol?.position else { return }
    let name: String = quoted(group.name.value)
    if draft.safety?.value == .quorum {
      diagnostics.warning(
        at: position,
        "`safety: quorum` does not apply to group \(name): VRRP has no quorum",
        "remove `protocol: vrrp`, or write `safety` in the other groups only"
      )
    }
    let takeover: Duration = router.interval * 2
    if draft.carrierDelay > takeover {
      diagnostics.warning(
        at: position,
        "other routers do not wait for `carrier-delay`: one may take group \(name) after \(takeover.readable), while this host "
          + "still holds it",
        "use a `carrier-delay` of \(DurationText.format(takeover)) or less, or a longer `interval` in `vrrp`"
      )
    }
    for probe in group.probes {
      if let weight = probe.weightPosition, !group.preempt {
        diagnostics.warning(
          at: weight,
          "with VRRP and `preempt: false`, a weight moves the group to no other node",
          "remove `preempt: false`, or the weight"
        )
      }
      if let peers = probe.peersPosition, group.priorities?.count == 1 {
        diagnostics.warning(
          at: peers,
          "`peers` has no effect: only Baton nodes probe each other, and no other node takes part in group \(name)",
          "remove it until a second host runs Baton"
        )
      }
    }
  }
}
