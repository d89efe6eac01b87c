// Checks that compare parts of the file: which node this is, whether the paths match, and whether an address appears
// twice. Each uses whatever could be read, so one unreadable value does not hide other mistakes.

import Base
import Settings

/// Compares the parts of a draft with each other.
struct ConsistencyCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector
  let hostName: String
  /// The node that the caller insists on, if any.
  let asNode: String?
  /// The tick to which the kernel counts a lease.
  let tick: Duration

  /// Reports every inconsistency. Returns the index of this node, or nil if the file has errors.
  func check() -> Int? {
    let here = here()
    checkPaths()
    draft.nodes.forEach(checkBind)
    draft.nodes.forEach(checkInterfaces)
    checkAddresses()
    checkIdentities("node", draft.nodes.map(\.name))
    checkIdentities("group", draft.groups.map(\.name))
    draft.groups.forEach(checkPriorities)
    draft.groups.forEach(checkPeers)
    RoutingCheck(draft: draft, diagnostics: diagnostics).check()
    ServicesCheck(draft: draft, diagnostics: diagnostics).check()
    VirtualMACCheck(draft: draft, diagnostics: diagnostics).check()
    checkLease()
    checkTimeout()
    checkPing()
    VRRPCheck(draft: draft, diagnostics: diagnostics).check()
    AdvertisementCheck(draft: draft, diagnostics: diagnostics).check()
    SafetyCheck(draft: draft, diagnostics: diagnostics).check()
    DatabaseCheck(draft: draft, diagnostics: diagnostics).check()
    DrainCheck(draft: draft, diagnostics: diagnostics).check()
    RideThroughCheck(draft: draft, diagnostics: diagnostics).check(GroupBuilder(draft: draft).settings(of:))
    HealthPortCheck(draft: draft, diagnostics: diagnostics).check()
    ModeCheck(draft: draft, diagnostics: diagnostics).check()
    ProviderCheck(draft: draft, diagnostics: diagnostics).check()
    SpeakerCheck(draft: draft, diagnostics: diagnostics).check()
    return diagnostics.hasErrors ? nil : here
  }

  /// Without a gate, a host whose agent is dead answers pings too.
  private func checkPing() {
    guard let ping = draft.heartbeat.pingsVIP, ping.value, !diagnostics.hasErrors else { return }
    let builder = GroupBuilder(draft: draft)
    let hasUse = draft.groups.contains { builder.settings(of: $0).isPingable }
    guard !draft.gate || !hasUse else { return }
    diagnostics.warning(
      at: ping.position,
      "`ping-vip` has no effect without the gate and a group with `safety: available` that uses none of VRRP, BGP, anycast, `provider`, `health-port` and `direct-return`",
      draft.gate ? "remove it" : "remove either it or `gate: off`"
    )
  }

  /// A timeout can only lengthen the lease that the interval needs.
  private func checkTimeout() {
    let interval: Duration = draft.heartbeat.interval?.value ?? ClusterSettings.defaultInterval
    let least: Duration = Timing(interval: interval).lease
    guard let timeout = draft.heartbeat.timeout, timeout.value < least else { return }
    diagnostics.error(
      at: timeout.position,
      "`timeout` is too short for a heartbeat every \(DurationText.format(interval)): it must last 1.75 intervals",
      "use \(DurationText.format(least)) or more, or a shorter `interval`"
    )
  }

  /// A gate that closes before the next heartbeat is due can never stay open.
  private func checkLease() {
    guard draft.gate, let interval = draft.heartbeat.interval,
      draft.heartbeat.timing.gateMargin(tick: tick, pace: interval.value) <= .zero
    else { return }
    let enough = (1...1000).lazy.map { interval.value + .milliseconds($0) }
      .first { Timing(interval: $0).gateMargin(tick: tick) > .zero }
    diagnostics.error(
      at: interval.position,
      "at \(DurationText.format(interval.value)) the lease gate would close between two heartbeats: this kernel counts "
        + "time in ticks of \(DurationText.format(tick))",
      "use \(enough.map(DurationText.format) ?? "a longer interval") or more, or `gate: off`"
    )
  }

  // MARK: Which node this is

  private var nodeNames: [String] { draft.nodes.map(\.name.value) }

  private func here() -> Int? {
    guard !draft.nodes.isEmpty else { return nil }
    if let asNode { return named(asNode, at: draft.nodesPosition) }
    if let node = draft.node { return named(node.value, at: node.position) }
    let shortName = String(hostName.prefix { $0 != "." })
    if let index = nodeNames.firstIndex(of: hostName) ?? nodeNames.firstIndex(of: shortName) { return index }
    // Host names are case-insensitive (RFC 4343), but two node names may differ only in case.
    for name in [hostName.lowercased(), shortName.lowercased()] {
      let matches: [Int] = nodeNames.indices.filter { nodeNames[$0].lowercased() == name }
      if matches.count == 1 { return matches.first }
    }
    let ways = nodeNames.map { "node: \($0)" }
    diagnostics.error(
      at: draft.nodesPosition,
      "none of the nodes has this host's name, \(quoted(hostName))",
      didYouMean(shortName, among: nodeNames) ?? "say which one it is: \(alternatives(ways))"
    )
    diagnostics.missedNames = nodeNames
    return nil
  }

  private func named(_ name: String, at position: SourcePosition) -> Int? {
    if let index = nodeNames.firstIndex(of: name) { return index }
    unknownNode(name, at: position)
    return nil
  }

  private func unknownNode(_ name: String, at position: SourcePosition) {
    diagnostics.error(
      at: position,
      "there is no node \(quoted(name))",
      didYouMean(name, among: nodeNames) ?? (nodeNames.count == 1 ? "the only node is " : "the nodes are ")
        + alternatives(nodeNames, "and")
    )
  }

  // MARK: Paths

  /// The n-th addresses of two nodes make their n-th path: all nodes need as many, of the same family.
  private func checkPaths() {
    let complete = draft.nodes.compactMap { node in node.addresses.map { (name: node.name, addresses: $0) } }
    guard let model = complete.first else { return }
    for node in complete.dropFirst() {
      if node.addresses.count != model.addresses.count {
        diagnostics.error(
          at: node.name.position,
          "node \(quoted(node.name.value)) has \(counted(node.addresses.count, "address", plural: "addresses")), "
            + "node \(quoted(model.name.value)) has \(model.addresses.count)",
          "give every node one address for each path between the hosts"
        )
      }
      for (index, pair) in zip(node.addresses, model.addresses).enumerated()
      where pair.0.value.family != pair.1.value.family {
        diagnostics.error(
          at: pair.0.position,
          "path \(index + 1) would lead from \(quoted(pair.0.value.description)) to "
            + "\(quoted(pair.1.value.description)) of node \(quoted(model.name.value))",
          "the addresses at one position must all be IPv4 or all IPv6"
        )
      }
    }
  }

  /// Each `bind` address replaces the node's address at the same position.
  private func checkBind(of node: DraftNode) {
    guard let addresses = node.addresses, let first = node.bind.first else { return }
    if node.bind.count != addresses.count {
      diagnostics.error(
        at: first.position,
        "node \(quoted(node.name.value)) has \(counted(addresses.count, "address", plural: "addresses")), but binds to "
          + "\(node.bind.count)",
        "give `bind` one address for each path, in the same order"
      )
    }
    for (index, (bound, address)) in zip(node.bind, addresses).enumerated() {
      if bound.value.family != address.value.family {
        diagnostics.error(
          at: bound.position,
          "path \(index + 1) of node \(quoted(node.name.value)) would be bound to \(quoted(bound.value.description)), "
            + "while others send to \(quoted(address.value.description))",
          "both must be IPv4 or both IPv6"
        )
      }
      if node.bind[..<index].contains(where: { $0.value == bound.value }) {
        diagnostics.error(
          at: bound.position,
          "\(quoted(bound.value.description)) is listed twice",
          "each path needs an address of its own"
        )
      }
    }
  }

  /// Two of the groups' interfaces must not become one on a host.
  private func checkInterfaces(of node: DraftNode) {
    guard !node.interfaces.isEmpty else { return }
    let renamed = Set(node.interfaces.map(\.name.value))
    let spoken: [String] = draft.groups.compactMap { $0.vrrp?.value.interface?.value }
    let others = Set(draft.groups.flatMap(\.virtualAddresses).map(\.value.interface) + spoken).subtracting(renamed)
    var owners = Dictionary(uniqueKeysWithValues: others.map { ($0, $0) })
    for interface in node.interfaces {
      let other = owners.updateValue(interface.name.value, forKey: interface.own)
      guard let other else { continue }
      diagnostics.error(
        at: interface.name.position,
        "\(quoted(interface.name.value)) and \(quoted(other)) would both be \(quoted(interface.own)) on node "
          + quoted(node.name.value),
        "give each interface of the groups one of its own"
      )
    }
  }

  /// Peers replace a probe's loopback address with the node's first address of that family.
  private func checkPeers(of group: DraftGroup) {
    let families = Set(draft.nodes.flatMap { $0.addresses ?? [] }.map(\.value.family))
    for probe in group.probes {
      guard let position = probe.peersPosition, let endpoint = probe.specification.kind.endpoint,
        !families.isEmpty, !families.contains(endpoint.address.family)
      else { continue }
      let isV4 = endpoint.address.family == .v4
      diagnostics.error(
        at: position,
        "`peers` in probe \(quoted(probe.specification.name)): no node has an \(isV4 ? "IPv4" : "IPv6") address that "
          + "could be asked in place of \(quoted("\(endpoint.address)"))",
        "write \(isV4 ? "`::1`" : "`127.0.0.1`") if the service listens there too, or give the nodes such an address"
      )
    }
  }

  // MARK: Addresses

  private func checkAddresses() {
    var owners: [IPAddress: String] = [:]
    for node in draft.nodes {
      for address in node.addresses ?? [] {
        if let owner = owners[address.value] {
          let whose = owner == node.name.value ? "is listed twice" : "is also an address of node \(quoted(owner))"
          diagnostics.error(
            at: address.position,
            "\(quoted(address.value.description)) \(whose)",
            "every address belongs to one node and one path"
          )
        } else {
          owners[address.value] = node.name.value
        }
      }
    }
    // Hosts behind different NAT gateways may bind to the same addresses.
    for node in draft.nodes {
      for bound in node.bind where owners[bound.value] == nil { owners[bound.value] = node.name.value }
    }
    var groups: [VirtualAddress.Identity: String] = [:]
    for group in draft.groups {
      for virtual in group.virtualAddresses {
        let address = virtual.value.address
        if let owner = owners[address] {
          diagnostics.error(
            at: virtual.position,
            "\(quoted(address.description)) is the own address of node \(quoted(owner))",
            "a virtual address moves between hosts and must belong to none of them"
          )
        }
        if let other = groups[virtual.value.identity] {
          let state = other == group.name.value ? "listed twice" : "also in group \(quoted(other))"
          diagnostics.error(
            at: virtual.position,
            "the virtual address \(quoted(address.description)) is \(state)",
            "keep it in one place"
          )
        } else {
          groups[virtual.value.identity] = group.name.value
        }
      }
    }
  }

  // MARK: Names

  /// Names go over the wire as 32-bit hashes; two that share one could not be told apart.
  private func checkIdentities(_ noun: String, _ names: [Located<String>]) {
    var owners: [WireID: String] = [:]
    for name in names {
      let id = WireID(name: name.value)
      if let other = owners[id], other != name.value {
        diagnostics.error(
          at: name.position,
          "\(noun) \(quoted(name.value)) has the same wire ID as \(quoted(other))",
          "the hashes of the two names collide: rename one"
        )
      }
      owners[id] = name.value
    }
  }

  private func checkPriorities(of group: DraftGroup) {
    guard !draft.nodes.isEmpty else { return }
    for priority in group.priorities ?? [] where !nodeNames.contains(priority.node.value) {
      unknownNode(priority.node.value, at: priority.node.position)
    }
  }
}
