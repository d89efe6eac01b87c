// How keepalived really advertises an instance: after its defaults, and without the words that it ignores.

import Base

/// The advertisements of one instance on one host.
struct Advertising {
  let instance: Instance
  /// What `global_defs` says.
  let defaults: PacketWords

  private var words: PacketWords { instance.packets }

  /// The addresses that they name.
  var addresses: [IPAddress] { instance.addresses.filter(\.isAdvertised).map(\.address) }
  var family: IPAddress.Family { addresses.first?.family ?? .v4 }
  var isUnicast: Bool { !instance.peers.isEmpty }
  var isStrict: Bool { words.isStrict ?? defaults.isStrict ?? false }
  var version: Int { family == .v6 ? 3 : words.version ?? defaults.version ?? 2 }

  /// `auth_type`, where it counts.
  var authentication: String? {
    version == 2 && !isStrict && words.password?.isEmpty == false ? words.authentication : nil
  }

  var password: String? { authentication == "PASS" ? words.password : nil }

  /// Rounded to what the version can say.
  var interval: Duration {
    guard instance.advertInterval > .zero else { return .seconds(1) }
    let (step, most): (Int64, Int64) = version == 2 ? (1000, 255) : (10, 4095)
    let steps: Int64 = (instance.advertInterval.nanoseconds / 1_000_000 + step / 2) / step
    return .milliseconds(min(max(steps, 1), most) * step)
  }

  /// How long the instance waits for a silent master: the Master_Down_Interval of RFC 3768 and RFC 5798, section 6.1.
  ///
  /// - Parameters:
  ///   - priority: Its effective priority.
  ///   - interval: The master's interval.
  func masterDown(priority: Int, interval: Duration) -> Duration {
    let skew: Duration = (version == 2 ? .seconds(1) : interval) * (256 - priority) / 256
    return interval * missedAdvertisements + skew
  }

  /// How long a master's priority can be lowered without any risk of preemption. A backup discards advertisements of a
  /// lower priority, so it takes over only if all that it waits for have one.
  var weightDelay: Duration { interval * (missedAdvertisements - 1) }

  private var missedAdvertisements: Int { words.missedAdvertisements ?? defaults.missedAdvertisements ?? 3 }

  /// Nil for that of the standard, and with unicast.
  var multicastGroup: IPAddress? {
    let group: IPAddress? = words.multicastGroups[family] ?? defaults.multicastGroups[family]
    return isUnicast || group == IPAddress(family == .v4 ? "224.0.0.18" : "ff02::12") ? nil : group
  }

  /// In Baton's words; nil for the usual one.
  var checksum: String? {
    guard version == 3, family == .v4 else { return nil }
    if words.hasPlainChecksum ?? defaults.hasPlainChecksum ?? false { return "message" }
    return isUnicast && words.hasOldChecksum ? "multicast-header" : nil
  }

  /// The words in which another host's instance differs, so that one file cannot speak like both.
  func differences(from other: Advertising) -> [String] {
    let secrets: [[UInt8]?] = [self, other].map { $0.password.map { Array($0.utf8.prefix(8)) } }
    let agreements: [(word: String, isSame: Bool)] = [
      ("`virtual_router_id`", instance.routerNumber == other.instance.routerNumber),
      ("`version`", version == other.version),
      ("`authentication`, which strict mode switches off", secrets[0] == secrets[1]),
      ("`advert_int`", version == 3 || interval == other.interval),
      ("`virtual_ipaddress`", Set(addresses) == Set(other.addresses)),
      ("`dev` of the addresses", elsewhere == other.elsewhere),
      ("`unicast_peer`", isUnicast == other.isUnicast),
      ("the multicast group", multicastGroup == other.multicastGroup),
      ("the checksum", checksum == other.checksum),
    ]
    return agreements.filter { !$0.isSame }.map(\.word)
  }

  /// The addresses on another interface than the advertisements.
  private var elsewhere: Set<IPAddress> {
    Set(instance.addresses.filter { $0.interface != nil && $0.interface != instance.interface }.map(\.address))
  }
}

extension Advertising {
  /// Why Baton and keepalived might not hear each other, and the way out.
  struct Obstacle {
    let cause: String
    var advice: String = Obstacle.allAtOnce

    static let allAtOnce: String = "import without `--protocol vrrp`, and change all hosts over at once"
  }

  var obstacles: [Obstacle] { obstaclesInPackets + obstaclesInAddresses + obstaclesInPaths }

  private var obstaclesInPackets: [Obstacle] {
    var found: [Obstacle] = []
    if authentication == "AH" { found.append(Obstacle(cause: "has `auth_type AH`, which Baton does not speak")) }
    if words.hasHMAC { found.append(Obstacle(cause: "has `auth_hmac`, which Baton does not speak")) }
    if family == .v6, words.version == 2, !isStrict {
      found.append(Obstacle(cause: "has `version 2` with IPv6, which Baton does not speak"))
    }
    if checksum == "message" {
      found.append(
        Obstacle(
          cause: "has `v3_checksum_as_v2`, which keepalived ignores before 2.2.8, so its checksum is not known",
          advice: "see `keepalived --version`: from 2.2.8 on `--force` writes the right file, else remove the word"
        )
      )
    }
    if checksum == "multicast-header", defaults.multicastGroups[.v4] != nil {
      found.append(
        Obstacle(cause: "has `old_unicast_checksum` beside `vrrp_mcast_group4`, a checksum that Baton lacks")
      )
    }
    return found
  }

  private var obstaclesInAddresses: [Obstacle] {
    var found: [Obstacle] = []
    if addresses.isEmpty, !instance.addresses.isEmpty {
      found.append(Obstacle(cause: "has only excluded addresses, and Baton takes no advertisement without an address"))
    }
    if Set(addresses).count < addresses.count {
      found.append(Obstacle(cause: "has an address twice in `virtual_ipaddress`", advice: "remove one on all hosts"))
    }
    let named: [IPAddress] = addresses + instance.peers + [instance.ownAddress].compactMap(\.self)
    let isMixed: Bool =
      named.contains { $0.family != family } || words.multicastGroups.keys.contains { $0 != family }
      || words.isIPv6 && family == .v4
    if isMixed, !addresses.isEmpty {
      found.append(
        Obstacle(
          cause: "mixes IPv4 and IPv6, and keepalived ignores the lines of the family that comes second",
          advice: "remove them, or move such addresses to `virtual_ipaddress_excluded`"
        )
      )
    }
    return found
  }

  private var obstaclesInPaths: [Obstacle] {
    var found: [Obstacle] = []
    if instance.interface == nil {
      found.append(Obstacle(cause: "has no `interface`, and Baton speaks VRRP on one", advice: "add it"))
    }
    if isUnicast, isStrict {
      found.append(
        Obstacle(cause: "has `unicast_peer` in strict mode, which keepalived forbids", advice: "remove one of the two")
      )
    }
    if family == .v6, instance.ownAddress == nil, !instance.peers.allSatisfy(\.isLinkLocal) {
      found.append(
        Obstacle(
          cause:
            "has IPv6 peers and no `unicast_src_ip`, so keepalived sends from a link-local address that no file names",
          advice: "add `unicast_src_ip` on all hosts and reload keepalived, then import again"
        )
      )
    }
    if words.limitsTimeToLive { found.append(Obstacle(cause: "has a `max_ttl` below the 255 that Baton sends")) }
    if !isUnicast, words.needsPeers || (words.timeToLive ?? 255) != 255 {
      found.append(
        Obstacle(
          cause: "has `unicast_ttl` or `unicast_fault_no_peer` and no peer, so no router hears it",
          advice: "add `unicast_peer`, or remove the word"
        )
      )
    }
    return found
  }
}
