// Whether a group's advertisements can name what the file says, and go where it says.

import Base

/// Checks `advertise` of the addresses and `multicast-group`.
struct AdvertisementCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  func check() {
    for group in draft.groups {
      checkUnadvertised(group)
      checkMulticastGroup(group)
    }
  }

  private func checkUnadvertised(_ group: DraftGroup) {
    guard let address = group.unadvertised.first else { return }
    if !group.speaksVRRP {
      diagnostics.error(
        at: address.position,
        "`advertise` in group \(quoted(group.name.value)) has no effect without `protocol: vrrp`",
        "add that, or remove it"
      )
    } else if address.value == group.virtualAddresses.first?.value {
      diagnostics.error(
        at: address.position,
        "the first address of group \(quoted(group.name.value)) decides the family of its advertisements, and must be in them",
        "put an address without `advertise: false` first"
      )
    }
  }

  private func checkMulticastGroup(_ group: DraftGroup) {
    guard let vrrp = group.vrrp?.value, let multicast = vrrp.multicastGroup,
      let family = group.virtualAddresses.first?.value.address.family
    else { return }
    if !vrrp.peers.isEmpty {
      diagnostics.error(at: multicast.position, "`multicast-group` and `peers` exclude each other", "keep one of them")
    } else if !multicast.value.isMulticast || multicast.value.family != family {
      diagnostics.error(
        at: multicast.position,
        "`multicast-group`: expected a multicast address in the family of the group's first address, found "
          + quoted("\(multicast.value)"),
        "write that of the other routers, such as \(family == .v4 ? "`224.0.0.18`" : "`\"ff02::12\"`")"
      )
    }
  }
}
