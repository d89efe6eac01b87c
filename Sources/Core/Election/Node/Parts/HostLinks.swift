// What the host's network allows this node: whether its own addresses answer, which interfaces have a carrier, and
// which VIPs it cannot have. Some interfaces lose their carrier for a moment, as when a switch port learns or a cable
// is moved; `carrier-delay` lets that pass without a failover.

import Base

/// Whether this node can hear at all.
struct LocalAddressState: Hashable, Codable, Sendable {
  /// Since when; nil while none of its own addresses answers.
  private(set) var since: Instant?
  /// The interfaces that have its own addresses, or had them last: a host may take them from one that has lost its
  /// carrier.
  private(set) var interfaces: Set<String> = []
  /// Whether the node lost its own addresses while other nodes were alive, and when that begins to count.
  private(set) var isCutOff = false
  private(set) var lossCountsAt: Instant?

  init(at now: Instant) { since = now }

  /// - Parameters:
  ///   - isThere: Whether one of them answers. An IPv6 address that is there does not until the host has asked whether
  ///     it is unique.
  ///   - interfaces: Which have one, answering or not.
  ///   - grace: How long the addresses may be away while the host's network is set up anew; nil when no other node is
  ///     alive.
  mutating func set(_ isThere: Bool, through interfaces: Set<String>, at now: Instant, grace: Duration?) {
    if isThere {
      (isCutOff, lossCountsAt) = (false, nil)
    } else if interfaces.isEmpty, since != nil {
      lossCountsAt = grace.map { now + $0 }
    }
    since = isThere ? since ?? now : nil
    if !interfaces.isEmpty { self.interfaces = interfaces }
  }

  /// Marks the node as cut off once its addresses have been away for the whole grace.
  mutating func expireGrace(at now: Instant) -> RuleResult {
    guard let end = lossCountsAt, end <= now else { return .settled }
    (isCutOff, lossCountsAt) = (true, nil)
    return .changed
  }
}

/// The host's links, as the election knows them.
struct HostLinks: Hashable, Codable, Sendable {
  var faults = HostFaults()
  /// The real MAC addresses, by interface.
  var hardwareAddresses: [String: HardwareAddress] = [:]
  /// The address families that an established BGP session carries.
  var routedFamilies: Set<IPAddress.Family> = []
  /// The routed families whose routers have all been silent for two keepalive intervals.
  var silentFamilies: Set<IPAddress.Family> = []
  var bgpSessionCount = BGPSessionCount()
  private(set) var reach: LocalAddressState
  /// Interfaces that have just lost their carrier, and until when that does not count.
  private var fading: [String: Instant] = [:]

  init(at now: Instant) { reach = LocalAddressState(at: now) }

  var fadingInterfaces: Set<String> { Set(fading.keys) }

  /// When a loss begins to count.
  var nextDeadline: Instant? {
    guard let end = fading.values.min() else { return reach.lossCountsAt }
    return min(end, reach.lossCountsAt ?? end)
  }

  func hasCarrier(_ interface: String) -> Bool { fading[interface] == nil && !faults.downLinks.contains(interface) }

  /// Takes a change of a carrier. Whether it counts at once.
  ///
  /// - Parameters:
  ///   - delay: How long a loss does not count.
  ///   - leaseEnds: When the lease ends; now if none runs.
  mutating func setCarrier(of interface: String, isUp: Bool, delay: Duration, leaseEnds: Instant, at now: Instant)
    -> Bool
  {
    let end: Instant = grace(of: interface, until: now + delay, leaseEnds: leaseEnds)
    fading[interface] = isUp || end <= now ? nil : end
    guard fading[interface] == nil else { return false }
    if isUp { faults.downLinks.remove(interface) } else { faults.downLinks.insert(interface) }
    return true
  }

  /// Records whether this node's own addresses answer, as `LocalAddressState.set` does.
  mutating func setReach(
    _ isThere: Bool,
    through interfaces: Set<String>,
    grace: Duration?,
    leaseEnds: Instant,
    at now: Instant
  ) {
    reach.set(isThere, through: interfaces, at: now, grace: grace)
    for (interface, end) in fading { fading[interface] = self.grace(of: interface, until: end, leaseEnds: leaseEnds) }
  }

  mutating func expireAddressGrace(at now: Instant) -> RuleResult { reach.expireGrace(at: now) }

  /// Has the loss of one carrier count whose time has come; nil when there is none.
  mutating func takeLostLink(at now: Instant) -> String? {
    guard !fading.isEmpty, let interface = fading.filter({ $0.value <= now }).keys.min() else { return nil }
    fading[interface] = nil
    faults.downLinks.insert(interface)
    return interface
  }

  /// The peers do not hear a node that has lost its last link to them: they take its groups when its lease has run out.
  private func grace(of interface: String, until end: Instant, leaseEnds: Instant) -> Instant {
    guard reach.since == nil, reach.interfaces.contains(interface) else { return end }
    return min(end, leaseEnds)
  }
}
