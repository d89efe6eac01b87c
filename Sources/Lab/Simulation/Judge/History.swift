// The record that the judge reads: the faults, what clients saw, and what the agents reported to the operator.

import Base
import ConfigFile
import Election
import Outages

/// Everything since the first inflicted fault.
final class History {
  let began: Int64
  private(set) var incidents: [Incident] = []
  private(set) var groups: [GroupHistory]
  var hookStarts: [Int64] = []

  init(_ world: World) {
    began = world.now
    let report: ConfigurationReport? = try? ConfigurationReport(world.plan.configuration(of: 0))
    groups = (report?.groups ?? []).enumerated().map { GroupHistory($0, printed: $1, world) }
  }

  /// When the last fault ended, or began if it lasts.
  var lastFault: Int64 { incidents.map { $0.ended ?? $0.began }.max() ?? began }

  func look(_ world: World) { for index in groups.indices { groups[index].look(world) } }

  /// Returns the incident's position.
  func begin(_ incident: Incident, _ world: World) -> Int {
    var new: Incident = incident
    (new.began, new.circumstances) = (world.now, groups.map { incident.circumstances(in: $0, world) })
    incidents.append(new)
    return incidents.count - 1
  }

  func end(_ index: Int, _ world: World) { incidents[index].ended = world.now }

  func record(_ event: Event, of host: Int, _ world: World) {
    switch event {
    case .group(let name, .transition(_, to: .master, _, let reason)):
      update(name, world) { $0.promotions.append((world.now, host, reason)) }
    case .group(let name, .rivalSeen): update(name, world) { $0.splitBrains.append((world.now, host)) }
    default: break
    }
  }

  func record(_ outage: MeasuredOutage, began: Int64, of host: Int, _ world: World) {
    for name in outage.groups { update(name, world) { $0.outages.append((began, host, outage)) } }
  }

  /// A host closes the sockets that it has for a group.
  func abortConnections(of group: Int, on host: Int, _ world: World) {
    if groups.indices.contains(group) { groups[group].abortConnections(on: host, world) }
  }

  private func update(_ name: String, _ world: World, _ change: (inout GroupHistory) -> Void) {
    if let index = world.plan.position(of: name), groups.indices.contains(index) { change(&groups[index]) }
  }
}

/// One group's part of a history.
struct GroupHistory {
  let index: Int
  /// What `baton check` prints of the group.
  let printed: ConfigurationReport.Group
  /// Each lasts until the next begins.
  private(set) var moments: [(time: Int64, moment: Moment)] = []
  /// The host that served at the beginning, and whether the operator had put the group there.
  let home: Int?
  let isHandedOver: Bool
  /// When each host's agent had started, as of the beginning.
  let starts: [Int64]
  private(set) var lastServer: Int?
  /// Each time that clients began to reach another host.
  private(set) var moves: [(time: Int64, from: Int, to: Int)] = []
  /// When each of the connections that were open at the beginning was broken, and the host that had it.
  private(set) var resets: [(time: Int64, host: Int)] = []
  fileprivate(set) var promotions: [(time: Int64, host: Int, reason: Reason)] = []
  fileprivate(set) var splitBrains: [(time: Int64, host: Int)] = []
  fileprivate(set) var outages: [(began: Int64, host: Int, outage: MeasuredOutage)] = []

  /// Opens a connection that never ends, and follows it and those that are being drained.
  fileprivate init(_ index: Int, printed: ConfigurationReport.Group, _ world: World) {
    (self.index, self.printed) = (index, printed)
    home = Moment(of: index, lastServer: nil, world).server
    isHandedOver = home.map { world.judge.operators.hasHanded(index, to: $0) } ?? false
    (starts, lastServer) = (world.hosts.map(\.startedAt), home)
    if index == 0 { world.waitingClients.keepServed(by: home) }
    if let home { world.connect(to: index, on: home, for: .seconds(86_400)) }
    world.clients.watched += world.clients.connections.filter { $0.group == index && !$0.isBroken }
    world.clients.connections.removeAll { $0.group == index }
    look(world)
  }

  var name: String { Plan.groupName(index) }

  fileprivate mutating func look(_ world: World) {
    let moment = Moment(of: index, lastServer: lastServer, world)
    if moment != moments.last?.moment { moments.append((world.now, moment)) }
    // While two masters meet, their announcements take turns for a moment. Only the outcome is a move.
    if let server = moment.server, moment.answering.count(where: world.isLinked) == 1 {
      if let lastServer, lastServer != server { moves.append((world.now, lastServer, server)) }
      lastServer = server
    }
    breakConnections(world) { connection in
      guard let first = world.nextHop(of: connection.group),
        case .reaches(let host) = world.deliver(connection.number, to: connection.address, by: first)
      else { return false }
      return host != connection.host && !world.checks.hiccups.holdsResets(host, from: connection.address, world)
    }
  }

  fileprivate mutating func abortConnections(on host: Int, _ world: World) {
    breakConnections(world) { $0.host == host }
  }

  private mutating func breakConnections(_ world: World, where isHit: (ClientConnection) -> Bool) {
    for connection in world.clients.watched where connection.group == index && world.now < connection.ends {
      guard isHit(connection) else { continue }
      resets.append((world.now, connection.host))
      world.clients.watched.removeAll { $0.number == connection.number }
      world.transcript.note("\(name): the connection to \(Plan.names[connection.host]) is reset", at: "══", world.now)
    }
  }

  /// Whether clients were neglected in the last two seconds. A host that keeps stalling interrupts that for less.
  func isNeglected(until end: Int64) -> Bool {
    stretches(until: end, where: \.isNeglected).last.map { end - $0.upperBound < 2_000_000_000 } ?? false
  }

  /// The stretches of time in which something held without a break.
  func stretches(until end: Int64, where holds: (Moment) -> Bool) -> [ClosedRange<Int64>] {
    var found: [ClosedRange<Int64>] = []
    var start: Int64?
    for (time, moment) in moments {
      if holds(moment) {
        start = start ?? time
      } else if let since = start.take() {
        found.append(since...time)
      }
    }
    return found + (start.map { [$0...max($0, end)] } ?? [])
  }
}

extension Int64 {
  /// A moment of the world's time, as the transcript shows it.
  var inSeconds: String { "\(self / 1_000_000_000).\(String(self / 1_000_000 % 1000 + 1000).dropFirst()) s" }
}
