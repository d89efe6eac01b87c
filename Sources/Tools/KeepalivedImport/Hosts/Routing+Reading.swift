// The lines of `virtual_routes` and `virtual_rules`. They are close to what ip(8) takes, and Baton's are closer.

import Base

/// Reads one such line.
struct RoutingLine {
  private let line: Statement
  private var rest: ArraySlice<String>
  /// The line in Baton's words.
  private var words: [String] = []
  private var isV6 = false
  /// The first word that Baton has nothing for.
  private var foreign: String?
  private var findings: [Finding] = []

  private static let removal: String = "remove it if the hosts have worked without it"

  private init(_ line: Statement) {
    self.line = line
    rest = line.words[...]
  }

  /// Takes what routes and rules have in common.
  ///
  /// - Parameter names: What Baton calls the words that a value follows.
  private mutating func take(_ word: String, _ names: [String: String]) {
    if let name = names[word] {
      words += [name] + [rest.popFirst()].compactMap(\.self)
      return
    }
    switch word {
    case "protocol":
      _ = rest.popFirst()
      note(.warning, word, "Baton sets its own protocol number", "see whether a routing daemon filters by it")
    case "proto":
      _ = rest.popFirst()
      note(.warning, word, "keepalived rejects a line with this word, but Baton's file has it", Self.removal)
    case "inet", "inet6":
      isV6 = word == "inet6"
      guard !rest.isEmpty else { return }
      note(
        .warning,
        word,
        "keepalived skips the next word and may reject the line, but Baton's file has it",
        Self.removal
      )
    case "no_track": note(.translated, word, "no `interface` probe for that route or rule")
    default: foreign = foreign ?? word
    }
  }

  private mutating func note(_ kind: Finding.Kind, _ word: String, _ text: String, _ advice: String? = nil) {
    findings.append(Finding(kind, at: line.place, word: word, text, advice: advice))
  }

  /// A line such as `src 192.0.2.10 to 10.1.0.0/16 via 192.0.2.1 dev eth0`; nil when Baton has no such route, which is
  /// reported.
  static func route(_ line: Statement, _ reader: inout BlockReader) -> VirtualRoute? {
    let names = [
      "via": "via", "gw": "via", "dev": "dev", "oif": "dev", "src": "src", "table": "table", "metric": "metric",
      "priority": "metric", "preference": "metric", "mtu": "mtu",
    ]
    var route = RoutingLine(line)
    var destination: String?
    while let word = route.rest.popFirst() {
      switch word {
      case "to" where destination == nil: destination = route.rest.popFirst()
      case "via", "gw":
        if route.rest.first == "inet" || route.rest.first == "inet6" { route.rest.removeFirst() }
        route.take(word, names)
      case "mtu" where route.rest.first == "lock":
        route.rest.removeFirst()
        route.note(.warning, "lock", "the MTU is not locked, so path MTU discovery can lower it")
        route.take(word, names)
      case "scope":
        let scope: String = route.rest.popFirst() ?? ""
        let isUsual: Bool = ["global", "universe", "link"].contains(scope)
        route.note(
          isUsual ? .dropped : .warning,
          word,
          "a route has global scope with a gateway, and link scope without"
        )
      case "onlink": route.words.append(word)
      case "default" where destination == nil: destination = word
      case _ where destination == nil && (try? IPNetwork(String(word.prefix { $0 != "/" }))) != nil: destination = word
      default: route.take(word, names)
      }
    }
    if destination == "default", !route.words.contains(where: { ["via", "src"].contains($0) }) {
      destination = route.isV6 ? "::/0" : "0.0.0.0/0"
    }
    return route.finish([destination].compactMap(\.self), "route", &reader, VirtualRoute.init)
  }

  /// A line such as `from 192.0.2.10 table 100`; nil when Baton has no such rule, which is reported.
  static func rule(_ line: Statement, _ reader: inout BlockReader) -> VirtualRule? {
    let names = [
      "from": "from", "to": "to", "iif": "iif", "dev": "iif", "fwmark": "fwmark", "table": "table", "lookup": "table",
      "priority": "priority", "preference": "priority", "order": "priority",
    ]
    var rule = RoutingLine(line)
    while let word = rule.rest.popFirst() {
      if ["from", "to"].contains(word), rule.rest.first == "all" {
        rule.rest.removeFirst()
      } else {
        rule.take(word, names)
      }
    }
    let hasNetwork: Bool = rule.words.contains("from") || rule.words.contains("to")
    return rule.finish(hasNetwork ? [] : ["from", rule.isV6 ? "::/0" : "0.0.0.0/0"], "rule", &reader, VirtualRule.init)
  }

  private func finish<Value>(
    _ beginning: [String],
    _ noun: String,
    _ reader: inout BlockReader,
    _ make: (String) throws(UnreadableText) -> Value
  ) -> Value? {
    let advice = "add it in a `master` hook, and remove it in `backup` and `fault`"
    if let foreign {
      reader.add(.decision, line, "Baton has no \(noun) with \(quoted(foreign))", advice)
      return nil
    }
    do throws(UnreadableText) {
      let value: Value = try make((beginning + words).joined(separator: " "))
      reader.add(findings)
      return value
    } catch {
      reader.add(.decision, line, error.message, error.suggestion ?? advice)
      return nil
    }
  }
}
