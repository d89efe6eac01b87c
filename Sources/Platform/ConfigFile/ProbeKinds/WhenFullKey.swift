// `when-full`, which needs a service whose clients this host's kernel can show.

import Base
import Health

enum WhenFullKey {
  private static let name = "when-full"

  /// Reads the key of a probe, and reports it where it cannot work.
  static func read(_ map: MappingReader, of kind: ProbeSpecification.Kind?, peers: PeerRule?, hasVIPs: Bool)
    -> ProbeSpecification.WhenFull
  {
    let reader = Reader<ProbeSpecification.WhenFull>.scalar("`keep` or `fail`") { (text) throws(UnreadableText) in
      guard let value = ProbeSpecification.WhenFull(rawValue: text) else {
        throw UnreadableText(
          "expected `keep` or `fail`, found \(quoted(text))",
          "with `keep`, a service that is full and serves its clients does not fail the probe"
        )
      }
      return value
    }
    guard let value = map.optional(name, reader), let position = map.keyPosition(name), let kind else { return .fail }
    if let obstacle = obstacle(kind, isOverruled: value == .keep && peers == .either, hasVIPs: hasVIPs) {
      map.subject.diagnostics.error(
        at: position,
        "`\(name)` in \(map.subject.name): \(obstacle.cause)",
        obstacle.wayOut
      )
    }
    return value
  }

  private static func obstacle(_ kind: ProbeSpecification.Kind, isOverruled: Bool, hasVIPs: Bool)
    -> (cause: String, wayOut: String)?
  {
    if kind.asksRole {
      return ("serving clients does not prove a database's role", "remove it, and reserve a connection for the probe")
    }
    if kind.fullnessEndpoint == nil {
      return (
        "only a probe over TCP to a loopback address can see that a service is full",
        "remove it, or probe a TCP port of `127.0.0.1`"
      )
    }
    if !hasVIPs {
      return ("the group has no VIP on which clients could be seen", "remove it, and raise `fall` to outlast a peak")
    }
    if isOverruled {
      return ("with `peers: either`, the other nodes' probes fail a full service", "remove it, or write `peers: both`")
    }
    return nil
  }
}
