// The virtual services of all groups, and the desired IPVS table of each. Most probe results repeat the last one, so a
// group's table is rebuilt only after a change.

import Balancing
import Base
import Election
import Health
import Heartbeats
import Journal
import LinuxNetwork
import Probes
import Settings

/// The services of the groups that this host may hold.
struct BalancedGroups: Sendable {
  struct Group: Sendable {
    let settings: GroupSettings
    /// The names of the other nodes that may hold the group.
    let peers: [String]
    fileprivate(set) var services: [Balancer]
    /// The group's cached IPVS table; nil if it must be rebuilt.
    fileprivate var table: GroupServices?
  }

  private(set) var groups: [Group] = []
  private var places: [ServiceName: (group: Int, service: Int)] = [:]
  /// The servers by the keys that the other nodes know them by.
  private var servers: [UInt64: (service: ServiceName, endpoint: Endpoint)] = [:]
  /// The services that have lost a server.
  private var lost: [ServiceName: [LostServer]] = [:]
  /// The services with a drain or a slow start. The timer visits only these, since there may be thousands of others.
  private var busy: Set<ServiceName> = []

  var isEmpty: Bool { groups.isEmpty }
  var isDraining: Bool { busy.contains { service($0)?.isDraining == true } }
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

  /// Applies a configuration. Servers that remain keep their verdicts, drains and current weights.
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
      let peers: [String] = settings.peers.filter { group.priorities[$0] != nil }.map { settings.nodes[$0].name }
      return Group(settings: group, peers: peers, services: services)
    }
    (places, servers, lost, busy) = ([:], [:], [:], [])
    for (index, group) in groups.enumerated() {
      for (position, service) in group.services.enumerated() {
        let name = ServiceName(group: group.settings.name, service: service.specification.name)
        places[name] = (index, position)
        for server in service.servers.map(\.server) {
          servers[DrainOrder.key(of: server, in: name)] = (name, server.endpoint)
        }
        if service.isBusy { busy.insert(name) }
        noteLosses(of: name, at: now)
      }
    }
    return events
  }

  /// Applies `change` to the named service and returns the resulting events. Does nothing if there is no such service.
  mutating func change(_ name: ServiceName, _ change: (inout Balancer) -> [BalanceEvent]) -> [ServiceEvent] {
    guard let place = places[name] else { return [] }
    let events = change(&groups[place.group].services[place.service])
    if !events.isEmpty { groups[place.group].table = nil }
    // A drain or a slow start begins with an event, but may end without one.
    if !events.isEmpty || busy.contains(name) {
      if groups[place.group].services[place.service].isBusy { busy.insert(name) } else { busy.remove(name) }
    }
    return events.map { ServiceEvent(name: name, change: $0) }
  }

  mutating func record(_ results: [ProbeRunner.Finished], at now: Instant) -> [ServiceEvent] {
    var events: [ServiceEvent] = []
    for (key, result) in results {
      guard let server = key.server else { continue }
      let name = ServiceName(group: key.group, service: key.probe)
      guard service(name)?.isConfirmed(by: result, of: server) == false else { continue }
      events += change(name) { $0.record(result, of: server, at: now) }
      noteLosses(of: name, at: now)
    }
    return events
  }

  /// A lost server keeps sending results that confirm nothing, so this also follows the changes that drains make.
  private mutating func noteLosses(of name: ServiceName, at now: Instant) {
    let servers: [LostServer] = service(name)?.lostServers(at: now) ?? []
    lost[name] = servers.isEmpty ? nil : servers
  }

  /// The lost servers of the groups that have any, in a stable order.
  var lostServers: [LostServers] {
    let byGroup: [String: [ServiceName]] = Dictionary(grouping: lost.keys, by: \.group)
    return groups.compactMap { group -> LostServers? in
      guard let names = byGroup[group.settings.name] else { return nil }
      let servers: [LostServer] = names.sorted { $0.service < $1.service }.flatMap { lost[$0] ?? [] }
      return LostServers(group: group.settings.name, addresses: group.settings.virtualAddresses, servers: servers)
    }
  }

  /// Applies another node's drain. Returns nil if the server is not configured here.
  mutating func adopt(_ note: ServerDrainNote, at now: Instant) -> [ServiceEvent]? {
    guard let server = servers[note.server] else { return nil }
    return change(server.service) { $0.order(server.endpoint, drainedFor: note.left, revision: note.revision, at: now) }
  }

  /// Advances the timers of all services, and returns the resulting events.
  mutating func advance(to now: Instant) -> [ServiceEvent] {
    let waiting: [ServiceName] = busy.filter { service($0)?.isWaiting == true }.sorted {
      $0.description < $1.description
    }
    return waiting.flatMap { name in change(name) { $0.advance(to: now) } }
  }

  /// Returns the desired IPVS table of each group.
  mutating func table(at now: Instant) -> [GroupServices] {
    groups.indices.map { index in
      if let table = groups[index].table { return table }
      let group = groups[index]
      let isGrowing = group.services.contains(where: \.isGrowing)
      let table = GroupServices(
        addresses: group.settings.virtualAddresses,
        services: group.services.flatMap { $0.services(at: now) },
        // With direct return, a standby is also a real server, and its IPVS would forward the master's packets again.
        isOnStandby: !group.settings.delivery.isDirectReturn
      )
      // The table is not cached while a weight is ramping up, so that the final weight is installed too.
      groups[index].table = isGrowing ? nil : table
      return table
    }
  }
}

extension Balancer {
  fileprivate var isBusy: Bool { isGrowing || servers.contains { $0.drain != nil } }
}
