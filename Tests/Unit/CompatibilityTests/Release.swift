// What the releases wrote: a folder for each in Releases, made by `keep-release` with the release's own programs. When
// a test of this target fails, it is the code that has to change.

import Foundation
import Testing

/// The folder of a release.
struct Release: Sendable, CustomTestStringConvertible {
  let version: String

  private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/Releases"

  /// The oldest first.
  static let all = ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? [])
    .sorted { $0.compare($1, options: .numeric) == .orderedAscending }.map(Release.init)

  /// The releases that have what came with a version.
  static func since(_ version: String) -> [Release] { all.filter { $0.isAtLeast(version) } }

  func isAtLeast(_ other: String) -> Bool { version.compare(other, options: .numeric) != .orderedAscending }

  var testDescription: String { version }

  func path(_ name: String) -> String { "\(Self.folder)/\(version)/\(name)" }

  func text(_ name: String) throws -> String { try String(contentsOfFile: path(name), encoding: .utf8) }

  /// The lines of a file, of which there is at least one.
  func lines(_ name: String) throws -> [String] {
    let lines = try text(name).split(separator: "\n").map(String.init)
    try #require(!lines.isEmpty, "\(name) is empty")
    return lines
  }

  /// The names in a directory, of which there is at least one.
  func files(in name: String) throws -> [String] {
    let files = try FileManager.default.contentsOfDirectory(atPath: path(name)).sorted()
    try #require(!files.isEmpty, "\(name) is empty")
    return files
  }
}

/// Without a folder, the other tests would pass by having nothing to do.
@Test func `each pinned release is kept`() throws {
  let list = URL(fileURLWithPath: #filePath + "/../../../../etc/packaging/previous-release").standardized
  let lines = try String(contentsOf: list, encoding: .utf8).split(separator: "\n").filter { !$0.hasPrefix("#") }
  let versions = Set(lines.map { String($0.prefix { $0 != " " }) })
  #expect(versions == Set(Release.all.map(\.version)))
  #expect(versions.isSuperset(of: ["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0"]))
}

/// Does something in a directory that is removed afterwards.
func inScratchDirectory(_ body: (String) throws -> Void) throws {
  let directory = FileManager.default.temporaryDirectory.appendingPathComponent("baton-\(UUID())")
  try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: false)
  defer { try? FileManager.default.removeItem(at: directory) }
  try body(directory.path)
}
