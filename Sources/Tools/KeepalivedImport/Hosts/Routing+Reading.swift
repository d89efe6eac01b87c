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
  /// The words that Baton needs no equivalent for.
  private var dropped: [String] = []

  /// What Baton or the kernel decides. A value follows the first ones.
  private static let needless: Set = ["scope", "proto", "protocol"]
  private static let flags: Set = ["no_track", "inet", "lock"]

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
    } else if Self.needless.contains(word) {
      dropped.append(word)
      _ = rest.popFirst()
    } else if word == "inet6" {
      isV6 = true
    } else if !Self.flags.contains(word) {
      foreign = foreign ?? word
    } else if word != "inet" {
      dropped.append(word)
    }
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
    while let word = rule.rest.popFirst() { rule.take(word, names) }
    let hasNetwork = zip(rule.words, rule.words.dropFirst()).contains { ["from", "to"].contains($0) && $1 != "all" }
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
    let reason: String = "Baton and the kernel decide that for a route or a rule"
    reader.add(dropped.map { Finding(.dropped, at: line.place, word: $0, reason) })
    do throws(UnreadableText) {
      return try make((beginning + words).joined(separator: " "))
    } catch {
      reader.add(.decision, line, error.message, error.suggestion ?? advice)
      return nil
    }
  }
}
