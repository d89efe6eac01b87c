// A valid configuration file. All hosts get the same bytes, but for a `node:` line where a host needs one.

import Base
import ConfigFile
import FoundationEssentials
import Settings
import System

/// The text of a configuration, and what it says.
package struct ClusterFile: Sendable {
  let bytes: [UInt8]
  let tree: ConfigurationTree
  /// As its first node sees it.
  let configuration: NodeConfiguration
  let fingerprint: String
  /// The same without a `node:` line.
  let shared: [UInt8]

  /// Each host's `baton check` judges the interval by its own kernel.
  private static let shortestTick: Duration = .milliseconds(1)

  /// - Parameter name: For messages, and for finding a relative `key-file`.
  package init(_ bytes: [UInt8], name: String = UsualPaths.configuration) throws(RolloutError) {
    let tree = ConfigurationTree(bytes: bytes) ?? .empty
    configuration = try Self.parse(bytes, name: name, node: tree["nodes"]?.entries.first?.key)
    (self.bytes, self.tree, fingerprint) = (bytes, tree, configuration.fingerprint)
    shared = Self.setNode(nil, in: bytes, tree)
  }

  private static func parse(_ bytes: [UInt8], name: String, node: String?) throws(RolloutError) -> NodeConfiguration {
    do throws(ConfigurationErrors) {
      return try NodeConfiguration.parse(bytes: bytes, fileName: name, hostName: "", node: node, tick: shortestTick)
    } catch {
      throw RolloutError(.invalid, "\(name) is invalid", details: error.diagnostics.map(\.description))
    }
  }

  var settings: ClusterSettings { configuration.settings }
  var names: Set<String> { Set(settings.nodes.map(\.name)) }
  /// The VIPs of all groups, spelt as in a status.
  var addresses: [String] { settings.groups.flatMap(\.virtualAddresses).map { "\($0.address)" } }
  var groupsByName: [String: GroupSettings] { Dictionary(settings.groups.map { ($0.name, $0) }) { $1 } }

  /// As it is written.
  var keyFile: String { tree["key-file"]?.word ?? "" }

  func node(_ name: String) -> NodeSettings? { settings.nodes.first { $0.name == name } }

  /// Whether a node that holds a VIP has no cause in this file to give it up.
  package func keeps(_ address: IPAddress, on node: String) -> Bool {
    settings.groups.contains { (group: GroupSettings) -> Bool in
      guard group.virtualAddresses.contains(where: { $0.address == address }) else { return false }
      let ranking: [String] = group.ranking(of: settings.nodes).map(\.node)
      return group.preempt && !group.delivery.isAnycast ? ranking.first == node : ranking.contains(node)
    }
  }

  /// Whether two files differ only in comments, layout and `node:`.
  func hasSameSettings(as other: ClusterFile) -> Bool {
    tree.entries.filter { $0.key != "node" } == other.tree.entries.filter { $0.key != "node" }
  }

  func configuration(of node: String) throws(RolloutError) -> NodeConfiguration {
    try Self.parse(bytes, name: UsualPaths.configuration, node: node)
  }

  /// The nodes that a host of this name could take itself for, the likeliest first.
  func nodes(called hostName: String) -> [String] {
    let all: [String] = settings.nodes.map(\.name)
    let spellings: [String] = [hostName, String(hostName.prefix { $0 != "." })]
    let exact: [String] = spellings.filter(all.contains)
    return exact.isEmpty ? all.filter { spellings.map { $0.lowercased() }.contains($0.lowercased()) } : [exact[0]]
  }

  // MARK: The `node:` line

  /// The file for one host, which keeps its `node:` line, and gets one if its host name does not say which node it is.
  func bytes(for host: HostState) -> [UInt8] {
    let needsLine: Bool = host.disk?.namesNode == true || nodes(called: host.hostName) != [host.node]
    return needsLine && names.contains(host.node) ? Self.setNode(host.node, in: bytes, tree) : shared
  }

  private static func setNode(_ node: String?, in bytes: [UInt8], _ tree: ConfigurationTree) -> [UInt8] {
    guard tree["node"]?.word != node else { return bytes }
    var wanted: ConfigurationTree = tree
    wanted["node"] = node.map { .scalar($0) }
    let hasLine: Bool = tree["node"] != nil
    var lines: [Substring] = DecodedText(bytes).text.split(separator: "\n", omittingEmptySubsequences: false)
    if let place = ConfigurationTree.position(of: hasLine ? "node" : "cluster", in: bytes), place.line <= lines.count {
      let indentation = String(repeating: " ", count: place.column - 1)
      let line: [Substring] = node.map { ["\(indentation)node: \(ConfigurationTree.quote($0))"] } ?? []
      lines.replaceSubrange(place.line - 1..<place.line - (hasLine ? 0 : 1), with: line)
      let edited: [UInt8] = Array(lines.joined(separator: "\n").utf8)
      if Set(ConfigurationTree(bytes: edited)?.entries ?? []) == Set(wanted.entries) { return edited }
    }
    // The key has no line of its own, as in JSON.
    return Array(wanted.text.utf8)
  }

  // MARK: Intermediate files

  private static let notice: String =
    "# An intermediate step of `baton apply`. Run it again to go on to the file that is encoded at the end.\n"
  private static let mark: String = "#| "

  /// A file on the way to this one. It may replace the operator's only copy of this one, and so carries it along for a
  /// second run.
  func intermediate(_ tree: ConfigurationTree) throws(RolloutError) -> ClusterFile {
    var common: ConfigurationTree = tree
    common["node"] = nil
    let encoded: String = stride(from: 0, to: shared.count, by: 75).map { (start: Int) -> String in
      Self.mark + Data(shared[start..<min(start + 75, shared.count)]).base64EncodedString() + "\n"
    }.joined()
    do throws(RolloutError) {
      return try ClusterFile(Array((Self.notice + common.text + encoded).utf8), name: "an intermediate file")
    } catch {
      throw error.with(hint: "make the change in smaller parts, and apply each")
    }
  }

  var isIntermediate: Bool { bytes.starts(with: Self.notice.utf8) }

  /// The file that an intermediate one leads to; any other file as it is.
  package static func goal(of bytes: [UInt8]) -> [UInt8] {
    guard bytes.starts(with: notice.utf8) else { return bytes }
    let lines: [Substring] = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
    let encoded: String = lines.filter { $0.hasPrefix(mark) }.map { $0.dropFirst(mark.count) }.joined()
    return Data(base64Encoded: encoded).flatMap { $0.isEmpty ? nil : Array($0) } ?? bytes
  }
}
