// The samples in the folder `Samples`: small files as people have them, and what an import makes of them.

import Base
import Foundation
import KeepalivedImport
import Testing

struct Sample: CustomTestStringConvertible, Sendable {
  let name: String

  static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Samples")

  static let all: [Sample] =
    ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []).sorted().map(Sample.init)

  var testDescription: String { name }
  private var folder: URL { Self.folder.appendingPathComponent(name) }

  /// The files that a user would name, in the order of their names.
  var files: [SourceFile] { paths { $0.hasSuffix(".conf") }.map(file) }

  /// The text of all files, with the included ones.
  var text: String { paths { $0.hasSuffix(".conf") || $0.hasSuffix(".part") }.map { file($0).text }.joined() }

  /// What `--node` says.
  private var nodes: [GivenNode] {
    text(of: "nodes").split(separator: "\n").compactMap { line in
      let parts = line.split(separator: "=").map(String.init)
      return IPAddress(parts[1]).map { GivenNode(name: parts[0], address: $0) }
    }
  }

  func read() -> Import {
    Import(files, options: ImportOptions(nodes: nodes)) { pattern, directory in
      let start = (directory.isEmpty ? "" : directory + "/") + pattern.prefix { $0 != "*" }
      return paths { $0.hasPrefix(start) && $0.hasSuffix(".part") }.map(file)
    }
  }

  func text(of path: String) -> String {
    (try? String(contentsOf: folder.appendingPathComponent(path), encoding: .utf8)) ?? ""
  }

  func keep(_ text: String, as path: String) throws {
    try Data(text.utf8).write(to: folder.appendingPathComponent(path))
  }

  private func file(_ path: String) -> SourceFile { SourceFile(path: path, text: text(of: path)) }

  private func paths(_ isWanted: (String) -> Bool) -> [String] {
    ((try? FileManager.default.subpathsOfDirectory(atPath: folder.path)) ?? []).filter(isWanted).sorted()
  }
}
