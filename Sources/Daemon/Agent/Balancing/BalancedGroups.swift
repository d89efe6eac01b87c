// The virtual services of all groups, and what the kernel is to have of each. Probes find the same things again and
// again, so a group is only looked at again when something has changed.

import Balancing
import Base
import Election
import Health
import Journal
import LinuxNetwork
import Probes
import Settings

/// The services of the groups that this host may hold.
struct BalancedGroups: Sendable {
  struct Group: Sendable {
    let settings: GroupSettings
    fileprivate(set) var services: [Balancer]
    /// As the kernel is to have it; nil when it has to be made anew.
    fileprivate var table: GroupServices?
  }

  private(set) var groups: [Group] = []
  private var places: [ServiceName: (group: Int, service: Int)] = [:]

  var isEmpty: Bool { groups.isEmpty }
  var isDraining: Bool { groups.contains { $0.services.contains(where: \.isDraining) } }
  var names: [ServiceName] {
    groups.flatMap { group in
      group.services.map { ServiceName(group: group.settings.name, service: $0.specification.name) }
    }
  }

  /// The anycast groups whose servers all have a verdict, or no probe.
  var probed: Set<WireID> {
    let known: [Group] = groups.filter { group in
      group.settings.delivery.isAnycast
        && group.services.allSatisfy { service in
          service.servers.allSatisfy { $0.specification.probe == nil || $0.judgement.state != .unknown }
        }
    }
    return Set(known.map { WireID(name: $0.settings.name) })
  }

  /// The service with this name; nil when there is none.
  func service(_ name: ServiceName) -> Balancer? { places[name].map { groups[$0.group].services[$0.service] } }

  /// Takes on a configuration. What stays keeps its verdicts, drains and shares.
  mutating func configure(_ settings: ClusterSettings, at now: Instant) -> [ServiceEvent] {
    let former = self
    var events: [ServiceEvent] = []
    groups = settings.ownGroups.filter { !$0.services.isEmpty }.map { group in
      let services = group.services.map { specification in
        let name = ServiceName(group: group.name, service: specification.name)
        guard var service = former.service(name) else { return Balancer(specification) }
        events += service.reconfigure(specification, at: now).map { ServiceEvent(name: name, change: $0) }
        return service
      }
      return Group(settings: group, services: services)
    }
    places = [:]
    for (index, group) in groups.enumerated() {
      for (position, service) in group.services.enumerated() {
        places[ServiceName(group: group.settings.name, service: service.specification.name)] = (index, position)
      }
    }
    return events
  }

  /// Changes a service; nothing when there is none with this name.
  mutating func change(_ name: ServiceName, _ change: (inout Balancer) -> [BalanceEvent]) -> [ServiceEvent] {
    guard let place = places[name] else { return [] }
    let events = change(&groups[place.group].services[place.service])
    if !events.isEmpty { groups[place.group].table = nil }
    return events.map { ServiceEvent(name: name, change: $0) }
  }

  mutating func record(_ results: [ProbeRunner.Finished], at now: Instant) -> [ServiceEvent] {
    var events: [ServiceEvent] = []
    for (key, result) in results {
      guard let server = key.server else { continue }
      events += change(ServiceName(group: key.group, service: key.probe)) { service in
        service.isConfirmed(by: result, of: server) ? [] : service.record(result, of: server, at: now)
      }
    }
    return events
  }

  /// Does what is due.
  mutating func advance(to now: Instant) -> [ServiceEvent] {
    // Most services wait for nothing, and there may be thousands.
    guard groups.contains(where: { $0.services.contains(where: \.isWaiting) }) else { return [] }
    return names.flatMap { name in change(name) { $0.advance(to: now) } }
  }

  /// What the kernel is to have now.
  mutating func table(at now: Instant) -> [GroupServices] {
    groups.indices.map { index in
      let group = groups[index]
      let isGrowing = group.services.contains(where: \.isGrowing)
      if let table = group.table, !isGrowing { return table }
      let table = GroupServices(
        addresses: group.settings.virtualAddresses,
        services: group.services.flatMap { $0.services(at: now) },
        // Where a host is also a server that answers directly, it would send on what the other one sends it.
        isOnStandby: !group.settings.delivery.isDirectReturn
      )
      // The last step is made when nothing grows any more.
      groups[index].table = isGrowing ? nil : table
      return table
    }
  }
}
