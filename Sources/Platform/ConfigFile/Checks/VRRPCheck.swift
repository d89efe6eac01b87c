// Checks that VRRP intervals suit their versions, and that no VRID is used twice.

import Base
import Settings
import VRRP

/// Checks the groups whose master VRRP elects.
struct VRRPCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  func check() {
    if draft.nodes.count == 1, let only = draft.nodes.first, !draft.groups.isEmpty,
      !draft.groups.allSatisfy(\.speaksVRRP)
    {
      diagnostics.error(
        at: only.name.position,
        "`nodes`: expected 2 to 16 nodes, found 1",
        "one is enough only where all groups have `protocol: vrrp`"
      )
    }
    var owners: [RouterPlace: String] = [:]
    for group in draft.groups {
      guard group.speaksVRRP else {
        checkUnused(group)
        continue
      }
      guard let number = group.virtualRouter, let router = group.router, let first = group.virtualAddresses.first?.value
      else {
        if group.virtualRouter == nil { reportMissingNumber(group) }
        continue
      }
      let interface: String = router.interface ?? first.interface
      let place = RouterPlace(interface: interface, family: first.address.family, number: number.value)
      if let other = owners.updateValue(group.name.value, forKey: place) {
        diagnostics.error(
          at: number.position,
          "virtual router \(number.value) on \(interface) is also that of group \(quoted(other))",
          "give each group a number of its own"
        )
      }
      checkVersion(group, router, first.address.family)
      checkInterval(group, router)
      checkCount(group, first.address.family)
    }
  }

  private struct RouterPlace: Hashable {
    let interface: String
    let family: IPAddress.Family
    let number: UInt8
  }

  private func reportMissingNumber(_ group: DraftGroup) {
    diagnostics.error(
      at: group.electionProtocol?.position ?? group.name.position,
      "`protocol: vrrp` needs the number of the virtual router",
      "add `virtual-router: 51`; keepalived calls it `virtual_router_id`"
    )
  }

  private func checkUnused(_ group: DraftGroup) {
    if let vrrp = group.vrrp {
      diagnostics.error(
        at: vrrp.position,
        "`vrrp` in group \(quoted(group.name.value)) has no effect without `protocol: vrrp`",
        "add that, or remove it"
      )
    } else if let number = group.virtualRouter, group.virtualMAC?.value != .router {
      diagnostics.error(
        at: number.position,
        "`virtual-router` in group \(quoted(group.name.value)) has no effect without `protocol: vrrp` or `virtual-mac: true`",
        "add one of them, or remove it"
      )
    }
  }

  private func checkVersion(_ group: DraftGroup, _ router: RouterSettings, _ family: IPAddress.Family) {
    if router.version == .v2, family == .v6, let version = group.vrrp?.value.version {
      diagnostics.error(at: version.position, "version 2 does not support IPv6", "remove `version: 2`")
    }
    guard let password = group.vrrp?.value.password else { return }
    if router.version == .v3 {
      diagnostics.error(at: password.position, "version 3 has no password", "remove it, or add `version: 2`")
    } else if password.value.utf8.count > Password.length {
      diagnostics.warning(at: password.position, "only the first \(Password.length) bytes of the password count")
    }
  }

  private func checkInterval(_ group: DraftGroup, _ router: RouterSettings) {
    let position = group.vrrp?.value.interval?.position ?? group.name.position
    let (range, step) = RouterSettings.intervals(of: router.version)
    let text = DurationText.format(router.interval)
    if !range.contains(router.interval) || router.interval.nanoseconds % step.nanoseconds != 0 {
      diagnostics.error(
        at: position,
        "version \(router.version.rawValue) cannot encode the interval \(quoted(text))",
        "use \(DurationText.format(range.lowerBound)) to \(DurationText.format(range.upperBound)) in steps of "
          + DurationText.format(step)
      )
    }
    // A host dies at any moment between two advertisements. The others wait for three intervals from the last one.
    let answer: Duration = draft.heartbeat.timing.latestAnswer
    guard router.interval * 2 < answer else { return }
    diagnostics.error(
      at: position,
      "a host that dies could answer for \(answer.readable), and another router takes over after \((router.interval * 2).readable)",
      "use a longer `interval` here, or a shorter \(draft.heartbeat.timeout == nil ? "one" : "`timeout`") in `heartbeat`"
    )
  }

  /// An advertisement has to fit into one packet.
  private func checkCount(_ group: DraftGroup, _ family: IPAddress.Family) {
    let most = family == .v4 ? 255 : 88
    let count =
      group.virtualAddresses.count { $0.value.address.family == family }
      - group.unadvertised.count { $0.value.address.family == family }
    guard count > most else { return }
    diagnostics.error(
      at: group.name.position,
      "an advertisement has room for \(most) addresses, and the group has \(count)",
      "write `advertise: false` for some, or make two groups of it, each with its own `virtual-router`"
    )
  }
}
