// Finds events by kind and fields, which every release keeps. The wording of a message may change.

import Control

/// An event from the journal or from the log.
package protocol ObservedEvent: EventFacts {
  /// The value of a field. As in the log, `group` counts as one.
  subscript(field: String) -> String? { get }
}

extension ObservedEvent {
  /// - Parameter fields: The values that it must have; nil for a field that it must lack.
  package func matches(_ kind: EventKind, _ fields: KeyValuePairs<String, String?> = [:]) -> Bool {
    self.kind == kind && fields.allSatisfy { self[$0.key] == $0.value }
  }

  /// The other events of this kind are about a peer's configuration.
  var isReload: Bool { matches(.configuration, ["node": nil]) }

  /// The repair of the gate has the same kind, but no cause.
  var isLeaseLoss: Bool { lease?.cause != nil }
}

extension Sequence where Element: ObservedEvent {
  package func matching(_ kind: EventKind, _ fields: KeyValuePairs<String, String?> = [:]) -> [Element] {
    filter { $0.matches(kind, fields) }
  }

  package func has(_ kind: EventKind, _ fields: KeyValuePairs<String, String?> = [:]) -> Bool {
    contains { $0.matches(kind, fields) }
  }
}

extension EventRecord: ObservedEvent {
  package subscript(field: String) -> String? { field == "group" ? group : fields[field] }
}

/// A line of the log that ends in fields, with `kind` among them.
package struct LoggedEvent: ObservedEvent, Sendable {
  package let kind: EventKind
  let line: Substring
  package let fields: [String: String]

  package subscript(field: String) -> String? { fields[field] }

  package static func all(in log: String) -> [LoggedEvent] {
    log.split(separator: "\n").compactMap { (line: Substring) -> LoggedEvent? in
      // Nothing marks the end of the message, so the fields are the longest tail that parses.
      for word in line.split(separator: " ") {
        guard let fields = parse(line[word.startIndex...]) else { continue }
        return fields["kind"].map { LoggedEvent(kind: EventKind(rawValue: $0), line: line, fields: fields) }
      }
      return nil
    }
  }

  /// Reads `a=1 b="two words"`; nil for any other text.
  private static func parse(_ text: Substring) -> [String: String]? {
    var rest: Substring = text
    var fields: [String: String] = [:]
    while !rest.isEmpty {
      let key: Substring = rest.prefix { $0 != "=" && $0 != " " }
      rest = rest[key.endIndex...]
      guard rest.popFirst() == "=" else { return nil }
      var value = ""
      var isQuoted = false
      while let character = rest.popFirst(), isQuoted || character != " " {
        if character == "\"" {
          isQuoted.toggle()
        } else if isQuoted, character == "\\", let escaped = rest.popFirst() {
          value.append(escaped == "n" ? "\n" : escaped)
        } else {
          value.append(character)
        }
      }
      guard !isQuoted else { return nil }
      fields[String(key)] = value
    }
    return fields
  }
}
