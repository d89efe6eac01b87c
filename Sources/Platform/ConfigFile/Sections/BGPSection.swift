// `bgp:` at the top of the file and in a node: the routers that hosts connect to.

import BGP
import Base

/// `bgp:` as written. A node's section overrides the top-level one, key by key.
struct DraftBGP {
  var position: SourcePosition
  var autonomousSystem: UInt32?
  var routerID: Located<IPAddress>?
  var outbid: Located<BGPOutbid>?
  /// The default for peers that set none.
  var holdTime: Duration?
  var passwordFile: String?
  /// Nil when the key is absent; without those that could not be read.
  var peers: [DraftPeer]?
  /// Whether `as` is there, readable or not.
  var namesAS: Bool = true
}

/// One entry of `peers:`.
struct DraftPeer {
  var peer: BGPPeer
  /// Where its address stands.
  var position: SourcePosition
  var holdTime: Duration?
  /// `source` and `next-hop`.
  var ownAddresses: [Located<IPAddress>]
}

extension Reader where Value == DraftBGP {
  /// Survives a section that cannot be read, so that its keys are not called missing elsewhere.
  ///
  /// - Parameter isShared: Whether it holds for all nodes.
  static func bgp(isShared: Bool) -> Reader {
    let peer: String = "{ address: 192.0.2.1, as: 65000 }"
    let settings: Reader = section("the BGP settings", example: "{ as: 65001, peers: [\(peer)] }") { map in
      var draft = DraftBGP(position: map.position)
      draft.autonomousSystem = map.optional("as", .autonomousSystem)
      draft.namesAS = map.has("as")
      let peers: Reader<[DraftPeer]> = .list(of: .peer(isShared: isShared), "peer", plural: "peers", count: 1...32)
      draft.peers = map.optional("peers", peers) ?? (map.has("peers") ? [] : nil)
      draft.holdTime = map.optional("hold-time", .holdTime)
      draft.passwordFile = map.optional("password-file", .passwordFile)
      if isShared {
        draft.outbid = map.located("outbid", Reader<BGPOutbid>.word)
        map.reject(["router-id"], because: "each node needs its own", "move it to `bgp` in the node, or remove it")
      } else {
        map.reject(
          ["outbid"],
          because: "it works only if all nodes use it",
          "move it to `bgp` at the top of the file"
        )
        draft.routerID = map.located("router-id", .routerID)
      }
      return draft
    }
    return Reader { node, subject in settings.read(node, subject) ?? DraftBGP(position: node.position, peers: []) }
  }
}

extension Reader where Value == DraftPeer {
  fileprivate static func peer(isShared: Bool) -> Reader {
    section("a peer's settings", example: "{ address: 192.0.2.1, as: 65000 }") { map in
      let address: Located<IPAddress>? = map.required(
        "address",
        Reader<IPAddress>.host.located,
        example: "address: 192.0.2.1"
      )
      let number: UInt32? = map.required("as", .autonomousSystem, example: "as: 65000")
      let port: UInt16? = map.optional("port", .port)
      let holdTime: Duration? = map.optional("hold-time", .holdTime)
      let passwordFile: String? = map.optional("password-file", .passwordFile)
      let isMultihop: Bool? = map.optional("multihop", .bool)
      let interface: String? = map.optional("interface", .interface)
      let own = OwnAddresses(map, isShared: isShared)
      guard let address, let number else { return nil }
      own.check(towards: address.value, map.subject)
      if address.value.isLinkLocal, !map.has("interface") {
        map.subject.diagnostics.error(
          at: address.position,
          "\(quoted("\(address.value)")) is a link-local address, which needs an interface",
          "add, for example, `interface: eth0`"
        )
      }
      var peer = BGPPeer(address: address.value, autonomousSystem: number)
      (peer.port, peer.isMultihop) = (port ?? peer.port, isMultihop ?? false)
      (peer.passwordFile, peer.interface) = (passwordFile, interface)
      (peer.source, peer.nextHops) = (own.source?.value, own.nextHops.map(\.value))
      let addresses: [Located<IPAddress>] = own.nextHops + (own.source.map { [$0] } ?? [])
      return DraftPeer(peer: peer, position: address.position, holdTime: holdTime, ownAddresses: addresses)
    }
  }
}

/// The keys of a peer that name addresses of the host, and so cannot hold for all nodes.
private struct OwnAddresses {
  var source: Located<IPAddress>?
  var nextHops: [Located<IPAddress>] = []

  init(_ map: MappingReader, isShared: Bool) {
    guard !isShared else {
      map.reject(["source", "next-hop"], because: "each node needs its own", "list the peer in `bgp` of each node")
      return
    }
    source = map.located("source", .host)
    let addresses: Reader<[Located<IPAddress>]> = .oneOrMore(
      of: Reader<IPAddress>.host.located,
      "address",
      plural: "addresses",
      count: 1...2
    )
    nextHops = map.optional("next-hop", addresses) ?? []
  }

  func check(towards peer: IPAddress, _ subject: Subject) {
    if let source, source.value.family != peer.family {
      subject.diagnostics.error(
        at: source.position,
        "\(subject.name): a session cannot lead from \(quoted("\(source.value)")) to \(quoted("\(peer)"))",
        "both must be IPv4 or both IPv6"
      )
    }
    if nextHops.count == 2, nextHops[0].value.family == nextHops[1].value.family {
      subject.diagnostics.error(
        at: nextHops[1].position,
        "\(subject.name) has two next hops of one family",
        "write one IPv4 address, one IPv6 address, or one of each"
      )
    }
  }
}

extension Reader where Value == IPAddress {
  fileprivate static var host: Reader {
    scalar("an IP address", example: "192.0.2.1") { (text) throws(UnreadableText) in
      let address: IPAddress = try AddressText.address(text, "a BGP session")
      try AddressText.checkUnicast(address)
      return address
    }
  }

  fileprivate static var routerID: Reader {
    scalar("an IPv4 address", example: "192.0.2.11") { (text) throws(UnreadableText) in
      guard let address = IPAddress(text), address.family == .v4, !address.isUnspecified else {
        throw UnreadableText(
          "expected an IPv4 address other than 0.0.0.0, found \(quoted(text))",
          "it only identifies the node, also in sessions over IPv6: write, for example, `192.0.2.11`"
        )
      }
      return address
    }
  }
}

extension Reader where Value == UInt32 {
  fileprivate static var autonomousSystem: Reader {
    scalar("an AS number", example: "65001") { (text) throws(UnreadableText) in
      guard let number = UInt32(text), String(number) == text else {
        throw UnreadableText(
          "expected an AS number from 1 to 4294967294, found \(quoted(text))",
          plainNumber(text).map { "write `\($0)`" }
        )
      }
      guard BGPSettings.isUsable(autonomousSystem: number) else {
        throw UnreadableText("AS \(number) is reserved", "private networks use 64512 to 65534")
      }
      return number
    }
  }

  /// What `AS65001` or `1.10` (RFC 5396) stands for.
  private static func plainNumber(_ text: String) -> UInt32? {
    let digits: Substring = text.dropFirst(text.lowercased().hasPrefix("as") ? 2 : 0).drop { $0 == " " }
    let halves: [Substring] = digits.split(separator: ".")
    guard halves.count == 2, let high = UInt16(halves[0]), let low = UInt16(halves[1]) else { return UInt32(digits) }
    return UInt32(high) << 16 | UInt32(low)
  }
}

extension Reader where Value == Duration {
  fileprivate static var holdTime: Reader {
    Reader { node, subject in
      guard let time: Duration = duration(in: BGPPeer.holdTimes).read(node, subject) else { return nil }
      guard time.components.attoseconds != 0 else { return time }
      subject.diagnostics.error(
        at: node.position,
        "\(subject.name): BGP counts whole seconds",
        "write `\(time.components.seconds)s`"
      )
      return nil
    }
  }
}

extension Reader where Value == String {
  fileprivate static var passwordFile: Reader {
    text("the path of a file with the password", example: "/etc/baton/bgp-password")
  }
}
