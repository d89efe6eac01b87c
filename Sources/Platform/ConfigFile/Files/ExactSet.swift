// Swift compares strings by Unicode equivalence, under which U+037E equals a semicolon. To the kernel and to a shell they
// differ, so paths and command lines are compared by their bytes.

/// A set of paths or command lines that are compared byte by byte.
package struct ExactSet: Sendable {
  private var members: Set<[[UInt8]]> = []

  package init() {}

  /// - Returns: Whether the words were not in the set yet.
  @discardableResult
  package mutating func insert(_ words: [String]) -> Bool { members.insert(Self.bytes(of: words)).inserted }

  package mutating func insert(paths: [String]) { for path in paths { insert([path]) } }

  package func contains(_ words: [String]) -> Bool { members.contains(Self.bytes(of: words)) }

  package func contains(path: String) -> Bool { contains([path]) }

  private static func bytes(of words: [String]) -> [[UInt8]] { words.map { Array($0.utf8) } }
}
