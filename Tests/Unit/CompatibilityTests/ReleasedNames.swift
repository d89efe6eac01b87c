import Foundation
import Testing

/// The lists in Names, which have every name that any release has promised. `keep-release` adds to them.
enum ReleasedNames {
  private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/Names"

  /// Fails with each line of a list that is not among those of the code.
  static func expect(_ list: String, among coded: [String], sourceLocation: SourceLocation = #_sourceLocation) throws {
    let present = Set(coded)
    try expect(list, sourceLocation: sourceLocation) { present.contains($0) }
  }

  /// Fails with each line of a list that the code no longer has.
  static func expect(
    _ list: String,
    sourceLocation: SourceLocation = #_sourceLocation,
    isPresent: (String) throws -> Bool
  ) throws {
    let names = try String(contentsOfFile: "\(folder)/\(list).txt", encoding: .utf8).split(separator: "\n")
    try #require(!names.isEmpty, "\(list) is empty")
    let gone = try names.map(String.init).filter { try !isPresent($0) }
    #expect(gone == [], "\(list) are gone", sourceLocation: sourceLocation)
  }
}
