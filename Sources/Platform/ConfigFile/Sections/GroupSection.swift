// `groups:`, the virtual addresses that move together, and the nodes that may hold them.

import Base
import Settings

extension Reader where Value == [DraftGroup] {
  static var groups: Reader {
    named("group", count: 1...Int.max, example: "web: { virtual-addresses: [ … ], priority: { … } }") {
      .group($0)
    }
  }
}

extension Reader where Value == DraftGroup {
  fileprivate static func group(_ name: Located<String>) -> Reader {
    section("a group's settings", example: "{ virtual-addresses: [192.0.2.10/24 on eth0], priority: { alpha: 200 } }") {
      map in
      let interface = map.optional(GroupKey.interface, .interface)
      let addresses: [DraftAddress]? = virtualAddresses(map, on: interface)
      let preferred: [VirtualAddress] = (addresses ?? []).filter(\.isPreferred).map(\.address.value)
      let probes = map.optional(GroupKey.probes, Reader<[DraftProbe]>.probes.withKeys)
      adviseProbes(map)
      map.accept("judge", for: GroupKey.require)
      let rule = map.optional(GroupKey.require, .rule(among: probes?.keys ?? []))
      let electionProtocol = map.located(GroupKey.electionProtocol, .electionProtocol)
      let isDirectReturn: Bool = map.optional(GroupKey.directReturn, .bool) ?? false
      let mode = ModeKeys(map)
      let traits = GroupTraits(map, electionProtocol?.value, mode, isDirectReturn: isDirectReturn)
      let drain: Located<Duration>? = map.located(
        GroupKey.drain,
        .duration(in: .zero ... .seconds(3_600), sensible: .seconds(1) ... .seconds(3_600))
      )
      traits.rejectKeys(in: map, isDrainOff: drain?.value == .zero)
      let provider: DraftProvider? = .read(from: map)
      if traits.isInCloud, !map.has(GroupKey.virtualAddresses) { traits.rejectKeysWithoutAddresses(in: map) }
      return DraftGroup(
        name: name,
        virtualAddresses: addresses?.map(\.address) ?? [],
        untracked: Set(addresses?.filter { !$0.isTracked }.map(\.address.value) ?? []),
        unadvertised: addresses?.filter { !$0.isAdvertised }.map(\.address) ?? [],
        prefixRoutes: written(\.hasPrefixRoute, of: addresses),
        labels: written(\.label, of: addresses),
        preferred: Set(preferred),
        routes: map.optional(GroupKey.routes, .routes(of: addresses?.map(\.address.value) ?? [])) ?? [],
        rules: map.optional(GroupKey.rules, .rules) ?? [],
        services: map.optional(GroupKey.services, .services(of: addresses?.map(\.address.value) ?? [])) ?? [],
        virtualMAC: map.located(GroupKey.virtualMAC, .virtualMAC),
        virtualRouter: map.located("virtual-router", .virtualRouter),
        isWithoutVirtualRouter: !map.has("virtual-router"),
        priorities: mode.isAnycast
          ? map.optional(GroupKey.priority, .priorities)
          : map.required(GroupKey.priority, .priorities, example: "priority: { alpha: 200, beta: 100 }"),
        mode: mode,
        electionProtocol: electionProtocol,
        vrrp: map.located(GroupKey.vrrp, .vrrp),
        safety: map.located(GroupKey.safety, .safety),
        preempt: map.optional(GroupKey.preempt, .bool) ?? true,
        preemptDelay: map.located(GroupKey.preemptDelay, .duration(in: .zero ... .seconds(86_400))),
        probes: judged(probes?.value ?? [], by: rule, map.subject.diagnostics),
        rule: rule,
        whenAllFail: map.optional(GroupKey.whenAllFail, .whenAllFail) ?? (mode.isAnycast ? .drop : .keep),
        preemptPosition: map.keyPosition(GroupKey.preempt),
        whenAllFailPosition: map.keyPosition(GroupKey.whenAllFail),
        onConflict: map.optional(GroupKey.onConflict, .conflictRule) ?? .keep,
        announcement: map.located(GroupKey.announce, .announcement),
        traits: traits,
        resetsConnections: resetsConnections(map, traits),
        drain: drain?.value == .zero ? nil : drain,
        isDrainOff: drain?.value == .zero,
        rideThrough: map.located(GroupKey.rideThrough, .duration(in: .zero ... .seconds(60))),
        healthPort: map.located(GroupKey.healthPort, .healthPort),
        provider: provider,
        availabilityTarget: map.optional(GroupKey.availabilityTarget, Reader<Double>.percentage),
        hooks: map.optional(GroupKey.hooks, .hooks) ?? [:],
        runHooks: map.located(GroupKey.runHooks, .runHooks)
      )
    }
  }

  /// The value of a key for each VIP that has it.
  private static func written<Setting>(
    _ key: KeyPath<DraftAddress, Setting?>,
    of addresses: [DraftAddress]?
  ) -> [VirtualAddress: Setting] {
    var values: [VirtualAddress: Setting] = [:]
    for address in addresses ?? [] { values[address.address.value] = address[keyPath: key] }
    return values
  }

  /// A provider or a load balancer may serve an address that the host never sees.
  private static func virtualAddresses(_ map: MappingReader, on interface: String?) -> [DraftAddress]? {
    let reader: Reader<[DraftAddress]> = .virtualAddresses(on: interface)
    guard !map.has(GroupKey.provider), !map.has(GroupKey.healthPort) else {
      return map.optional(GroupKey.virtualAddresses, reader)
    }
    return map.required(GroupKey.virtualAddresses, reader, example: "virtual-addresses: [192.0.2.10/24 on eth0]")
  }

  private static func resetsConnections(_ map: MappingReader, _ traits: GroupTraits) -> Bool {
    let wish: Bool? = map.optional(GroupKey.resetConnections, .bool)
    if wish == true, case (.directReturn, let cause)? = traits.obstacle(to: .reset) {
      map.reject([GroupKey.resetConnections], because: cause, "remove `reset-connections`")
    }
    return wish ?? true
  }

  /// Suggests a probe in place of keys that other software has for the same purpose.
  private static func adviseProbes(_ map: MappingReader) {
    let role: String = map.peek("role") == "replica" ? "replica" : "primary"
    map.hint(
      ["role"],
      "a probe asks a database for its role: write `probes: { db: { postgres: 127.0.0.1:5432, role: \(role) } }`"
    )
    guard map.has("requires-listener") else { return }
    map.reject(
      ["requires-listener"],
      because: "use a probe to require a listening port",
      "write `probes: { listens: { listener: 5432 } }`"
    )
  }
}

extension Reader where Value == ConflictRule {
  fileprivate static var conflictRule: Reader {
    scalar("`keep` or `yield`") { (text) throws(UnreadableText) in
      guard let value = ConflictRule(rawValue: text) else {
        throw UnreadableText(
          "expected `keep` or `yield`, found \(quoted(text))",
          "on an address conflict, `keep` stays master and `yield` releases the group"
        )
      }
      return value
    }
  }
}

extension Reader where Value == AnnouncementSettings {
  /// `announce: { count: 5, refresh: 60s }`
  fileprivate static var announcement: Reader {
    section("the settings for gratuitous ARP", example: "{ count: 5, refresh: 60s }") { map in
      var settings = AnnouncementSettings()
      settings.count = map.optional("count", .integer(in: 1...100)) ?? settings.count
      settings.interval = map.optional("interval", .duration(in: .milliseconds(10) ... .seconds(60)))
      settings.refresh = map.optional("refresh", .duration(in: .seconds(1) ... .seconds(86_400))) ?? settings.refresh
      let interfaces = Reader<[String]>.oneOrMore(of: .interface, "interface", plural: "interfaces", count: 1...64)
      settings.interfaces = map.optional("interfaces", interfaces) ?? []
      return settings
    }
  }
}

extension Reader where Value == [DraftPriority] {
  /// `priority: { alpha: 200, beta: 100 }`; a node that is absent takes no part.
  fileprivate static var priorities: Reader {
    named("node", count: 1...16, example: "{ alpha: 200, beta: 100 }") { name in
      Reader<DraftPriority> { node, subject in
        let value = Reader<Int>.integer(in: 1...254).read(
          node,
          Subject(name: "priority of \(subject.name)", diagnostics: subject.diagnostics)
        )
        return DraftPriority(node: name, value: value)
      }
    }
  }
}

/// One entry of `virtual-addresses:`.
private struct DraftAddress {
  let address: Located<VirtualAddress>
  /// Whether it cannot be served while its interface has no carrier.
  var isTracked = true
  /// Whether its network is reached through its interface; nil when the file does not say so.
  var hasPrefixRoute: Bool?
  /// Whether VRRP's advertisements name it.
  var isAdvertised = true
  var label: String?
  var isPreferred = false
}

extension Reader where Value == [DraftAddress] {
  /// A list of `192.0.2.10/24 on eth0`, or of `{ address: 192.0.2.10/24, interface: eth0, track: false }`.
  ///
  /// - Parameter interface: The group's interface, where an address does not name its own.
  fileprivate static func virtualAddresses(on interface: String?) -> Reader {
    list(
      of: Reader<DraftAddress>.virtualAddress(on: interface),
      "virtual address",
      plural: "virtual addresses",
      count: 1...Int.max
    )
  }
}

extension Reader where Value == DraftAddress {
  fileprivate static func virtualAddress(on interface: String?) -> Reader {
    let mapping = Reader.section("a virtual address", example: "192.0.2.10/24 on eth0") { map -> DraftAddress? in
      let own = map.optional(GroupKey.interface, .interface)
      let isTracked = map.optional("track", .bool) ?? true
      let hasPrefixRoute = map.optional("prefix-route", .bool)
      let isAdvertised: Bool = map.optional("advertise", .bool) ?? true
      let label: String? = map.optional("label", Reader<String>.scalar("a label", AddressText.label))
      let isPreferred: Bool = map.optional("preferred", .bool) ?? false
      let text = Reader<Written>.scalar("a virtual address", example: "192.0.2.10/24", Written.init)
      let written = map.required("address", text.located, example: "address: 192.0.2.10/24")
      guard let written else { return nil }
      if written.value.address.family == .v4 {
        map.reject(
          ["preferred"],
          because: "only IPv6 VIPs are deprecated",
          "name the VIP as the `source` of a route"
        )
      } else {
        map.reject(["label"], because: "Linux has no labels for IPv6 addresses", "remove `label`")
      }
      if map.has(GroupKey.interface) {
        guard own != nil else { return nil }
        guard written.value.interface == nil || written.value.interface == own else {
          map.subject.diagnostics.error(
            at: written.position,
            "the interface is given twice and differs",
            "keep one of them"
          )
          return nil
        }
      }
      return written.value.on(own ?? interface, Located(value: map.subject, position: written.position))
        .map { Located(value: $0, position: map.position) }
        .map {
          DraftAddress(
            address: $0,
            isTracked: isTracked,
            hasPrefixRoute: hasPrefixRoute,
            isAdvertised: isAdvertised,
            label: label,
            isPreferred: isPreferred
          )
        }
    }
    let short = Reader<Written>.scalar("a virtual address", Written.init)
    return Reader { node, subject in
      guard case .scalar = node.content else { return mapping.read(node, subject) }
      return short.read(node, subject)?.on(interface, Located(value: subject, position: node.position))
        .map { DraftAddress(address: Located(value: $0, position: node.position)) }
    }
  }
}

/// A virtual address as written, possibly without its interface.
private struct Written {
  let text: String
  let address: IPAddress
  let prefixLength: Int
  let interface: String?

  init(_ text: String) throws(UnreadableText) {
    self.text = text
    (address, prefixLength, interface) = try AddressText.virtualAddress(text)
  }

  /// Returns the address on its own interface, or else on `other`. Reports an error if there is neither.
  func on(_ other: String?, _ place: Located<Subject>) -> VirtualAddress? {
    guard let interface = interface ?? other else {
      place.value.diagnostics.error(
        at: place.position,
        "\(quoted(text)) names no interface",
        "write \(quoted(text + " on eth0")), or `interface: eth0` once in the group"
      )
      return nil
    }
    return VirtualAddress(address: address, prefixLength: prefixLength, interface: interface)
  }
}
