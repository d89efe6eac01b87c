// What earlier releases wrote and promised: a folder for each in Releases, made by `keep-release` with the release's own
// programs. The folders never change. When a test of this target fails, it is the code that has to.

import Foundation
import Testing

/// The folder of a release.
struct Release: Sendable, CustomTestStringConvertible {
  let version: String

  private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/Releases"

  static let all = ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted().map(Release.init)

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

  /// Fails with each line of a list that is not among those of the code.
  func expect(_ list: String, among coded: [String], sourceLocation: SourceLocation = #_sourceLocation) throws {
    let present = Set(coded)
    try expect(list, sourceLocation: sourceLocation) { present.contains($0) }
  }

  /// Fails with each line of a list that the code no longer has.
  func expect(
    _ list: String,
    sourceLocation: SourceLocation = #_sourceLocation,
    isPresent: (String) throws -> Bool
  ) throws {
    let gone = try lines("names/\(list).txt").filter { try !isPresent($0) }
    #expect(gone == [], "\(list) of \(version) are gone", sourceLocation: sourceLocation)
  }
}

/// Without a folder, the other tests would pass by having nothing to do.
@Test func `each release of the upgrade test is kept`() throws {
  let list = URL(fileURLWithPath: #filePath + "/../../../../etc/packaging/previous-release").standardized
  let lines = try String(contentsOf: list, encoding: .utf8).split(separator: "\n").filter { !$0.hasPrefix("#") }
  let versions = Set(lines.map { String($0.prefix { $0 != " " }) })
  #expect(versions == Set(Release.all.map(\.version)))
  #expect(versions.isSuperset(of: ["0.1.0", "0.2.0", "0.3.0", "0.4.0"]))
}

/// Does something in a directory that is removed afterwards.
func inScratchDirectory(_ body: (String) throws -> Void) throws {
  let directory = FileManager.default.temporaryDirectory.appendingPathComponent("baton-\(UUID())")
  try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: false)
  defer { try? FileManager.default.removeItem(at: directory) }
  try body(directory.path)
}
