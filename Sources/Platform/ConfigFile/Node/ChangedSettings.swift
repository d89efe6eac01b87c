// Names the settings that differ between two configurations. It quotes no values: they may be secret, and more users
// may read the journal than the file.

import Settings

extension NodeConfiguration {
  /// Phrases such as `changed priority, probes of group web`.
  package func changes(from old: NodeConfiguration) -> [String] {
    var keys = ChangedKeys(old: old, new: self)
    keys.compare("heartbeat.interval", \.settings.interval)
    keys.compare("heartbeat.timeout", \.settings.timeout)
    keys.compare("heartbeat.ping-vip", \.settings.pingsVIP)
    keys.compare("startup-delay", \.settings.startupDelay)
    keys.compare("carrier-delay", \.settings.carrierDelay)
    keys.compare("arbiter", \.settings.arbiter)
    keys.compare("arbiter", \.etcd)
    keys.compare("connection-sync", \.settings.serviceSync)
    keys.compare("bgp", \.settings.bgp)
    keys.compare("key-file", \.keyFile)
    keys.compare("control.action-token-file", \.actionTokenFile)
    keys.compare("probes.concurrency", \.probesAtOnce)
    let nodes: [String] = differences("node", old.settings.nodes, settings.nodes, name: \.name) { former, node in
      var keys = ChangedKeys(old: former, new: node)
      keys.compare("addresses", \.addresses)
      keys.compare("bind", \.bind)
      keys.compare("interfaces", \.interfaces)
      keys.compare("role", \.isWitness)
      return keys.all
    }
    let positions: [Int?] = settings.nodes.map { node in old.settings.nodes.firstIndex { $0.name == node.name } }
    let groups: [String] = differences("group", old.settings.groups, settings.groups, name: \.name) { former, group in
      var aligned: GroupSettings = former
      aligned.priorities = positions.map { position in position.flatMap { former.priorities[$0] } }
      return aligned == group ? [] : group.changedKeys(from: aligned)
    }
    return keys.names.map { "changed \($0)" } + nodes + groups
  }
}

extension GroupSettings {
  fileprivate func changedKeys(from old: GroupSettings) -> [String] {
    var keys = ChangedKeys(old: old, new: self)
    keys.compare("virtual-addresses", \.virtualAddresses)
    keys.compare("virtual-addresses", \.untracked)
    keys.compare("virtual-addresses", \.withoutPrefixRoute)
    keys.compare("virtual-addresses", \.labels)
    keys.compare("virtual-addresses", \.preferred)
    keys.compare("priority", \.priorities)
    keys.compare("preempt", \.preempt)
    keys.compare("preempt-delay", \.preemptDelay)
    keys.compare("handover-only", \.handoverOnly)
    keys.compare("safety", \.safety)
    keys.compare("safety", \.isSafetyDefault)
    keys.compare("probes", \.probes)
    keys.compare("require", \.rule)
    keys.compare("when-all-fail", \.whenAllFail)
    keys.compare("hooks", \.hooks)
    keys.compare("run-hooks", \.runHooks)
    keys.compare("routes", \.routes)
    keys.compare("rules", \.rules)
    keys.compare("services", \.services)
    keys.compare("vrrp", \.vrrp)
    keys.compare("reset-connections", \.resetsConnections)
    keys.compare("ride-through", \.rideThrough)
    keys.compare("ride-through", \.isRideThroughDefault)
    keys.compare("availability-target", \.availabilityTarget)
    keys.compare("mode", \.delivery.isAnycast)
    keys.compare("bgp", \.delivery.bgp)
    keys.compare("drain", \.delivery.drainOrOverlap)
    keys.compare("provider", \.delivery.provider)
    keys.compare("health-port", \.delivery.healthPort)
    keys.compare("announce", \.delivery.announcement)
    keys.compare("on-conflict", \.delivery.onConflict)
    keys.compare("virtual-mac", \.delivery.virtualMAC)
    keys.compare("direct-return", \.delivery.isDirectReturn)
    return keys.all
  }
}

private struct ChangedKeys<Whole: Equatable> {
  let old: Whole
  let new: Whole
  var names: [String] = []

  /// Never empty if the two differ, even in a setting that was not compared.
  var all: [String] { names.isEmpty && old != new ? ["settings"] : names }

  mutating func compare<Value: Equatable>(_ name: String, _ value: (Whole) -> Value) {
    if value(old) != value(new), !names.contains(name) { names.append(name) }
  }
}

private func differences<Item>(
  _ kind: String,
  _ old: [Item],
  _ new: [Item],
  name: (Item) -> String,
  keys: (Item, Item) -> [String]
) -> [String] {
  var former: [String: Item] = Dictionary(old.map { (name($0), $0) }) { first, _ in first }
  let present: [String] = new.compactMap { item in
    guard let before = former.removeValue(forKey: name(item)) else { return "added \(kind) \(name(item))" }
    let changed: [String] = keys(before, item)
    return changed.isEmpty ? nil : "changed \(changed.joined(separator: ", ")) of \(kind) \(name(item))"
  }
  return present + former.keys.sorted().map { "removed \(kind) \($0)" }
}
