// Follows the advice of `baton check` to the letter, and checks the file again.

import ConfigFile
import Testing

@Suite struct SuggestionTests {
  /// The texts that a diagnostic says to write, with its placeholders filled in.
  private func offers(of diagnostic: Diagnostic) -> [String] {
    let pattern = /(?:write|add|did you mean)(?:, for example,)? ((?:`[^`]+`(?:, | or )?)+)/
    guard let list = diagnostic.suggestion?.firstMatch(of: pattern)?.1 else { return [] }
    return list.split(separator: "`").enumerated().filter { $0.offset.isMultiple(of: 2) }
      .map { String($0.element).replacing(", …]", with: "]") }
  }

  /// The mistake stands between `«` and `»`, and is empty where something is missing.
  @Test(arguments: [
    "«nopreempt: true»", "«no_preempt»", "«role: primary»", "«requires-listener: 80»", "«preempt_delay»: 5s",
    "drain: «true»", "drain: «30»", "drain: «5 ms»", "ride-through: «500»", "provider: «aws»", "provider: «[hetzner]»",
    "protocol: vrrp, «»", "protocol: vrrp, virtual-router: 5, vrrp: { password: a, «» }",
    "hooks: { master: «systemctl start app» }", "hooks: { master: «[notify.sh]» }",
    "hooks: { master: «[/bin/a, '&&', /bin/b]» }", "hooks: { master: «/bin/a | /bin/b» }",
    "hooks: { master: «[/bin/a -x]» }", "hooks: { master: { «» } }", "provider: «[/bin/a, '>/dev/null']»",
    "services: { a: { servers: [10.0.0.1], «» } }", "services: { a: { port: 80, «» } }",
    "services: { a: { port: 80, servers: [10.0.0.1], persistence-prefix: 24, «» } }",
    "services: { a: { port: 80, servers: [10.0.0.1], probe: { tcp: '«127.0.0.1»:80' } } }",
    "routes: [{ via: 192.0.2.1, «» }]", "rules: [{ from: 192.0.2.10, «» }]",
  ])
  func `the advice on a group leads to a flawless file`(keys: String) throws {
    let parts = pairFile(with: keys).split(omittingEmptySubsequences: false) { "«»".contains($0) }
    let texts = offers(of: try #require(findings(in: parts.joined()).first))
    #expect(!texts.isEmpty, "\(complaints(about: parts.joined()))")
    for text in texts { #expect(complaints(about: "\(parts[0])\(text)\(parts[2])") == [], "\(text)") }
  }

  @Test(arguments: [
    "«»", "postgres: «'postgresql://shop:sesame@localhost:5433/shop'»", "postgres: «host=db password=sesame»",
    "redis: «'redis://[::1]'»", "mysql: «127.0.0.1»", "mysql: «db.example.org»", "tcp: «'[::1]'»", "tcp: «80»",
    "mysql: «/run/mysqld/mysqld.sock»", "mysql: «unix:mysqld.sock»", "mysql: 127.0.0.1:3306, «password: sesame»",
    "«tcp»: 127.0.0.1:3306", "redis: '«192.0.2.11»:6379', role: primary", "http: 'http://«192.0.2.10»/'",
    "dns: «192.0.2.12», query: a", "listener: «192.0.2.11:53/udp»", "dns: 127.0.0.1, «»", "udp: 127.0.0.1:514, «»",
    "dns: 127.0.0.1, query: a, expect-address: '::1', «»", "grpc: 127.0.0.1:1, verify: false, «»",
    "http: 'https://127.0.0.1/', «skip-verify: true»", "http: 'http://127.0.0.1/', method: «get»",
    "tcp: 127.0.0.1:80, interval: 50ms, timeout: «soon»", "tcp: 127.0.0.1:80, timeout: «5s»",
    "tcp: 127.0.0.1:80, hold-down-max: 1m, «»", "tcp: 127.0.0.1:80, «weight: -5»", "tcp: 127.0.0.1:80, weight: «150»",
    "tcp: '«10.0.0.1»:80', peers: both", "process: «a-very-long-process-name»", "disk: /, writable: false, «»",
    "gateway: 'fe80::1', «»", "gateway: 192.0.2.1, at-least: «2»", "exec: «[/bin/a, '2>&1']»",
  ])
  func `the advice on a probe leads to a flawless file`(keys: String) throws {
    try `the advice on a group leads to a flawless file`(keys: "probes: { db: { \(keys) } }")
  }

  @Test(arguments: [
    ("nopreempt: true", "preempt: false"), ("nopreempt: false", "preempt: true"),
    ("probes: { db: { mysql: 127.0.0.1 } }", "127.0.0.1:3306"),
    ("probes: { db: { postgres: 'postgres://a:b@localhost:5433/c' } }", "127.0.0.1:5433"),
  ])
  func `the advice keeps the meaning`(keys: String, expected: String) {
    #expect(findings(in: pairFile(with: keys)).flatMap(offers) == [expected])
  }

  @Test func `a probe is offered no key of another kind`() {
    let said = complaints(about: pairFile(with: "probes: { db: { mysql: 127.0.0.1:3306, hots: a, zzz: b } }")).joined()
    #expect(said.contains("`galera`") && !said.contains("`host`"))
  }

  /// An example may clash with the rest of a file, as an address does that is taken. But its own key must be able to read it.
  @Test("Every key accepts what it suggests", arguments: ["[[]]", "{}", "true", "500"])
  func everyKey(wrong: String) throws {
    var count = 0
    for place in try ValuePlace.all() {
      let before = place.text(with: "«").prefix { $0 != "«" }.split(separator: "\n", omittingEmptySubsequences: false)
      let position = SourcePosition(line: before.count, column: (before.last?.count ?? 0) + 1)
      let errors = { (yaml: String) in findings(in: place.text(with: yaml)).filter { $0.severity == .error } }
      for error in errors(wrong) where error.position == position {
        // Those two offers are for a neighbouring key.
        for offer in offers(of: error) where !offer.contains("…") && !["weight: -60", "virtual-router"].contains(offer)
        {
          let isEntry = offer.contains(": ") && !offer.hasPrefix("{")
          let left = errors(isEntry ? "{ \(offer) }" : offer).filter { $0.line == position.line }
          let unreadable = left.filter { $0.message.contains("expected ") || $0.message.hasPrefix("unknown key") }
          #expect(unreadable.isEmpty, "\(place.path): \(error)")
          count += 1
        }
      }
    }
    #expect(count > 50)
  }
}
