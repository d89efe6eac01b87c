// A cluster upgrades host by host from the last release only. Status, `apply` and `drill` word an older node alike.

import Base

/// A node whose release is older than `Version.oldestSupported`.
package struct UnsupportedRelease: Hashable, Sendable {
  package let node: String
  private let version: Version

  /// Nil if the release is supported, or if the text is no version.
  package init?(node: String, version text: String) {
    let numbers: [UInt8] = text.split(separator: ".").compactMap { UInt8($0) }
    guard numbers.count == 3 else { return nil }
    (self.node, version) = (node, Version(numbers[0], numbers[1], numbers[2]))
    if version.isSupported { return nil }
  }

  /// Reads the two keys that the status of every release has, from a response or from `baton status --json`.
  package init?(status json: [UInt8]) {
    struct Sender: Decodable { let node, version: String }
    struct Answer: Decodable { let status: Sender }
    let wrapped: Sender? = try? JSONLine.decode(Answer.self, from: json).status
    guard let sender = wrapped ?? (try? JSONLine.decode(Sender.self, from: json)) else { return nil }
    self.init(node: sender.node, version: sender.version)
  }

  package var problem: String {
    "\(node) runs Baton \(version), but the oldest supported release is \(Version.oldestSupported)"
  }

  package var remedy: String {
    "upgrade \(node) to \(Version.oldestSupported) first, or stop all daemons for the upgrade"
  }
}

extension StatusReport {
  /// A peer that is no longer heard does not count, since it may have been upgraded meanwhile.
  package var unsupportedPeers: [UnsupportedRelease] {
    nodes.filter { $0.state == .alive || $0.state == .suspect }.compactMap { (peer: NodeReport) in
      peer.version.flatMap { UnsupportedRelease(node: peer.name, version: $0) }
    }
  }
}
