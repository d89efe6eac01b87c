// `servers:` of a virtual service: `10.0.0.11`, `10.0.0.11:8080`, `10.0.0.11 weight 3`, or a mapping with more.

import Base

/// What a server has from its service unless it says otherwise, and what may be said of it.
struct ServerDefaults {
  /// The port of the service; nil where a mark makes it, or when it could not be read.
  let port: UInt16?
  let forwarding: RealServer.Forwarding
  /// Whether it takes the place of all others.
  var isSorry = false
}

/// One entry of `servers:`.
struct DraftServer {
  var server: RealServer
  var position: SourcePosition
  /// Where its weight stands, if the file names one.
  var weightPosition: SourcePosition?
  /// Its own probe; nil for that of the service.
  var probe: YAMLNode?
}

extension Reader where Value == DraftServer {
  static func server(_ defaults: ServerDefaults) -> Reader {
    let mapping = mapping(defaults)
    let short = Reader<ServerText>.scalar("a server", example: "10.0.0.11", ServerText.init)
    return Reader { node, subject in
      if case .mapping = node.content { return mapping.read(node, subject) }
      guard let text = short.read(node, subject) else { return nil }
      if text.weight != nil, defaults.isSorry {
        subject.diagnostics.error(at: node.position, "\(subject.name): \(noWeight)", "remove it")
      }
      return checked(
        RealServer(
          text.address,
          port: text.port ?? defaults.port ?? 0,
          forwarding: forwarding(to: text.address, defaults),
          weight: text.weight ?? 1
        ),
        at: node.position,
        defaults,
        subject
      ).map { DraftServer(server: $0, position: node.position, weightPosition: text.weight.map { _ in node.position }) }
    }
  }

  private static func mapping(_ defaults: ServerDefaults) -> Reader {
    section("a server", example: "{ address: 10.0.0.11, weight: 3 }") { map in
      let address = Reader<IPAddress>.scalar("an IP address", example: "10.0.0.11", ServerText.address)
      let host = map.required("address", address, example: "address: 10.0.0.11")
      let port = map.optional("port", .port)
      let method = map.optional("forwarding", Reader<RealServer.Forwarding>.word)
      let limits = 1...Int(UInt32.max)
      map.accept("most-connections", for: "max-connections")
      let most = map.located("max-connections", .integer(in: limits))
      let resume = map.located("resume-below", .integer(in: limits))
      if defaults.isSorry { map.reject(["weight", "probe"], because: noWeight, "remove it") }
      let weight = defaults.isSorry ? nil : map.optional("weight", .integer(in: 0...Int(UInt16.max)))
      let probe = defaults.isSorry ? nil : map.optional("probe", Reader<YAMLNode> { node, _ in node })
      checkLimits(map, most, resume)
      guard let host else { return nil }
      return checked(
        RealServer(
          host,
          port: port ?? defaults.port ?? 0,
          forwarding: method ?? forwarding(to: host, defaults),
          weight: weight.map { UInt16($0) } ?? 1,
          mostConnections: most.map { UInt32($0.value) },
          resumeBelow: resume.map { UInt32($0.value) }
        ),
        at: map.position,
        defaults,
        map.subject
      ).map {
        DraftServer(server: $0, position: map.position, weightPosition: map.keyPosition("weight"), probe: probe)
      }
    }
  }

  private static var noWeight: String { "the sorry server gets all connections or none, and is not probed" }

  /// A packet for this host itself cannot be readdressed to a loopback address, and need not.
  private static func forwarding(to address: IPAddress, _ defaults: ServerDefaults) -> RealServer.Forwarding {
    address.isLoopback ? .dr : defaults.forwarding
  }

  private static func checkLimits(_ map: MappingReader, _ most: Located<Int>?, _ resume: Located<Int>?) {
    guard let resume else { return }
    if let most, resume.value > most.value {
      map.subject.diagnostics.error(
        at: resume.position,
        "`resume-below` is \(resume.value), more than `max-connections`, \(most.value)",
        "write \(quoted("\(most.value)")) or less"
      )
    } else if !map.has("max-connections") {
      map.subject.diagnostics.error(
        at: resume.position,
        "`resume-below` has no effect without `max-connections`",
        "add, for example, `max-connections: \(resume.value * 2)`"
      )
    }
  }

  /// The server, if packets can get there.
  private static func checked(
    _ server: RealServer,
    at position: SourcePosition,
    _ defaults: ServerDefaults,
    _ subject: Subject
  ) -> RealServer? {
    if server.forwarding == .nat, server.address.isLoopback {
      subject.diagnostics.error(
        at: position,
        "\(subject.name): `nat` cannot forward external traffic to a loopback address",
        "leave `forwarding` out: this host then answers itself, at the port of the service"
      )
      return nil
    }
    if server.forwarding != .nat, server.port != defaults.port ?? 0 {
      subject.diagnostics.error(
        at: position,
        "\(subject.name): `\(server.forwarding.rawValue)` forwards packets unchanged, "
          + "so the server cannot have a port of its "
          + "own, such as \(server.port)",
        "remove the port, or write `forwarding: nat`"
      )
      return nil
    }
    return server
  }
}

/// A server in short: `ADDRESS`, `ADDRESS:PORT`, and perhaps `weight NUMBER`.
private struct ServerText {
  let address: IPAddress
  let port: UInt16?
  let weight: UInt16?

  init(_ text: String) throws(UnreadableText) {
    let words = text.split(separator: " ").map(String.init)
    guard words.count == 1 || words.count == 3 && words[1] == "weight" else {
      throw UnreadableText(
        "expected a server, found \(quoted(text))",
        "write, for example, `10.0.0.11`, `10.0.0.11:8080` or `10.0.0.11 weight 3`"
      )
    }
    if words.count == 3 {
      guard let number = UInt16(words[2]) else {
        throw UnreadableText("expected a weight from 0 to 65535, found \(quoted(words[2]))")
      }
      weight = number
    } else {
      weight = nil
    }
    if let whole = IPAddress(words[0]) {
      (address, port) = (try Self.address("\(whole)"), nil)
    } else {
      let (host, number) = try AddressText.split(words[0])
      address = try Self.address(host)
      port = try number.map { (text) throws(UnreadableText) in try AddressText.port(text) }
    }
  }

  /// The address of a server that clients' packets can be sent to.
  static func address(_ text: String) throws(UnreadableText) -> IPAddress {
    let address = try AddressText.address(text, "a virtual service")
    guard !address.isUnspecified, !address.isMulticast, !address.isLinkLocal else {
      throw UnreadableText("expected the address of a server, found \(quoted(text))")
    }
    return address
  }
}

extension Reader where Value: RawRepresentable & CaseIterable, Value.RawValue == String {
  /// One of the words that there are.
  static var word: Reader {
    let words = Value.allCases.map(\.rawValue)
    return scalar(alternatives(words)) { (text) throws(UnreadableText) in
      guard let value = Value(rawValue: text) else {
        throw UnreadableText(
          "expected \(alternatives(words)), found \(quoted(text))",
          didYouMean(text, among: words)
        )
      }
      return value
    }
  }
}
