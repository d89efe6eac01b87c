// Matches the instances in the hosts' files to virtual routers, and bundles the routers that fail over together.

import Base

/// The instances that share an address: at most one for each host.
struct VirtualRouter {
  /// The instances, by host index.
  var members: [Int: Instance] = [:]

  /// The instance of the first host.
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

  static func all(on hosts: [ImportedHost]) -> [VirtualRouter] {
    var routers: [VirtualRouter] = []
    // These indexes find the candidates for a match, since comparing all pairs would take quadratic time.
    var byAddress: [IPAddress: [Int]] = [:]
    var byName: [String: [Int]] = [:]
    for (number, host) in hosts.enumerated() {
      for instance in host.file?.instances ?? [] {
        let known: [Int] = instance.addresses.flatMap { byAddress[$0.address] ?? [] } + (byName[instance.name] ?? [])
        let fits: [(index: Int, likeness: Int)] = Set(known).sorted().filter { routers[$0].members[number] == nil }
          .map { (index: $0, likeness: routers[$0].likeness(to: instance)) }
        let best = fits.filter { $0.likeness > 0 }.max { $0.likeness < $1.likeness }
        let index: Int = best?.index ?? routers.count
        if best == nil { routers.append(VirtualRouter()) }
        routers[index].members[number] = instance
        for address in instance.addresses { byAddress[address.address, default: []].append(index) }
        byName[instance.name, default: []].append(index)
      }
    }
    return routers
  }
}

/// What becomes one group: a router, or several that move together.
struct Bundle {
  var routers: [VirtualRouter]
  /// The sync groups that tie the routers together, by host index.
  var syncGroups: [Int: SyncGroup] = [:]

  /// Of a sync group, or of the first router.
  var name: String { syncGroups.min { $0.key < $1.key }?.value.name ?? routers.first?.name ?? "" }
  var place: FileLine? { routers.first?.first?.place }
  var instances: [Instance] { routers.flatMap { $0.members.sorted { $0.key < $1.key }.map(\.value) } }

  /// The indexes of the hosts that have any of the routers, in ascending order.
  var members: [Int] { Set(routers.flatMap(\.members.keys)).sorted() }

  /// A host's instances.
  func instances(on host: Int) -> [Instance] { routers.compactMap { $0.members[host] } }

  /// Why weights never cause a failover of this group under keepalived; nil if they can.
  var whyWeightsAreIgnored: String? {
    if instances.contains(where: \.isOwner) { return "beside priority 255" }
    // A lower priority moves nothing unless another host takes the addresses away, and `nopreempt` forbids it that.
    let members = routers.first?.members.values.sorted { $0.priority > $1.priority } ?? []
    let others = members.count == 1 ? members.filter { !$0.startsAsMaster } : Array(members.dropFirst())
    return !others.isEmpty && others.allSatisfy(\.keepsOthersMaster) ? "because of `nopreempt`" : nil
  }

  /// - Parameter isApart: Whether each router stays by itself, as VRRP moves it. Only a sync group of one counts then.
  static func all(on hosts: [ImportedHost], isApart: Bool) -> [Bundle] {
    let routers: [VirtualRouter] = VirtualRouter.all(on: hosts)
    // A bundle becomes nil when it is merged into another one, whose index is then in `homes`.
    var bundles: [Bundle?] = routers.map { Bundle(routers: [$0]) }
    var homes: [Int] = Array(routers.indices)
    for (number, host) in hosts.enumerated() {
      let byName: [String?: [Int]] = Dictionary(grouping: routers.indices) { routers[$0].members[number]?.name }
      for group in host.file?.syncGroups ?? [] {
        let found: [Int] = group.members.flatMap { byName[$0] ?? [] }.map { router in
          var home: Int = router
          while homes[home] != home { home = homes[home] }
          return home
        }
        let members: [Int] = Set(found).sorted()
        guard let target = members.first, !isApart || members.count == 1 else { continue }
        bundles[target]?.syncGroups[number] = group
        for member in members.dropFirst().reversed() {
          guard let other = bundles[member] else { continue }
          bundles[target]?.routers += other.routers
          bundles[target]?.syncGroups.merge(other.syncGroups) { first, _ in first }
          (bundles[member], homes[member]) = (nil, target)
        }
      }
    }
    let apart: [Bundle] = bundles.compactMap(\.self)
    return isApart ? apart : mergingTwins(apart)
  }

  /// VRRP needs one instance for IPv4 and another one for IPv6. Where nothing else sets them apart, they are one group.
  private static func mergingTwins(_ bundles: [Bundle]) -> [Bundle] {
    var result: [Bundle] = []
    var waiting: [IPAddress.Family: [[Int: Behaviour]: ArraySlice<Int>]] = [:]
    for bundle in bundles {
      let families = Set<IPAddress.Family>(bundle.routers.flatMap(\.addresses).map(\.family))
      if bundle.syncGroups.isEmpty, families.count == 1, let family = families.first, let router = bundle.routers.first
      {
        let behaviour: [Int: Behaviour] = router.members.mapValues(Behaviour.init)
        if let twin = waiting[family == .v4 ? .v6 : .v4]?[behaviour]?.popFirst() {
          result[twin].routers.append(router)
          continue
        }
        waiting[family, default: [:]][behaviour, default: []].append(result.count)
      }
      result.append(bundle)
    }
    return result
  }
}

/// What decides when an instance moves, and what happens then.
private struct Behaviour: Hashable {
  let priority: Int
  let interface: String?
  let startsAsMaster: Bool
  let keepsOthersMaster: Bool
  let preemptDelay: Duration?
  let trackers: Set<String>
  let commands: [Notifications.Event: [String]]

  init(_ instance: Instance) {
    (priority, interface, preemptDelay) = (instance.priority, instance.interface, instance.preemptDelay)
    (startsAsMaster, keepsOthersMaster) = (instance.startsAsMaster, instance.keepsOthersMaster)
    trackers = Set(instance.trackers.map { "\($0.kind) \($0.name) \($0.weight?.description ?? "") \($0.isReversed)" })
    commands = instance.notifications.commands
  }
}

extension Notifications {
  /// The command for each event, without its position in the file.
  var commands: [Event: [String]] { programs.mapValues(\.command) }
}
