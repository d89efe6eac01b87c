// Tracks the host's network: whether the node's own addresses are usable, which interfaces have a carrier, and which
// VIPs the host cannot serve. An interface may lose its carrier briefly, as when a switch port is learning or a cable
// is moved. `carrier-delay` lets that pass without a failover.

import Base

/// Tracks whether this host has a usable node address on which to receive heartbeats.
struct LocalAddressState: Hashable, Codable, Sendable {
  /// Since when one of the node's own addresses has been usable; nil while none is.
  private(set) var since: Instant?
  /// The interfaces that have the node's own addresses, or had them last, since a host may remove the addresses from an
  /// interface that has lost its carrier.
  private(set) var interfaces: Set<String> = []
  /// Whether the node lost its own addresses while peers were alive. The loss takes effect at `lossCountsAt`.
  private(set) var isCutOff = false
  private(set) var lossCountsAt: Instant?

  init(at now: Instant) { since = now }

  /// - Parameters:
  ///   - isThere: Whether one of the node's own addresses is usable. An IPv6 address is not usable until duplicate
  ///     address detection has finished.
  ///   - interfaces: The interfaces that have such an address, usable or not.
  ///   - grace: How long the addresses may be missing while the network is reconfigured; nil if no peer is alive.
  mutating func set(_ isThere: Bool, through interfaces: Set<String>, at now: Instant, grace: Duration?) {
    if isThere {
      (isCutOff, lossCountsAt) = (false, nil)
    } else if interfaces.isEmpty, since != nil {
      lossCountsAt = grace.map { now + $0 }
    }
    since = isThere ? since ?? now : nil
    if !interfaces.isEmpty { self.interfaces = interfaces }
  }

  /// Marks the node as cut off once its own addresses have been missing for the whole grace period.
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
  /// The interfaces that have just lost their carrier, each with the time until which the loss is ignored.
  private var fading: [String: Instant] = [:]

  init(at now: Instant) { reach = LocalAddressState(at: now) }

  var fadingInterfaces: Set<String> { Set(fading.keys) }

  /// The earliest time at which a loss of a carrier or of the node's own addresses takes effect.
  var nextDeadline: Instant? {
    guard let end = fading.values.min() else { return reach.lossCountsAt }
    return min(end, reach.lossCountsAt ?? end)
  }

  func hasCarrier(_ interface: String) -> Bool { fading[interface] == nil && !faults.downLinks.contains(interface) }

  /// Records a carrier change. A loss that is still being ignored leaves the links as they were.
  ///
  /// - Parameters:
  ///   - delay: How long a loss of the carrier is ignored.
  ///   - leaseEnds: The end of the lease, or the current time if no lease is running.
  mutating func setCarrier(of interface: String, isUp: Bool, delay: Duration, leaseEnds: Instant, at now: Instant)
    -> RuleResult
  {
    let end: Instant = grace(of: interface, until: now + delay, leaseEnds: leaseEnds)
    fading[interface] = isUp || end <= now ? nil : end
    guard fading[interface] == nil else { return .settled }
    if isUp { faults.downLinks.remove(interface) } else { faults.downLinks.insert(interface) }
    return .changed
  }

  /// Records whether this node's own addresses are usable. See `LocalAddressState.set` for the parameters.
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

  /// Marks one interface whose carrier delay has expired as down, and returns its name; nil if there is none.
  mutating func takeLostLink(at now: Instant) -> String? {
    guard !fading.isEmpty, let interface = fading.filter({ $0.value <= now }).keys.min() else { return nil }
    fading[interface] = nil
    faults.downLinks.insert(interface)
    return interface
  }

  /// Returns until when a carrier loss is ignored. On the last link to the peers that is at most the end of the lease,
  /// because the peers cannot hear this node and then take its groups.
  private func grace(of interface: String, until end: Instant, leaseEnds: Instant) -> Instant {
    guard reach.since == nil, reach.interfaces.contains(interface) else { return end }
    return min(end, leaseEnds)
  }
}
