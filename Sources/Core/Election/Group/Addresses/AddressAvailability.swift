// Which of a group's VIPs this host can serve. A host that lacks some ranks lower, but may still be master.

import Base
import Settings

struct AddressAvailability: Hashable, Codable, Sendable {
  /// The addresses that cannot be served here, and why. Asked for far more often than it changes.
  private(set) var gaps: [VirtualAddress: Ineligibility] = [:]
  private var addressFaults: [VirtualAddress: AddressFault] = [:]
  /// The interfaces without a carrier.
  private var down: Set<String> = []
  /// When the last of them got it back: a master may have been out of hearing until then.
  private(set) var linkReturnedAt: Instant?

  private func isDown(_ interface: String) -> Bool { !down.isEmpty && down.contains(interface) }

  mutating func setLink(_ interface: String, isUp: Bool, at now: Instant) {
    if isUp { down.remove(interface) } else { down.insert(interface) }
    linkReturnedAt = isUp ? now : nil
  }

  mutating func setLinks(down: Set<String>) { self.down = down }

  /// Takes the host's faults that concern the group's addresses.
  mutating func setFaults(_ all: [VirtualAddress: AddressFault], of settings: GroupSettings, _ pass: inout Pass)
    -> RuleResult
  {
    if all.isEmpty, addressFaults.isEmpty { return .settled }
    let own: [VirtualAddress] = settings.virtualAddresses.filter { all[$0] != nil || addressFaults[$0] != nil }
    var new: [VirtualAddress: AddressFault] = [:]
    for address in own { new[address] = all[address] }
    guard new != addressFaults else { return .settled }
    for address in own where new[address] != addressFaults[address] {
      pass.journal(.addressFault(group: settings.name, address, new[address]))
    }
    addressFaults = new
    return .changed
  }

  /// Finds the gaps anew, after anything has changed.
  mutating func review(_ settings: GroupSettings) {
    if !down.isEmpty { down.formIntersection(settings.watchedInterfaces) }
    gaps = [:]
    guard !down.isEmpty || !addressFaults.isEmpty else { return }
    for address in settings.virtualAddresses {
      if isDown(address.interface), !settings.untracked.contains(address) {
        gaps[address] = .linkDown(interface: address.interface)
      } else if let fault = addressFaults[address], fault.isFatal || settings.delivery.virtualMAC != nil {
        // The kernel makes no macvlan on a port.
        gaps[address] = .addressFault(address, fault)
      }
    }
  }

  /// How many addresses count against this host's rank: the gaps, and those that it serves despite a fault.
  var lacking: Int { addressFaults.isEmpty ? gaps.count : gaps.count + addressFaults.keys.count { gaps[$0] == nil } }

  /// Why addresses are lacking: each reason once, in the order of the configuration.
  func reasons(_ settings: GroupSettings) -> [Ineligibility] {
    guard lacking > 0 else { return [] }
    return settings.virtualAddresses.compactMap { (address: VirtualAddress) -> Ineligibility? in
      gaps[address] ?? addressFaults[address].map { .addressFault(address, $0) }
    }.uniqued()
  }

  func servable(_ settings: GroupSettings) -> [VirtualAddress] {
    gaps.isEmpty ? settings.virtualAddresses : settings.virtualAddresses.filter { gaps[$0] == nil }
  }

  /// Why this host can serve nothing of the group; nil when it can serve some of it.
  func shortage(_ settings: GroupSettings, _ context: Context) -> Ineligibility? {
    // Without carrier on the interface of its advertisements a VRRP group gives up the addresses on other interfaces
    // too.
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

  /// The interface within its `carrier-delay` without which this host could serve nothing of the group.
  func fadingLink(_ settings: GroupSettings, _ context: Context) -> String? {
    guard !context.fadingInterfaces.isEmpty else { return nil }
    var later: AddressAvailability = self
    for interface in context.fadingInterfaces { later.setLink(interface, isUp: false, at: context.now) }
    later.review(settings)
    guard case .linkDown(let interface, _)? = later.shortage(settings, context) else { return nil }
    return interface
  }
}
