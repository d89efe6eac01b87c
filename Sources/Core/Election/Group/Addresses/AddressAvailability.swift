// Which of a group's VIPs this host can serve. A host that lacks some ranks lower, but may still be master.

import Base
import Settings

struct AddressAvailability: Hashable, Codable, Sendable {
  /// The VIPs that this host cannot serve, and why. This is cached, since it is read far more often than it changes.
  private(set) var gaps: [VirtualAddress: Ineligibility] = [:]
  private var addressFaults: [VirtualAddress: AddressFault] = [:]
  /// The interfaces without a carrier.
  private var down: Set<String> = []
  /// When an interface last regained its carrier; nil after a loss. Until then, a master may have gone unheard.
  private(set) var linkReturnedAt: Instant?

  private func isDown(_ interface: String) -> Bool { !down.isEmpty && down.contains(interface) }

  mutating func setLink(_ interface: String, isUp: Bool, at now: Instant) {
    if isUp { down.remove(interface) } else { down.insert(interface) }
    linkReturnedAt = isUp ? now : nil
  }

  mutating func setLinks(down: Set<String>) { self.down = down }

  /// Stores the host's address faults that concern this group's VIPs, and logs each change.
  mutating func setFaults(_ host: HostFaults, of settings: GroupSettings, _ pass: inout Pass) -> RuleResult {
    let new: [VirtualAddress: AddressFault] = host.of(settings)
    guard new != addressFaults else { return .settled }
    for address in settings.virtualAddresses where new[address] != addressFaults[address] {
      pass.journal(.group(settings.name, .addressFault(address, new[address])))
    }
    addressFaults = new
    return .changed
  }

  /// Recomputes which VIPs this host cannot serve, after a change of links, address faults or settings.
  mutating func review(_ settings: GroupSettings) {
    if !down.isEmpty { down.formIntersection(settings.watchedInterfaces) }
    gaps = [:]
    guard !down.isEmpty || !addressFaults.isEmpty else { return }
    for address in settings.virtualAddresses {
      if isDown(address.interface), !settings.untracked.contains(address) {
        gaps[address] = .linkDown(interface: address.interface)
      } else if let fault = addressFaults[address], fault.isFatal(withVirtualMAC: settings.delivery.virtualMAC != nil) {
        gaps[address] = .addressFault(address, fault)
      }
    }
  }

  /// The number of VIPs that lower this host's rank: those it cannot serve, and those it serves despite a fault.
  var lacking: Int { addressFaults.isEmpty ? gaps.count : gaps.count + addressFaults.keys.count { gaps[$0] == nil } }

  /// Returns why VIPs lower this host's rank: each reason once, in the order of the configuration.
  func reasons(_ settings: GroupSettings) -> [Ineligibility] {
    guard lacking > 0 else { return [] }
    return settings.virtualAddresses.compactMap { (address: VirtualAddress) -> Ineligibility? in
      gaps[address] ?? addressFaults[address].map { .addressFault(address, $0) }
    }.uniqued()
  }

  func servable(_ settings: GroupSettings) -> [VirtualAddress] {
    gaps.isEmpty ? settings.virtualAddresses : settings.virtualAddresses.filter { gaps[$0] == nil }
  }

  /// Returns why this host cannot serve the group at all; nil if it can serve at least some VIPs.
  func shortage(_ settings: GroupSettings, _ context: Context) -> Ineligibility? {
    // A VRRP group whose advertisement interface has no carrier also gives up its VIPs on other interfaces.
    if !down.isEmpty, let interface = settings.vrrpInterface, down.contains(interface),
      !settings.untracked.contains(where: { $0.interface == interface })
    {
      return .linkDown(interface: interface)
    }
    guard !gaps.isEmpty else { return nil }
    // The peers do not hear a node that has lost its last link to them, and take over all of the group.
    if context.reachSince == nil, let lost = context.ownInterfaces.filter(isDown).min() {
      return .linkDown(interface: lost)
    }
    guard gaps.count == settings.virtualAddresses.count else { return nil }
    return settings.virtualAddresses.first.flatMap { gaps[$0] }
  }

  /// Returns the interface whose lost carrier will make this host unable to serve the group once `carrier-delay` ends.
  func fadingLink(_ settings: GroupSettings, _ context: Context) -> String? {
    guard !context.fadingInterfaces.isEmpty else { return nil }
    var later: AddressAvailability = self
    for interface in context.fadingInterfaces { later.setLink(interface, isUp: false, at: context.now) }
    later.review(settings)
    guard case .linkDown(let interface, _)? = later.shortage(settings, context) else { return nil }
    return interface
  }
}
