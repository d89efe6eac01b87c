// `TCP_CHECK` and the other checks of a server.

import Base

extension ServerCheck {
  /// Nil when the block is none that Baton has anything for.
  init?(_ block: Statement, _ outer: inout BlockReader) {
    guard let kind = Kind(rawValue: block.name) else { return nil }
    self.init(kind: kind, place: block.place)
    outer.read(block, as: .check) { reader, statement in read(statement, &reader) }
    for earlier in block.body.filter({ $0.name == "host" }).dropLast() {
      outer.add(.warning, earlier, "a server has one probe, which asks the last `host`")
    }
  }

  /// The words that only some kinds of check have.
  private static let owners: [String: [Kind]] = [
    "url": [.http, .https], "virtualhost": [.http, .https], "sni_name": [.https],
    "host": [.smtp], "misc_path": [.program], "misc_timeout": [.program], "user": [.program], "name": [.dns],
    "type": [.dns], "payload": [.udp], "require_reply": [.udp],
    "connect_ip": [.tcp, .http, .https, .smtp, .dns, .udp, .ping],
    "connect_port": [.tcp, .http, .https, .smtp, .dns, .udp],
  ]

  private mutating func read(_ statement: Statement, _ reader: inout BlockReader) {
    guard Self.owners[statement.name]?.contains(kind) ?? true else {
      return reader.add(.warning, statement, "it has no meaning in `\(kind.rawValue)`, and is left out")
    }
    let text = statement.value
    switch statement.name {
    // Old files have these in a block of their own.
    case "host": reader.read(statement.body) { reader, inner in read(inner, &reader) }
    case "connect_ip": address = reader.address(text ?? "", statement)
    case "connect_port": port = reader.port(text, statement)
    case "virtualhost": virtualHost = text
    case "sni_name": serverName = text
    case "url": pages.append(Page(statement, &reader))
    case "misc_path": command = statement.arguments.joined(separator: " ")
    case "misc_timeout": rhythm.timeout = reader.seconds(statement)
    case "user": user = text
    case "name": query = text ?? query
    case "type": recordType = text?.uppercased() ?? recordType
    case "payload": payload = bytes(statement, &reader)
    case "require_reply": reply = statement.arguments.isEmpty ? [] : bytes(statement, &reader)
    default: rhythm.read(statement, &reader)
    }
  }

  /// `16 03 01`, with or without blanks; a single digit is a byte, too.
  private func bytes(_ statement: Statement, _ reader: inout BlockReader) -> [UInt8]? {
    var result: [UInt8] = []
    for word in statement.arguments.flatMap({ $0.split(separator: " ") }) {
      var rest = word[...]
      while !rest.isEmpty {
        guard let byte = UInt8(rest.prefix(2), radix: 16) else {
          reader.add(
            .decision,
            statement,
            "Baton compares whole bytes, and \(quoted(String(word))) leaves some open",
            "write the bytes that stay the same into `expect`"
          )
          return nil
        }
        result.append(byte)
        rest = rest.dropFirst(2)
      }
    }
    return result
  }
}

extension ServerCheck.Page {
  fileprivate init(_ block: Statement, _ outer: inout BlockReader) {
    outer.read(block, as: .page) { _, statement in
      switch statement.name {
      case "path": path = statement.value ?? path
      case "status_code": statuses += statement.arguments
      case "virtualhost": virtualHost = statement.value
      default: break
      }
    }
  }
}

extension CheckRhythm {
  /// Takes the statement if it is about this.
  mutating func read(_ statement: Statement, _ reader: inout BlockReader) {
    switch statement.name {
    case "delay_loop": interval = reader.seconds(statement)
    case "connect_timeout": timeout = reader.seconds(statement)
    case "delay_before_retry": retryDelay = reader.seconds(statement)
    case "retry", "nb_get_retry": retries = reader.number(statement, in: 0...Int(Int32.max))
    default: break
    }
  }
}
