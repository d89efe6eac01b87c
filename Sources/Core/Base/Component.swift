// What the programs contain beside Baton's own code, as `--version` names it. NOTICE says under which terms.

/// A library by others that a program is linked with.
package struct Component: Hashable, Sendable, CustomStringConvertible {
  package let name: String
  package let version: String

  package init(_ name: String, _ version: String) { (self.name, self.version) = (name, version) }

  package var description: String { "\(name) \(version)" }

  /// The Swift packages in each program. A test compares them with the versions that Package.swift pins.
  package static let ofDaemon = [
    Component("swift-nio", "2.101.2"), Component("swift-nio-ssl", "2.37.6"), Component("swift-nio-http2", "1.46.0"),
    Component("swift-log", "1.16.2"),
  ]
  package static let ofCommandLine = [Component("swift-argument-parser", "1.8.2")]
  package static let ofWebServer = [
    Component("hummingbird", "2.28.1"), Component("swift-nio", "2.101.2"), Component("swift-nio-ssl", "2.37.6"),
    Component("swift-nio-extras", "1.35.2"), Component("swift-http-types", "1.8.0"),
    Component("swift-log", "1.16.2"), Component("swift-argument-parser", "1.8.2"),
  ]
}

extension Version {
  /// What a program answers to `--version`: its name and version on a line of its own, and then what it contains.
  package static func text(of program: String, with components: [Component]) -> String {
    "\(program) \(current)\nlinked with \(components.map(\.description).joined(separator: ", "))"
  }
}
