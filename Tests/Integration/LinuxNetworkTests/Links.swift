// Links and addresses in the namespaces of these tests.

import FoundationEssentials
import Glibc
import Testbed

/// An error while setting up a test.
struct StageError: Error, CustomStringConvertible {
  let description: String
}

/// Two namespaces joined by a veth pair: `h0` in `host`, `p0` in `peer`, both up.
struct JoinedNamespaces {
  let host: Namespace
  let peer: Namespace

  init() throws {
    host = try Namespace()
    peer = try Namespace()
    // No link-local addresses, whose duplicate detection would send packets of its own.
    try host.ip([
      "link add h0 type veth peer name p0 netns \(peer.path)", "link set h0 addrgenmode none", "link set h0 up",
    ])
    try peer.ip(["link set p0 addrgenmode none", "link set p0 up"])
    try waitUntil("h0 is up") { try host.command("ip -o link show h0").contains("state UP") }
    try waitUntil("p0 is up") { try peer.command("ip -o link show p0").contains("state UP") }
  }
}

extension Namespace {
  /// Makes a veth pair with both ends in this namespace, up, and without link-local addresses.
  func makePair(_ one: String, _ other: String) throws {
    try ip([
      "link add \(one) type veth peer name \(other)", "link set \(one) addrgenmode none",
      "link set \(other) addrgenmode none", "link set \(one) up", "link set \(other) up",
    ])
    for name in [one, other] {
      try waitUntil("\(name) is up") { try command("ip -o link show \(name)").contains("state UP") }
    }
  }
}

/// What `ip -j addr` says about one address: a second opinion beside Baton's own reader.
struct ShownAddress: Decodable, Equatable {
  let local: String
  let prefixlen: Int
  let noprefixroute: Bool?
  let nodad: Bool?
  let deprecated: Bool?
  let tentative: Bool?
  let lifetime: UInt32

  enum CodingKeys: String, CodingKey {
    case local, prefixlen, noprefixroute, nodad, deprecated, tentative
    case lifetime = "valid_life_time"
  }
}

extension Namespace {
  /// The addresses of an interface as `ip -j addr` shows them, IPv6 link-local ones left out.
  func shownAddresses(of interface: String) throws -> [ShownAddress] {
    struct Interface: Decodable {
      let addresses: [ShownAddress]

      enum CodingKeys: String, CodingKey {
        case addresses = "addr_info"
      }
    }
    let json = try command("ip -j addr show dev \(interface)")
    return try JSONDecoder().decode([Interface].self, from: Data(json.utf8)).flatMap(\.addresses)
      .filter { !$0.local.hasPrefix("fe80:") }
  }
}
