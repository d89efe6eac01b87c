import Base
import Settings

/// Reports virtual MAC addresses that collide, or conflict with other settings.
struct VirtualMACCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  func check() {
    var owners: [VirtualInterface: String] = [:]
    for group in draft.groups {
      guard let place = group.virtualMAC, place.value != .off else { continue }
      if place.value == .router, group.isWithoutVirtualRouter {
        diagnostics.error(
          at: place.position,
          "the virtual MAC address of group \(quoted(group.name.value)) needs a number",
          "add `virtual-router`, 1 to 255, which no other virtual router in this network has, or write a MAC address"
        )
      }
      checkCompany(of: group, at: place.position)
      guard let virtualMAC = group.settledVirtualMAC else { continue }
      for virtual in group.virtualAddresses {
        let interface = virtualMAC.interface(of: virtual.value)
        guard let owner = owners.updateValue(group.name.value, forKey: interface), owner != group.name.value else {
          continue
        }
        diagnostics.error(
          at: place.position,
          "groups \(quoted(owner)) and \(quoted(group.name.value)) would both have \(interface), and may be on different hosts",
          "give each group a number or an address of its own, or make them one group"
        )
        break
      }
    }
  }

  /// Reports settings that exclude a virtual MAC address.
  private func checkCompany(of group: DraftGroup, at position: SourcePosition) {
    if !draft.gate {
      diagnostics.error(
        at: position,
        "a virtual MAC address needs the gate, which keeps the other interfaces from answering with theirs",
        "remove `gate: off`, or `virtual-mac`"
      )
    }
    if case (.directReturn, let cause)? = group.traits.obstacle(to: .virtualMAC) {
      diagnostics.error(at: position, cause, "keep one of them")
    }
    if group.announcement?.value.interfaces.isEmpty == false {
      diagnostics.error(
        at: position,
        "addresses with a virtual MAC address are announced with it, and so on no other interface",
        "remove `interfaces` from `announce`"
      )
    }
    if let virtual = group.virtualAddresses.first(where: { $0.value.interface == "lo" }) {
      diagnostics.error(
        at: virtual.position,
        "\"lo\" has no neighbours, and so no virtual MAC address",
        "name the interface that leads to the clients, or remove `virtual-mac`"
      )
    }
  }
}
