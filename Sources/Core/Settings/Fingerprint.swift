// A hash of the settings that must match on all nodes; a mismatch is reported. Add each new setting here unless it is
// per node. A test checks that. A group's part is in GroupSettings.swift, beside its properties.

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
    let fields: [Fields] = written.map { $0.fingerprintFields(among: nodes) }
    var bytes = CanonicalBytes()
    bytes.write(cluster, interval, Int(port), Unordered(nodes), Unordered(fields))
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
}

extension RouterSettings {
  /// One text for each of its settings.
  var canonical: [String] {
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
  package func write(to bytes: inout CanonicalBytes) { bytes.write(arguments, user, formerTimeout ?? timeout) }
}
