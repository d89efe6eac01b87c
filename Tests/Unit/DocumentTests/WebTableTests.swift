// The options of baton-web, as Docs/Reference/API.md lists them.

import ConfigFile
import Foundation
import Testing

@Suite("Documents: status over HTTP")
struct WebTableTests {
  @Test func `each option is documented, and no other`() throws {
    let file = FileManager.default.temporaryDirectory.appendingPathComponent("baton-web-\(UUID()).yaml")
    try "nobody-knows-this-key: 1\n".write(to: file, atomically: true, encoding: .utf8)
    defer { try? FileManager.default.removeItem(at: file) }
    let error = #expect(throws: ConfigurationErrors.self) { try WebConfiguration.load(path: file.path) }
    let documented = try DocumentTable.named("web-options").rows("Key").map { plain($0[0]) }
    expectSame(documented, codes(in: error?.diagnostics.first?.suggestion ?? ""))
  }
}
