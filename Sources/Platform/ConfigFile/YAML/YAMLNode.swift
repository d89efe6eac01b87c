// A YAML document as a tree of values with their positions. No types are guessed: a scalar stays text, and its key
// decides what it means. So `on` is a word where a word is expected.

import Base

struct YAMLNode {
  /// One `key: value`.
  struct Entry {
    let key: Located<String>
    let value: YAMLNode
    /// Whether the value has an anchor, or contains one.
    var definesAnchor = false
  }

  enum Content {
    /// Text, plain or quoted.
    case scalar(String)
    /// Nothing at all, as after `key:` at the end of a line.
    case empty
    case sequence([YAMLNode])
    /// Entries in the order of the file; keys are unique.
    case mapping([Entry])
    /// Something that was already reported; readers stay silent about it.
    case unusable
  }

  private let written: Content
  let position: SourcePosition

  init(content: Content, position: SourcePosition) {
    written = content
    self.position = position
  }

  /// An alias shares the nodes of its anchor. They are marked with the alias one level at a time, so that unread nodes
  /// are never copied.
  var content: Content {
    let line: Int = position.aliasLine
    guard line != 0 else { return written }
    switch written {
    case .sequence(let items): return .sequence(items.map { $0.through(aliasLine: line) })
    case .mapping(let entries):
      return .mapping(
        entries.map { entry in
          Entry(
            key: Located(value: entry.key.value, position: entry.key.position.through(aliasLine: line)),
            value: entry.value.through(aliasLine: line)
          )
        }
      )
    case .scalar, .empty, .unusable: return written
    }
  }

  /// The same node, reached through the alias in a line.
  func through(aliasLine: Int) -> YAMLNode {
    YAMLNode(content: written, position: position.through(aliasLine: aliasLine))
  }

  /// Whether there is nothing at all.
  var isEmpty: Bool {
    if case .empty = written { true } else { false }
  }

  /// Describes the node for an error message.
  var found: String {
    switch written {
    case .scalar(let text): text.isEmpty ? "an empty text" : quoted(text)
    case .empty: "nothing"
    case .sequence: "a list"
    case .mapping: "a mapping"
    case .unusable: "something unusable"
    }
  }
}

extension PublicWords {
  /// A key without a value may be the rest of a value that a comma has cut off.
  mutating func add(keysOf entries: [YAMLNode.Entry]) {
    for entry in entries where !entry.value.isEmpty && !entry.key.value.contains(" ") {
      if case .unusable = entry.value.content { continue }
      add([entry.key.value])
    }
  }
}
