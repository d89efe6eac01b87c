// During a drain two hosts serve one VIP, each its own connections. Some settings forbid that, and some lack the means.

import Base
import Settings

/// Refuses `drain` where it cannot be honoured.
struct DrainCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  func check() {
    for group in draft.groups {
      guard let drain = group.drain else { continue }
      let brevity: [(cause: String, wayOut: String)] =
        drain.value < .seconds(1) ? [("it is shorter than 1s", "write at least `1s`, or `0s` for no drain")] : []
      for (cause, wayOut) in brevity + obstacles(in: group) {
        diagnostics.error(at: drain.position, "`drain` in group \(quoted(group.name.value)): \(cause)", wayOut)
      }
      for virtual in group.virtualAddresses where virtual.value.address.isLinkLocal {
        diagnostics.warning(
          at: virtual.position,
          "connections to the link-local VIP \(quoted("\(virtual.value.address)")) do not drain, and are reset after a move",
          "have clients use another VIP, or move this one to a group without `drain`"
        )
      }
    }
  }

  private func obstacles(in group: DraftGroup) -> [(cause: String, wayOut: String)] {
    if group.mode.isAnycast {
      let cause: String = "without `bgp`, the route goes only when the VIP does, so there is nothing to wait for"
      return group.mode.bgp == nil ? [(cause, "remove `drain`")] : []
    }
    if let (trait, cause) = group.traits.obstacle(to: .drain) {
      // `GroupTraits` and `HealthPortCheck` report a cloud's obstacle at other places.
      return trait == .provider || trait == .healthPort ? [] : [(cause, "remove `drain`")]
    }
    var found: [(cause: String, wayOut: String)] = []
    let written: Safety? = (group.safety ?? draft.safety)?.value
    if written ?? draft.defaultSafety == .quorum {
      let origin: String = written == nil ? ", the default in this cluster," : ""
      found.append(
        (
          "two hosts serve during a drain, and `safety: quorum`\(origin) promises that only one does",
          "remove `drain`; or write `safety: available` in the group, if the service may run on two hosts at once"
        )
      )
    }
    if !draft.gate {
      let risk: String = group.mode.isRouted ? "answering if its agent died" : "answering ARP for the VIPs"
      found.append(("without the gate, the old master would go on \(risk)", "remove `drain` or `gate: off`"))
    }
    if !group.resetsConnections {
      found.append(
        ("a drain ends by resetting the connections that remain", "remove `drain` or `reset-connections: false`")
      )
    }
    return found
  }
}
