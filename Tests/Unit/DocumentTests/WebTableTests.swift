// The paths and options of baton-web, as Docs/Reference/API.md lists them.

import ConfigFile
import Foundation
import Testing

@Suite("Documents: status over HTTP")
struct WebTableTests {
  @Test func `each path is described for people and for programs`() throws {
    let documented = try DocumentTable.named("web-paths").rows("Path").map { plain($0[0]) }
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appendingPathComponent("../../../Sources/Tools/StatusServer/openapi.json")
    let document = try JSONSerialization.jsonObject(with: Data(contentsOf: file)) as? [String: Any]
    let paths = try #require(document?["paths"] as? [String: Any])
    expectSame(documented, Array(paths.keys))
  }

  @Test func `each option is documented, and no other`() throws {
    let file = FileManager.default.temporaryDirectory.appendingPathComponent("baton-web-\(UUID()).yaml")
    try "nobody-knows-this-key: 1\n".write(to: file, atomically: true, encoding: .utf8)
    defer { try? FileManager.default.removeItem(at: file) }
    let error = #expect(throws: ConfigurationErrors.self) { try WebConfiguration.load(path: file.path) }
    let documented = try DocumentTable.named("web-options").rows("Key").map { plain($0[0]) }
    expectSame(documented, codes(in: error?.diagnostics.first?.suggestion ?? ""))
  }
}
