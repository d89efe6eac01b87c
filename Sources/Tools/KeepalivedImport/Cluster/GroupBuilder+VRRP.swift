// A group that goes on speaking VRRP as keepalived does, so that hosts can be exchanged one by one. Routers that do not
// hear each other are both master, so whatever Baton cannot say as keepalived does is a mistake.

import Base

extension GroupBuilder {
  /// Has the group speak VRRP.
  mutating func keepVRRP() {
    let members: [(host: Int, advertising: Advertising)] = bundle.members.flatMap { host in
      let defaults: PacketWords = hosts[host].file?.packets ?? PacketWords()
      return bundle.instances(on: host).map { (host: host, advertising: Advertising(instance: $0, defaults: defaults)) }
    }
    guard let first = members.first, let number = first.advertising.instance.routerNumber else {
      return note(.mistake, "has no `virtual_router_id`", "keepalived does not start without one either")
    }
    for (host, advertising) in members {
      var obstacles: [Advertising.Obstacle] = advertising.obstacles
      obstacles += advertising.differences(from: first.advertising).map { word in
        Advertising.Obstacle(
          cause: "differs between \(hosts[first.host].name) and \(hosts[host].name) in \(word)",
          advice: "make the files agree, or " + Advertising.Obstacle.allAtOnce
        )
      }
      if advertising.isUnicast, hosts[host].bind != nil {
        obstacles.append(Advertising.Obstacle(cause: "is reached through NAT, where Baton does not speak VRRP"))
      }
      findings += obstacles.map { obstacle in
        let text: String = "\(quoted(advertising.instance.name)) \(obstacle.cause)"
        return Finding(.mistake, at: advertising.instance.place, text, advice: obstacle.advice)
      }
    }
    setApart(allBut: Set(first.advertising.addresses))
    noteIgnoredPassword(first.advertising)
    let spoken: [Setting] = settings(like: first.advertising, peers: peers(of: members))
    result.vrrp = [Setting("protocol", .text("vrrp")), Setting("virtual-router", .number(number))]
    if !spoken.isEmpty { result.vrrp.append(Setting("vrrp", .mapping(spoken))) }
    result.virtualMAC.removeAll { $0.key == "virtual-router" }
  }

  /// The advertised addresses come first, since the first one decides the family.
  private mutating func setApart(allBut advertised: Set<IPAddress>) {
    for index in result.addresses.indices {
      result.addresses[index].isAdvertised = advertised.contains(result.addresses[index].address)
    }
    result.addresses = result.addresses.filter(\.isAdvertised) + result.addresses.filter { !$0.isAdvertised }
  }

  private mutating func noteIgnoredPassword(_ advertising: Advertising) {
    guard advertising.isStrict, advertising.instance.packets.password != nil else { return }
    note(
      .warning,
      "is in strict mode, where keepalived ignores `authentication`",
      "Baton's file has no password either"
    )
  }

  /// All routers, by the addresses at which they speak VRRP.
  private func peers(of members: [(host: Int, advertising: Advertising)]) -> [IPAddress] {
    members.filter { $0.advertising.isUnicast }.flatMap { member -> [IPAddress] in
      let instance: Instance = member.advertising.instance
      if let own = instance.ownAddress { return instance.peers + [own] }
      // Another host's file names this one, if there is such a file.
      let own: [IPAddress] = members.count > 1 ? [] : hosts[member.host].addresses
      return instance.peers + own.filter { $0.family == member.advertising.family }
    }.uniqued().sorted()
  }

  private func settings(like advertising: Advertising, peers: [IPAddress]) -> [Setting] {
    var settings: [Setting] = []
    if advertising.version == 2 { settings.append(Setting("version", .number(2))) }
    if let password = advertising.password { settings.append(Setting("password", .text(password))) }
    if advertising.interval != .seconds(1) {
      settings.append(Setting("interval", .text(DurationText.format(advertising.interval))))
    }
    if !peers.isEmpty { settings.append(Setting("peers", .list(peers.map { .text("\($0)") }))) }
    if let checksum = advertising.checksum { settings.append(Setting("checksum", .text(checksum))) }
    if result.addresses.first?.interface != nil { settings.append(Setting("interface", .text(result.interface))) }
    if let group = advertising.multicastGroup { settings.append(Setting("multicast-group", .text("\(group)"))) }
    return settings
  }
}

extension Finding {
  /// What becomes of words that only VRRP needs.
  private static let wordsOfVRRP: [(kind: Kind, text: String, words: Set<String>)] = [
    (.translated, "`virtual-router`", ["virtual_router_id"]),
    (.translated, "`advertise: false`", ["virtual_ipaddress_excluded"]),
    (
      .translated, "`vrrp`",
      [
        "advert_int", "version", "vrrp_version", "authentication", "auth_type", "auth_pass", "vrrp_strict",
        "strict_mode", "vrrp_mcast_group4", "vrrp_mcast_group6", "old_unicast_checksum", "v3_checksum_as_v2",
        "unicast_peer", "unicast_src_ip", "native_ipv6",
      ]
    ),
    (
      .warning, "it is `multicast-group` now; remove that if keepalived is older than 2.2.7, which ignores the word",
      ["mcast_dst_ip"]
    ),
    (
      .warning, "Baton takes over after three missed advertisements, whatever keepalived waits for",
      ["down_timer_adverts", "vrrp_down_timer_adverts"]
    ),
  ]

  /// The same where the groups go on speaking VRRP.
  var besideVRRP: Finding {
    guard let word, kind >= .dropped || word.hasSuffix("down_timer_adverts") else { return self }
    if let fate = Self.wordsOfVRRP.first(where: { $0.words.contains(word) }) {
      return Finding(fate.kind, at: place, word: word, fate.text)
    }
    guard text == KnownWords.packets.text else { return self }
    return Finding(.dropped, at: place, word: word, "Baton and keepalived hear each other without it")
  }
}
