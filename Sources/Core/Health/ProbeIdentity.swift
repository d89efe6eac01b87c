// A host runs identical probes once, whichever groups have them. An attempt gets nothing from its group, not even a
// script's environment, so it depends on these settings alone. The other settings only judge its result.

/// The settings that decide what a probe's attempts do, and when they start.
package struct ProbeIdentity: Hashable, Sendable {
  private let kind: ProbeSpecification.Kind
  private let interval: Duration
  private let timeout: Duration
  private let fastInterval: Duration?
  /// `rise` and `fall`, if they decide how long `fast-interval` applies.
  private let counts: [Int]
  /// The age from which an attempt replaces the persistent connection, or nil for never.
  package let renewal: Duration?

  /// - Parameter isLocal: Whether the service is this node's. Only then is its connection renewed, since nothing
  ///   excuses a full peer or real server.
  package init(_ probe: ProbeSpecification, isLocal: Bool) {
    kind = probe.kind
    interval = probe.interval
    timeout = probe.timeout
    fastInterval = probe.fastInterval
    counts = probe.fastInterval == nil ? [] : [probe.rise, probe.fall]
    renewal = isLocal ? probe.kind.renewal : nil
  }
}
