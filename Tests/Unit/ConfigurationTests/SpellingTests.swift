// Keys that have a standard spelling beside the one of release 0.1.0.

import ConfigFile
import Testing

/// A key, and a file in which `KEY` stands for its entry.
struct Spelling: Sendable, CustomTestStringConvertible {
  let key: String
  let former: String
  let value: String
  let place: String

  var testDescription: String { key }

  func file(with keys: String...) -> String {
    let text: String = """
      cluster: web
      key-file: /etc/baton/key
      probes: { <probes> }
      nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
      groups:
        web: {
          virtual-addresses: [192.0.2.10/24 on eth0],
          priority: { alpha: 200, beta: 100 },
          probes: { port: { tcp: 127.0.0.1:80 }, router: { gateway: 192.0.2.1, <gateway> } },
          services: { http: { port: 80, servers: [10.0.0.11, { address: 10.0.0.12, <server> }], <service> } },
          <group>
          }
      """
    return text.replacing("<\(place)>", with: keys.map { "\($0): \(value)" }.joined(separator: ", "))
      .replacing(/<\w+>/, with: "")
  }
}

private let spellings: [Spelling] = [
  Spelling(key: "require", former: "judge", value: "{ any: [port, router] }", place: "group"),
  Spelling(key: "min-weight", former: "quorum", value: "2", place: "service"),
  Spelling(key: "max-connections", former: "most-connections", value: "100", place: "server"),
  Spelling(key: "concurrency", former: "at-once", value: "8", place: "probes"),
  Spelling(key: "method", former: "by", value: "icmp", place: "gateway"),
  Spelling(key: "interface", former: "through", value: "eth1", place: "gateway"),
]

@Test(arguments: spellings)
func `both spellings mean the same, with one fingerprint and no warning`(spelling: Spelling) throws {
  let new: NodeConfiguration = try parse(spelling.file(with: spelling.key))
  let old: NodeConfiguration = try parse(spelling.file(with: spelling.former))
  #expect(new == old && new.fingerprint == old.fingerprint)
  #expect(old.warnings.isEmpty)
  #expect(new != (try parse(spelling.file())))
}

@Test(arguments: spellings)
func `both spellings in one mapping are an error`(spelling: Spelling) throws {
  let text: String = spelling.file(with: spelling.former, spelling.key)
  #expect(throws: ConfigurationErrors.self) { try parse(text) }
  let found: [String] = complaints(about: text)
  let expected: String = "has both `\(spelling.key)` and its former spelling `\(spelling.former)`; keep one of them"
  #expect(found.count == 1 && found.allSatisfy { $0.hasSuffix(expected) }, "\(found)")
}

@Test(arguments: spellings)
func `a list of known keys has the standard spelling alone`(spelling: Spelling) throws {
  let found: String = try #require(complaints(about: spelling.file(with: spelling.former, "zzzzzzzz")).first)
  #expect(found.contains("`\(spelling.key)`") && !found.contains("`\(spelling.former)`"), "\(found)")
}
