// Which instances of the hosts' files are one and the same, and which of them move together.

import Vocabulary

/// The instances that share an address: at most one for each host.
struct VirtualRouter {
  /// By the number of the host.
  var members: [Int: Instance] = [:]

  /// The first host's.
  var first: Instance? { members.min { $0.key < $1.key }?.value }
  var name: String { first?.name ?? "" }
  var addresses: Set<IPAddress> { Set(members.values.flatMap(\.addresses).map(\.address)) }

  /// How well an instance of another host fits; 0 when it is another router.
  fileprivate func likeness(to instance: Instance) -> Int {
    let shares = !addresses.isDisjoint(with: instance.addresses.map(\.address))
    let hasSameNumber = members.values.contains { $0.routerNumber == instance.routerNumber }
    let hasSameName = members.values.contains { $0.name == instance.name }
    return shares ? 4 + (hasSameNumber ? 1 : 0) : hasSameNumber && hasSameName ? 2 : 0
  }

  static func all(on hosts: [Host]) -> [VirtualRouter] {
    var routers: [VirtualRouter] = []
    for (number, host) in hosts.enumerated() {
      for instance in host.file?.instances ?? [] {
        let free = routers.indices.filter { routers[$0].members[number] == nil }
        let best = free.max { routers[$0].likeness(to: instance) < routers[$1].likeness(to: instance) }
        if let best, routers[best].likeness(to: instance) > 0 {
          routers[best].members[number] = instance
        } else {
          routers.append(VirtualRouter(members: [number: instance]))
        }
      }
    }
    return routers
  }
}

/// What becomes one group: a router, or several that move together.
struct Bundle {
  var routers: [VirtualRouter]
  /// The sync groups that say so, by the number of the host.
  var syncGroups: [Int: SyncGroup] = [:]

  /// Of a sync group, or of the first router.
  var name: String { syncGroups.min { $0.key < $1.key }?.value.name ?? routers.first?.name ?? "" }
  var instances: [Instance] { routers.flatMap { $0.members.sorted { $0.key < $1.key }.map(\.value) } }

  /// The numbers of the hosts that have any of them, the first one first.
  var members: [Int] { Set(routers.flatMap(\.members.keys)).sorted() }

  /// A host's instances.
  func instances(on host: Int) -> [Instance] { routers.compactMap { $0.members[host] } }

  /// Where no weight moves the group in keepalived, the circumstance that makes it so.
  var whyWeightsAreIgnored: String? {
    if instances.contains(where: \.isOwner) { return "beside priority 255" }
    // A lower priority moves nothing unless another host takes the addresses away, and `nopreempt` forbids it that.
    let members = routers.first?.members.values.sorted { $0.priority > $1.priority } ?? []
    let others = members.count == 1 ? members.filter { !$0.startsAsMaster } : Array(members.dropFirst())
    return !others.isEmpty && others.allSatisfy(\.keepsOthersMaster) ? "because of `nopreempt`" : nil
  }

  /// - Parameter isApart: Whether each router stays by itself, as VRRP moves it. Only a sync group of one counts then.
  static func all(on hosts: [Host], isApart: Bool) -> [Bundle] {
    var bundles = VirtualRouter.all(on: hosts).map { Bundle(routers: [$0]) }
    for (number, host) in hosts.enumerated() {
      for group in host.file?.syncGroups ?? [] {
        let members = bundles.indices.filter { index in
          bundles[index].instances(on: number).contains { group.members.contains($0.name) }
        }
        if isApart, members.count > 1 { continue }
        merge(members, in: &bundles, by: number, group)
      }
    }
    if !isApart { mergeTwins(in: &bundles) }
    return bundles
  }

  private static func merge(_ members: [Int], in bundles: inout [Bundle], by host: Int, _ group: SyncGroup) {
    guard let target = members.first else { return }
    bundles[target].syncGroups[host] = group
    for member in members.dropFirst().reversed() {
      let other = bundles.remove(at: member)
      bundles[target].routers += other.routers
      bundles[target].syncGroups.merge(other.syncGroups) { first, _ in first }
    }
  }

  /// VRRP needs one instance for IPv4 and another one for IPv6. Where nothing else sets them apart, they are one group.
  private static func mergeTwins(in bundles: inout [Bundle]) {
    var index = 0
    while index < bundles.count {
      if let twin = bundles[(index + 1)...].firstIndex(where: { bundles[index].isTwin(of: $0) }) {
        bundles[index].routers += bundles.remove(at: twin).routers
      }
      index += 1
    }
  }

  private func isTwin(of other: Bundle) -> Bool {
    guard syncGroups.isEmpty, other.syncGroups.isEmpty, routers.count == 1, other.routers.count == 1,
      let own = routers.first, let twin = other.routers.first, own.members.keys == twin.members.keys,
      Set(own.addresses.map(\.family)).isDisjoint(with: twin.addresses.map(\.family))
    else { return false }
    return own.members.allSatisfy { host, instance in
      guard let other = twin.members[host] else { return false }
      return instance.priority == other.priority && instance.interface == other.interface
        && instance.keepsOthersMaster == other.keepsOthersMaster
        && instance.startsAsMaster == other.startsAsMaster && instance.preemptDelay == other.preemptDelay
        && Set(instance.trackers.map(\.meaning)) == Set(other.trackers.map(\.meaning))
        && instance.notifications.commands == other.notifications.commands
    }
  }
}

extension Tracker {
  /// What it says, wherever it stands.
  fileprivate var meaning: String { "\(kind) \(name) \(weight.map { "\($0)" } ?? "") \(isReversed)" }
}

extension Notifications {
  /// What runs at each event, wherever it stands.
  var commands: [Event: [String]] { programs.mapValues(\.arguments) }
}
