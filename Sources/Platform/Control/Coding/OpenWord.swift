/// A word of a report or an event. Unlike a `LenientWord`, it preserves what a newer daemon sends, so it can be shown and passed on.
///
/// The known words are static constants. No conforming type takes string literals, so a misspelt word fails the build.
package protocol OpenWord: Codable, Hashable, Sendable, CustomStringConvertible {
  var rawValue: String { get }

  init(rawValue: String)
}

extension OpenWord {
  package var description: String { rawValue }

  package init(from decoder: any Decoder) throws {
    self.init(rawValue: try decoder.singleValueContainer().decode(String.self))
  }

  package func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    try container.encode(rawValue)
  }
}
