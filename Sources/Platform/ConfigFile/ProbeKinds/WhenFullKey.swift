// `when-full`, which needs a probe that can tell a full service from one that hangs.

import Base
import Health

enum WhenFullKey {
  private static let name = "when-full"

  /// Reads the key of a probe, and reports it where it cannot work. Returns nil without the key.
  static func read(_ map: MappingReader, of kind: ProbeSpecification.Kind?) -> ProbeSpecification.WhenFull? {
    let reader = Reader<ProbeSpecification.WhenFull>.scalar("`keep` or `fail`") { (text) throws(UnreadableText) in
      guard let value = ProbeSpecification.WhenFull(rawValue: text) else {
        throw UnreadableText(
          "expected `keep` or `fail`, found \(quoted(text))",
          "with `keep`, a service that is full and serves its clients does not fail the probe"
        )
      }
      return value
    }
    guard let value = map.optional(name, reader), let position = map.keyPosition(name), let kind else { return nil }
    if let obstacle = obstacle(kind) {
      map.subject.diagnostics.error(
        at: position,
        "`\(name)` in \(map.subject.name): \(obstacle.cause)",
        obstacle.wayOut
      )
    }
    return value
  }

  private static func obstacle(_ kind: ProbeSpecification.Kind) -> (cause: String, wayOut: String)? {
    if kind.asksRole {
      return ("serving clients does not prove a database's role", "remove it, and reserve a connection for the probe")
    }
    guard !kind.canFindFull else { return nil }
    return (
      "only a probe over TCP to a loopback address, of a database, or with a persistent connection can see that a "
        + "service is full",
      "remove it, or probe a TCP port of `127.0.0.1`"
    )
  }
}
