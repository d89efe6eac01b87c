// A hash of the settings that must match on all nodes; a mismatch is reported. Add each new setting here unless it is
// per node. A test checks that.

import BGP
import Base
import Health
import VRRP

extension ClusterSettings {
  /// The wire identity of the cluster.
  package var clusterID: UInt64 { fnv1a(cluster.utf8) }

  /// A hash over everything that must be equal on all nodes; two nodes with different fingerprints are told so. In
  /// which order nodes and groups are listed makes no difference.
  package var fingerprint: UInt64 {
    // All nodes have the same names in their files, whatever their hosts call the interfaces.
    let names = Dictionary(node.interfaces.map { ($1, $0) }, uniquingKeysWith: min)
    let written = names.isEmpty ? groups : groups.map { $0.renamingInterfaces { names[$0] ?? $0 } }
    var bytes = CanonicalBytes()
    bytes.write(cluster, interval, Int(port), Unordered(nodes), Unordered(written.map(fields)))
    if let arbiter { bytes.write("arbiter", arbiter.prefix, arbiter.onLoss.rawValue) }
    return fnv1a(bytes.bytes)
  }

  /// The names of the groups that need a majority. Equal fingerprints do not imply equal sets, because the fingerprint
  /// omits a default `safety`.
  package var quorumGroups: Set<String> { Set(groups.filter { $0.safety == .quorum }.map(\.name)) }

  /// A fingerprint as people read and compare it: 16 hexadecimal digits.
  package static func text(ofFingerprint value: UInt64) -> String {
    let digits = String(value, radix: 16)
    return String(repeating: "0", count: 16 - digits.count) + digits
  }

  /// What must be equal of a group. Priorities go by the nodes' names. A heartbeat lists verdicts by position, so the
  /// order of probes counts.
  private func fields(of group: GroupSettings) -> Fields {
    let delivery: Delivery = group.delivery
    let labels: [Fields] = group.labels.map { Fields($0.key, $0.value) }
    return Fields(
      group.name,
      group.virtualAddresses,
      Unordered(zip(nodes, group.priorities).map { Fields($0.name, $1) }),
      group.formerPolicy?.preempt ?? group.preempt,
      group.preemptDelay,
      group.probes,
      group.rule,
      (group.formerPolicy?.whenAllFail ?? group.whenAllFail).rawValue,
      Unordered(group.hooks.map { Fields($0.key.rawValue, $0.value) }),
      OptionalField("safety", group.safety.rawValue, isUsed: group.safety != .available && !group.isSafetyDefault),
      OptionalField("vrrp", group.vrrp?.canonical ?? [], isUsed: group.vrrp != nil),
      OptionalField("on-conflict", delivery.onConflict.rawValue, isUsed: delivery.onConflict != .keep),
      OptionalField("announce", delivery.announcement, isUsed: delivery.announcement != AnnouncementSettings()),
      OptionalField("direct-return", true, isUsed: delivery.isDirectReturn),
      OptionalField("reset-connections", false, isUsed: !group.resetsConnections),
      OptionalField("drain", delivery.drainOrOverlap ?? .zero, isUsed: delivery.drainOrOverlap != nil),
      OptionalField("ride-through", group.rideThrough, isUsed: !group.isRideThroughDefault),
      OptionalField("run-hooks", group.runHooks.rawValue, isUsed: group.runHooks != .atOnce),
      OptionalField("health-port", Int(delivery.healthPort ?? 0), isUsed: delivery.healthPort != nil),
      OptionalField("track", Unordered(Array(group.untracked)), isUsed: !group.untracked.isEmpty),
      // Each has one text.
      OptionalField("routing", group.routing.map(\.description), isUsed: !group.routing.isEmpty),
      OptionalField("services", Unordered(group.services), isUsed: !group.services.isEmpty),
      OptionalField(
        "prefix-route",
        Unordered(Array(group.withoutPrefixRoute)),
        isUsed: !group.withoutPrefixRoute.isEmpty
      ),
      OptionalField("label", Unordered(labels), isUsed: !labels.isEmpty),
      OptionalField("preferred", Unordered(Array(group.preferred)), isUsed: !group.preferred.isEmpty),
      OptionalField("virtual-mac", delivery.virtualMAC?.description ?? "", isUsed: delivery.virtualMAC != nil),
      OptionalField("mode", "anycast", isUsed: delivery.isAnycast),
      OptionalField("bgp", delivery.bgp?.communities.map(\.description) ?? [], isUsed: delivery.bgp != nil),
      OptionalField("provider", delivery.provider, isUsed: delivery.provider != nil),
      OptionalField("handover-only", group.handoverOnly.sorted(), isUsed: !group.handoverOnly.isEmpty)
    )
  }
}

extension RouterSettings {
  /// One text for each of its settings.
  fileprivate var canonical: [String] {
    let password = password.map { "\($0.bytes)" } ?? ""
    // Settings that 0.1.0 lacks count only where they are used, so that its files keep their fingerprints.
    let later: [String?] = [
      interface.map { "interface \($0)" }, multicastGroup.map { "multicast-group \($0)" },
      unadvertised.isEmpty ? nil : "unadvertised \(unadvertised)",
    ]
    let first: [String] = [
      "\(number)", "\(version)", DurationText.format(interval), password, "\(peers)", checksum.rawValue,
    ]
    return first + later.compactMap(\.self)
  }
}

extension NodeSettings: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(name, addresses) }
}

extension AnnouncementSettings: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(count, interval, refresh, interfaces) }
}

extension HookCommand: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(arguments, user, timeout) }
}
