// A group's `protocol:` and `vrrp:` keys.

import Base
import Settings
import VRRP

enum ElectionProtocol: String {
  /// The nodes elect the master by heartbeats.
  case baton
  /// All routers on the link with the same VRID elect the master by advertisements.
  case vrrp
}

/// `vrrp:`
struct DraftVRRP {
  var version: Located<Advertisement.Version>?
  var interval: Located<Duration>?
  var password: Located<String>?
  var peers: [IPAddress] = []
  var checksum: ChecksumRule?
  var interface: Located<String>?
  var multicastGroup: Located<IPAddress>?
}

extension Reader where Value == ElectionProtocol {
  static var electionProtocol: Reader {
    scalar("`baton` or `vrrp`") { (text) throws(UnreadableText) in
      guard let value = ElectionProtocol(rawValue: text) else {
        throw UnreadableText(
          "expected `baton` or `vrrp`, found \(quoted(text))",
          "`baton` elects among the nodes, `vrrp` among all routers that speak it, such as keepalived"
        )
      }
      return value
    }
  }
}

extension Reader where Value == DraftVRRP {
  /// `vrrp: { version: 2, password: secret }`
  static var vrrp: Reader {
    section("the VRRP settings", example: "{ version: 2, password: secret }") { map in
      let version = Reader<Advertisement.Version>.scalar("`2` or `3`") { (text) throws(UnreadableText) in
        guard let version = Advertisement.Version.allCases.first(where: { "\($0.rawValue)" == text }) else {
          throw UnreadableText("expected `2` or `3`, found \(quoted(text))")
        }
        return version
      }
      let checksum = Reader<ChecksumRule>.scalar("a kind of checksum") { (text) throws(UnreadableText) in
        guard let rule = ChecksumRule(rawValue: text) else {
          throw UnreadableText(
            "expected `pseudo-header`, `message` or `multicast-header`, found \(quoted(text))",
            "keepalived and FRR want a `pseudo-header`, most routers of other makers the `message` alone"
          )
        }
        return rule
      }
      let address = Reader<IPAddress>.scalar("an IP address", example: "192.0.2.11") { (text) throws(UnreadableText) in
        try AddressText.address(text, "VRRP")
      }
      let group = Reader<IPAddress>.scalar("a multicast address", example: "224.0.0.18") {
        (text) throws(UnreadableText) in
        do throws(UnreadableText) { return try AddressText.address(text, "VRRP") } catch {
          throw UnreadableText(error.message, "write, for example, `224.0.0.18`")
        }
      }
      return DraftVRRP(
        version: map.located("version", version),
        interval: map.located("interval", .duration(in: .milliseconds(10) ... .seconds(255))),
        password: map.located("password", .text("a password", example: "secret")),
        peers: map.optional(
          "peers",
          .list(of: address, "address", plural: "addresses", count: 1...64, complete: true)
        ) ?? [],
        checksum: map.optional("checksum", checksum),
        interface: map.located(GroupKey.interface, .interface),
        multicastGroup: map.located("multicast-group", group)
      )
    }
  }
}

extension DraftGroup {
  var speaksVRRP: Bool { electionProtocol?.value == .vrrp }

  /// Nil unless the group uses VRRP.
  var router: RouterSettings? {
    guard speaksVRRP, let virtualRouter else { return nil }
    var router = RouterSettings(number: virtualRouter.value)
    router.version = vrrp?.value.version?.value ?? router.version
    router.interval = vrrp?.value.interval?.value ?? router.interval
    router.password = vrrp?.value.password.map { Password($0.value) }
    router.peers = vrrp?.value.peers ?? []
    router.checksum = vrrp?.value.checksum ?? router.checksum
    router.interface = vrrp?.value.interface?.value
    router.multicastGroup = vrrp?.value.multicastGroup?.value
    router.unadvertised = unadvertised.map(\.value.address)
    return router
  }
}
