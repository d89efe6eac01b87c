// Which of a group's addresses this host can serve. Most hosts can serve all of them. One that cannot is the worse choice, and
// still better than nobody.

import Base

/// What keeps this host from serving addresses, whichever group has them.
struct Hindrances: Hashable, Codable, Sendable {
  /// The interfaces without a carrier.
  var downLinks: Set<String> = []
  /// What bars this host from addresses.
  var bars: [VirtualAddress: Bar] = [:]
  /// Why this host cannot speak VRRP for groups.
  var routerFaults: [WireID: String] = [:]
}

/// What keeps this host from serving addresses of a group.
struct Coverage: Hashable, Codable, Sendable {
  /// The addresses that cannot be served here, and why. Asked for far more often than it changes.
  private(set) var gaps: [VirtualAddress: Ineligibility] = [:]
  /// What bars this host from addresses.
  private(set) var bars: [VirtualAddress: Bar] = [:]
  /// The interfaces without a carrier.
  private var down: Set<String> = []
  /// When the last of them got it back: a master may have been out of hearing until then.
  private(set) var linkReturnedAt: Instant?

  func isDown(_ interface: String) -> Bool { !down.isEmpty && down.contains(interface) }

  mutating func setLink(_ interface: String, isUp: Bool, at now: Instant) {
    if isUp { down.remove(interface) } else { down.insert(interface) }
    linkReturnedAt = isUp ? now : nil
  }

  mutating func setLinks(down: Set<String>) { self.down = down }

  mutating func setBars(_ new: [VirtualAddress: Bar]) { bars = new }

  /// Finds the gaps anew, after anything has changed.
  mutating func review(_ settings: GroupSettings) {
    if !down.isEmpty { down.formIntersection(settings.watchedInterfaces) }
    gaps = [:]
    guard !down.isEmpty || !bars.isEmpty else { return }
    for address in settings.virtualAddresses {
      if isDown(address.interface), !settings.untracked.contains(address) {
        gaps[address] = .linkDown(interface: address.interface)
      } else if let bar = bars[address] {
        gaps[address] = .addressBarred(address, bar)
      }
    }
  }

  /// Why there are gaps: each reason once, in the order of the configuration.
  func reasons(_ settings: GroupSettings) -> [Ineligibility] {
    guard !gaps.isEmpty else { return [] }
    return settings.virtualAddresses.compactMap { gaps[$0] }.uniqued()
  }
}

extension Group {
  /// The addresses that this host can serve.
  package var servable: [VirtualAddress] {
    coverage.gaps.isEmpty ? settings.virtualAddresses : settings.virtualAddresses.filter { coverage.gaps[$0] == nil }
  }

  /// Changes what this host can serve. Where the group is held, the addresses that it can serve again are added.
  mutating func cover(_ outbox: inout Outbox, _ change: (inout Coverage) -> Void) {
    let former = coverage.gaps
    change(&coverage)
    coverage.review(settings)
    let regained = former.isEmpty ? [] : servable.filter { former[$0] != nil }
    guard !regained.isEmpty else { return }
    switch phase {
    case .acquiring: enter(.acquiring(operation: acquire(&outbox)))
    case .holding: add(regained, &outbox)
    case .releasing, nil: break
    }
  }

  /// Finds what this host can serve of a group that is new, or may have other addresses.
  mutating func survey(_ hindrances: Hindrances, _ outbox: inout Outbox) {
    cover(&outbox) { $0.setLinks(down: hindrances.downLinks) }
    _ = setBars(hindrances.bars, &outbox)
    routerFault = settings.vrrp == nil ? nil : hindrances.routerFaults[id]
  }

  /// Why this host can serve nothing of the group; nil when it can serve some of it.
  func shortage(_ context: Context) -> Ineligibility? {
    if let lost = lostRouterLink { return .linkDown(interface: lost) }
    guard !coverage.gaps.isEmpty else { return nil }
    if let lost = lostWay(context) { return .linkDown(interface: lost) }
    guard coverage.gaps.count == settings.virtualAddresses.count else { return nil }
    return settings.virtualAddresses.first.flatMap { coverage.gaps[$0] }
  }

  /// The interface whose carrier, lost a moment ago, would be missed: without it this host can serve nothing of the group.
  func fadingLink(_ context: Context) -> String? {
    guard !context.fadingInterfaces.isEmpty else { return nil }
    var later = self
    for interface in context.fadingInterfaces { later.coverage.setLink(interface, isUp: false, at: context.now) }
    later.coverage.review(settings)
    guard case .linkDown(let interface)? = later.shortage(context) else { return nil }
    return interface
  }

  /// The interface whose carrier was this node's last way to the others; nil when it has one, or has lost it otherwise. They
  /// do not hear it any more, and take over all of the group.
  private func lostWay(_ context: Context) -> String? {
    guard context.reachSince == nil else { return nil }
    return context.ownInterfaces.filter(coverage.isDown).min()
  }
}
