// What the kernel has counted for a virtual service and its servers.

package struct ServiceCounters: Hashable, Codable, Sendable {
  package let traffic: ServiceTraffic
  package var total: TrafficCounters
  /// In no particular order.
  package var servers: [ServerCounters]

  package init(_ traffic: ServiceTraffic, total: TrafficCounters, servers: [ServerCounters] = []) {
    (self.traffic, self.total, self.servers) = (traffic, total, servers)
  }
}

/// The counters of a real server within one virtual service.
package struct ServerCounters: Hashable, Codable, Sendable {
  package let address: IPAddress
  package let port: UInt16
  /// Connections that are open now: established ones, and others, such as those that are about to end. UDP has only
  /// others.
  package var active: UInt32
  package var inactive: UInt32
  /// How many clients are to come back to it for a while.
  package var persistent: UInt32
  package var total: TrafficCounters

  package init(
    _ address: IPAddress,
    port: UInt16,
    active: UInt32,
    inactive: UInt32,
    persistent: UInt32 = 0,
    total: TrafficCounters = TrafficCounters()
  ) {
    (self.address, self.port, self.total) = (address, port, total)
    (self.active, self.inactive, self.persistent) = (active, inactive, persistent)
  }
}

/// What went through. A counter begins at 0 when its service or server is added. Where servers answer directly, nothing
/// leaves.
package struct TrafficCounters: Hashable, Codable, Sendable {
  package var connections: UInt64 = 0
  /// From clients and to them.
  package var packetsIn: UInt64 = 0
  package var packetsOut: UInt64 = 0
  package var bytesIn: UInt64 = 0
  package var bytesOut: UInt64 = 0
  /// The same for one second, as the kernel has estimated it over the last ones.
  package var connectionRate: UInt64 = 0
  package var packetRateIn: UInt64 = 0
  package var packetRateOut: UInt64 = 0
  package var byteRateIn: UInt64 = 0
  package var byteRateOut: UInt64 = 0

  package init() {}
}
