// The top of the file, and the small sections that need no file of their own: every key with its reader and default.

import Base
import Health
import Settings

extension Reader where Value == Draft {
  static var configuration: Reader {
    section(
      "a mapping with `cluster`, `key-file`, `nodes` and `groups`",
      example: "cluster: web"
    ) { map in
      var draft = Draft(
        cluster: map.required(ClusterKey.cluster, .name(of: "cluster"), example: "cluster: web"),
        node: map.located(ClusterKey.node, .name(of: "node")),
        keyFile: map.required(
          ClusterKey.keyFile,
          .text("the path of the key file", example: "/etc/baton/key"),
          example: "key-file: /etc/baton/key"
        ),
        heartbeat: map.optional(ClusterKey.heartbeat, .heartbeat) ?? DraftHeartbeat(),
        startupDelay: map.optional(ClusterKey.startupDelay, .duration(in: .zero ... .seconds(3600))) ?? .zero,
        carrierDelay: map.optional(ClusterKey.carrierDelay, .duration(in: .zero ... .seconds(60))) ?? .zero,
        safety: map.located("safety", .safety),
        arbiter: map.optional(ClusterKey.arbiter, .arbiter),
        arbiterLoss: map.located("on-arbiter-loss", .arbiterLoss),
        realtime: map.optional(ClusterKey.realtime, .bool) ?? false,
        gate: map.optional(ClusterKey.gate, .bool) ?? true,
        control: map.optional(ClusterKey.control, .control) ?? DraftControl(),
        probesAtOnce: map.optional(ClusterKey.probes, .probesAtOnce) ?? ProbeLoad.defaultAtOnce,
        connectionSync: map.optional(ClusterKey.connectionSync, .interface),
        bgp: map.optional(ClusterKey.bgp, .bgp(isShared: true)),
        nodesPosition: map.keyPosition(ClusterKey.nodes) ?? map.position,
        nodes: map.required(ClusterKey.nodes, .nodes, example: "nodes: { alpha: { address: 192.0.2.11 }, … }") ?? [],
        groups: map.required("groups", .groups, example: "groups: { web: { … } }") ?? []
      )
      draft.enlistAnycastNodes()
      return draft
    }
  }
}

extension Reader where Value == Safety {
  static var safety: Reader {
    scalar("`available` or `quorum`") { (text) throws(UnreadableText) in
      guard let value = Safety(rawValue: text) else {
        throw UnreadableText(
          "expected `available` or `quorum`, found \(quoted(text))",
          "in a network partition, `available` serves on both sides (split brain), "
            + "and `quorum` only on the majority side"
        )
      }
      return value
    }
  }
}

extension Reader where Value == DraftNode.Role {
  fileprivate static var role: Reader {
    scalar("`witness`") { (text) throws(UnreadableText) in
      guard let value = DraftNode.Role(rawValue: text) else {
        throw UnreadableText(
          "expected `witness`, found \(quoted(text))",
          "a witness only votes and holds no VIP; a host that serves needs no `role`, but a `priority`"
        )
      }
      return value
    }
  }
}

extension Reader where Value == DraftHeartbeat {
  /// `heartbeat: { interval: 100ms, port: 7112 }`
  fileprivate static var heartbeat: Reader {
    section("the heartbeat's settings", example: "{ interval: 100ms }") { map in
      DraftHeartbeat(
        interval: map.located(ClusterKey.interval, .duration(in: ClusterSettings.intervalRange)),
        timeout: map.located(ClusterKey.timeout, .duration(in: .milliseconds(10) ... .seconds(100))),
        port: map.optional(ClusterKey.port, .port),
        pingsVIP: map.located(ClusterKey.pingVIP, .bool)
      )
    }
  }
}

extension Reader where Value == Int {
  /// `probes: { concurrency: 64 }`: what holds for all probes of the host together.
  fileprivate static var probesAtOnce: Reader {
    section("the settings for all probes", example: "{ concurrency: 64 }") { map in
      map.accept("at-once", for: ClusterKey.concurrency)
      return map.optional(ClusterKey.concurrency, .integer(in: 1...4096))
    }
  }
}

extension DraftControl {
  static let usualTokenFile = "/etc/baton/action-token"
}

extension Reader where Value == DraftControl {
  /// `control: { group: adm }`: the Unix group that may read the control socket.
  fileprivate static var control: Reader {
    section("the control socket's settings", example: "{ group: adm }") { map in
      DraftControl(
        group: map.optional(ClusterKey.group, .text("the name of a Unix group", example: "adm")),
        actionTokenFile: map.optional(
          ClusterKey.actionTokenFile,
          .text("the path of the action token's file", example: DraftControl.usualTokenFile)
        )
      )
    }
  }
}

extension Reader where Value == [DraftNode] {
  /// `nodes: { alpha: { addresses: [192.0.2.11, 198.51.100.11] }, beta: … }`
  fileprivate static var nodes: Reader {
    named("node", count: 1...16, example: "{ a: { address: 192.0.2.11 }, b: { address: 192.0.2.12 } }") { .node($0) }
  }
}

extension Reader where Value == [DraftInterface] {
  /// `interfaces: { eth0: ens192 }`: what the groups call `eth0` is `ens192` on this host.
  fileprivate static var interfaces: Reader {
    named("interface", count: 1...64, example: "{ eth0: ens192 }") { name in
      Reader<DraftInterface> { node, subject in
        Reader<String>.interface.read(node, subject).map { DraftInterface(name: name, own: $0) }
      }
    }
  }
}

extension Reader where Value == DraftNode {
  /// Returns a node even if its addresses are unreadable, so that other checks do not report it as unknown.
  fileprivate static func node(_ name: Located<String>) -> Reader {
    let settings = Reader.section("a node's addresses", example: "{ address: 192.0.2.11 }") { map in
      let address = Reader<IPAddress>.scalar("an IP address", example: "192.0.2.11", AddressText.nodeAddress).located
      return DraftNode(
        name: name,
        addresses: addresses(map, address),
        bind: map.optional(NodeKey.bind, .oneOrMore(of: address, "address", plural: "addresses", count: 1...16)) ?? [],
        interfaces: map.optional(NodeKey.interfaces, .interfaces) ?? [],
        role: map.located(NodeKey.role, .role),
        bgp: map.optional("bgp", .bgp(isShared: false))
      )
    }
    return Reader { node, subject in settings.read(node, subject) ?? DraftNode(name: name) }
  }

  /// `address`, or `addresses`.
  private static func addresses(
    _ map: MappingReader,
    _ address: Reader<Located<IPAddress>>
  ) -> [Located<IPAddress>]? {
    if map.has("address") {
      map.reject([NodeKey.addresses], because: "`address` is there already", "put all of them into `addresses: […]`")
      let single = map.optional("address", address).map { [$0] }
      return map.has(NodeKey.addresses) ? nil : single
    }
    let all = Reader<[Located<IPAddress>]>.list(
      of: address,
      "address",
      plural: "addresses",
      count: 1...16,
      complete: true
    )
    let addresses = map.required(NodeKey.addresses, or: ["address"], all, example: "addresses: [192.0.2.11]")
    _ = map.optional("address", address)
    return addresses
  }
}
