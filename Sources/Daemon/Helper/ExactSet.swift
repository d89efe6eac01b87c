// Swift compares strings by Unicode equivalence, under which U+037E equals a semicolon. To the kernel and to a shell they
// differ, so the helper compares bytes.

/// A set of paths or command lines that are compared byte by byte.
struct ExactSet {
  private var members: Set<[[UInt8]]> = []

  mutating func insert(_ words: [String]) { members.insert(Self.bytes(of: words)) }

  mutating func insert(paths: [String]) { for path in paths { insert([path]) } }

  func contains(_ words: [String]) -> Bool { members.contains(Self.bytes(of: words)) }

  func contains(path: String) -> Bool { contains([path]) }

  private static func bytes(of words: [String]) -> [[UInt8]] { words.map { Array($0.utf8) } }
}
