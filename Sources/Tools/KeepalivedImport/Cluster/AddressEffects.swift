// Baton installs a VIP differently than keepalived does. The files do not list the hosts' own addresses, so the
// consequences are inferred from interfaces, routes and node addresses.

import Base

/// Decides whether a VIP is preferred, and reports where it will behave differently.
struct AddressEffects {
  let vip: Instance.Address
  let instance: Instance
  let host: ImportedHost

  var isPreferred: Bool { vip.isPreferred ?? (wasPreferredByDefault && seemsAlone) }

  var findings: [Finding] { [preference, loopback, silentLink].compactMap(\.self) }

  private var device: String { vip.interface ?? host.interface(of: instance) }
  private var advertising: Set<String> { host.file?.advertisingInterfaces ?? [] }
  private var hasPrefix: Bool { vip.subnet.prefixLength < vip.address.width }
  private var isInNodeSubnet: Bool { host.addresses.contains(where: vip.subnet.contains) }
  /// keepalived deprecates only a /128.
  private var wasPreferredByDefault: Bool { vip.address.family == .v6 && hasPrefix }

  /// Whether the files suggest that the host has no other global address there. If it has one, preferring the VIP is
  /// still what keepalived did.
  private var seemsAlone: Bool {
    guard !vip.address.isLinkLocal, device != "lo", !isInNodeSubnet else { return false }
    let bringsDefaultRoute: Bool = instance.routes.contains { (route: VirtualRoute) in
      guard route.family == .v6, route.destination.isEverything else { return false }
      return route.device == device || route.gateway.map(vip.subnet.contains) == true
    }
    let hasOtherSubnet: Bool = host.addresses.contains { $0.family == .v6 && !$0.isLinkLocal }
    return bringsDefaultRoute || hasOtherSubnet || !advertising.contains(device)
  }

  private var preference: Finding? {
    guard vip.isPreferred == nil, wasPreferredByDefault else { return nil }
    if seemsAlone { return finding(.translated, "`preferred: true`, since the hosts seem to have no address there") }
    return finding(
      .warning,
      "the VIP is deprecated, so the master connects from another address; under keepalived it was preferred",
      "add `preferred: true` if it is the host's only global address, or a router daemon advertises its prefix"
    )
  }

  private var loopback: Finding? {
    guard device == "lo", hasPrefix, vip.address.family == .v4 else { return nil }
    return finding(
      .warning,
      "on `lo`, keepalived's master answers for the whole subnet, and Baton's for the VIP alone",
      "list each address that clients use as a /32"
    )
  }

  /// Advertisements reveal a silent link even where keepalived does not track it.
  private var silentLink: Finding? {
    guard !vip.isTracked || !instance.isTracked, host.interface(of: instance) == device else { return nil }
    guard advertising.count > 1 else { return nil }
    return finding(
      .warning,
      "with `track: false`, the VIP stays on a silent link while heartbeats take another path; keepalived failed over",
      "remove `track: false` unless the group speaks VRRP"
    )
  }

  private func finding(_ kind: Finding.Kind, _ text: String, _ advice: String? = nil) -> Finding {
    Finding(kind, at: vip.place, word: "\(vip.address)", text, advice: advice)
  }
}
