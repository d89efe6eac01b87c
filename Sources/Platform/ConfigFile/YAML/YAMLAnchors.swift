// Anchors and aliases. A few lines of nested aliases can stand for billions of values, so every alias is charged what it
// would cost written out, and the limits apply to that sum before any reader sees the tree.

import Base

/// The anchors of one document, and how large the document is with its aliases expanded.
struct YAMLAnchors {
  /// Keys, scalars, lists and mappings. A group with a probe has about 30.
  static let maximumValues: Int = 2_000_000

  /// An amount of YAML.
  struct Size {
    var values: Int = 0
    /// Of keys and scalars.
    var bytes: Int = 0
  }

  /// A node, and how many levels of lists and mappings it has.
  struct Subtree {
    let node: YAMLNode
    let height: Int
  }

  private enum Anchor {
    /// Its value is still being read.
    case open
    case closed(Subtree, Size)
  }

  private var anchors: [String: Anchor] = [:]
  /// Of everything so far.
  private(set) var size = Size()
  /// How many anchors were defined so far.
  private(set) var count: Int = 0

  /// Begins an anchor. As YAML has it, a name may be used again, and an alias means the latest.
  mutating func open(_ name: String) {
    anchors[name] = .open
    count += 1
  }

  /// - Parameter start: What `size` was before the anchor's value.
  mutating func close(_ name: String, _ subtree: Subtree, since start: Size) {
    // The name may have been used again inside the value.
    guard case .open? = anchors[name] else { return }
    anchors[name] = .closed(subtree, Size(values: size.values - start.values, bytes: size.bytes - start.bytes))
  }

  /// What an alias stands for.
  mutating func resolve(_ name: String, at position: SourcePosition) throws(YAMLSyntaxError) -> Subtree {
    let alias: String = quoted("*" + name)
    switch anchors[name] {
    case .closed(let subtree, let cost)?:
      try charge(cost, at: position)
      return Subtree(node: subtree.node.through(aliasLine: position.line), height: subtree.height)
    case .open?:
      throw YAMLSyntaxError(
        position: position,
        message: "the alias \(alias) is inside its own anchor, so the value would never end",
        suggestion: "move the shared part to an anchor of its own"
      )
    case nil:
      throw YAMLSyntaxError(
        position: position,
        message: "the alias \(alias) has no anchor before it",
        suggestion: didYouMean("*" + name, among: anchors.keys.sorted().map { "*" + $0 })
          ?? "define \(quoted("&" + name)) further up, or put quotes around a text that begins with `*`"
      )
    }
  }

  /// Counts something as part of the document.
  mutating func charge(_ cost: Size, at position: SourcePosition) throws(YAMLSyntaxError) {
    size.values += cost.values
    size.bytes += cost.bytes
    guard size.values > Self.maximumValues || size.bytes > ConfigurationText.maximumSize else { return }
    let limit: String =
      size.values > Self.maximumValues
      ? "\(Self.maximumValues) keys and values" : "\(ConfigurationText.maximumSize >> 20) MiB of text"
    throw YAMLSyntaxError(
      position: position,
      message: "here the file exceeds \(limit), counting each alias as what it stands for",
      suggestion: "look for aliases that multiply each other, or split the cluster"
    )
  }
}
