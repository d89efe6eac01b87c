// A page of the manual, for tests that do what it says.

import Testbed
import Testing

/// The text of a guide.
struct Guide {
  let text: String

  /// - Parameter name: Its file in Docs/Guide.
  init(_ name: String) throws {
    let root: String = "/" + #filePath.split(separator: "/").dropLast(5).joined(separator: "/")
    text = try #require(Files.text(of: "\(root)/Docs/Guide/\(name)"))
  }

  /// The first block of code that has some words in it.
  func block(with words: String) throws -> String {
    let blocks: [Substring] = text.split(separator: "```").enumerated().filter { $0.offset % 2 == 1 }.map(\.element)
    let block: Substring = try #require(blocks.first { $0.contains(words) }, "the guide has no \(words)")
    return String(block.drop { $0 != "\n" }.dropFirst())
  }
}
