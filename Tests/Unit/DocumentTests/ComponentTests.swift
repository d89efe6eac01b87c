// What `--version` says of the Swift packages is what Package.swift pins.

import Base
import Foundation
import Testing

@Test func `the versions that the programs name are those that Package.swift pins`() throws {
  let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
  let pins = try String(contentsOf: tests.appendingPathComponent("../../../Package.swift"), encoding: .utf8)
    .matches(of: /url: ".*\/([\w-]+)",\s+exact: "([\d.]+)"/)
    .map { Component(String($0.1), String($0.2)) }
  #expect(pins.count > 3)
  expectSame(Array(Set(Component.ofDaemon + Component.ofCommandLine + Component.ofWebServer)), pins)
}
