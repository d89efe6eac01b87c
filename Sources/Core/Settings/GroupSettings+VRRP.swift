// Where a group speaks VRRP, and which addresses it names there.

import Base
import VRRP

extension GroupSettings {
  /// The interface of its advertisements; nil without VRRP.
  package var vrrpInterface: String? { vrrp.flatMap { $0.interface ?? virtualAddresses.first?.interface } }

  /// The interfaces whose carriers matter to it; some may be named twice.
  package var watchedInterfaces: [String] { virtualAddresses.map(\.interface) + (vrrp?.interface.map { [$0] } ?? []) }

  /// The VIPs for which a silent link lowers the rank. VRRP's advertisements check their own interface.
  package var checkedAddresses: [VirtualAddress] {
    guard supports(.announce), priorities.count(where: { $0 != nil }) > 1 else { return [] }
    return virtualAddresses.filter { !untracked.contains($0) && $0.interface != vrrpInterface }
  }

  /// The addresses in its advertisements: those of the first one's family, unless they are left out.
  package var advertisedAddresses: [IPAddress] {
    guard let vrrp, let family = virtualAddresses.first?.address.family else { return [] }
    return virtualAddresses.map(\.address).filter { $0.family == family && !vrrp.unadvertised.contains($0) }
  }
}
