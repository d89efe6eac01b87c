// Findings about a node that has started with a file that a master had replaced.

import Base

extension StatusReport {
  var outdatedFindings: [Finding] {
    var list: [Finding] = []
    for member in nodes {
      guard let newer = member.fileReplacedOn else { continue }
      let name: String = member.name
      let removed: String = member.removedAddresses.map { " and does not serve \(abridged($0, to: 4))" } ?? ""
      let text: String =
        "the configuration of \(name) is older than that of \(newer), so \(name) gets no failback\(removed); "
        + "run `baton apply` on \(newer), or `baton reload` on \(name) to keep the older file"
      list.add(.warning, text, labels: [name: "runs an outdated configuration"])
    }
    return list
  }

  /// Whether `outdatedFindings` explains why the peer's file differs.
  func knowsOlderFile(beside peer: NodeReport) -> Bool {
    peer.fileReplacedOn != nil || nodes.contains { $0.fileReplacedOn == peer.name }
  }
}
