// The effects common to all nodes, witnesses included: heartbeats, logging and state. The rest go to the host.

import Base
import Control
import Election
import Heartbeats
import Journal
import NIOCore
import Settings
import System
import Wire

/// Carries out a node's effects, passing those that need a host to `HostEffects`. Used on the heartbeat loop only.
final class NodeEffects: EffectHandler {
  let transport: HeartbeatTransport
  /// Nil for a witness.
  let host: HostEffects?
  /// The paths on which sending heartbeats fails.
  private(set) var sending = SendingFaults()
  let outages: OutageExchange
  let serverDrains: DrainExchange
  let reach: ReachExchange
  private let services: Services
  private let didLeave: @Sendable () -> Void
  private let events: EventBatch
  /// The pending answers to a witness's requests to remove addresses, which are delivered as one batch.
  private let removals = BatchQueue<Input>()

  /// - Parameter didLeave: Called when the node has left its cluster.
  init(
    of node: String,
    _ transport: HeartbeatTransport,
    host: HostEffects?,
    _ services: Services,
    didLeave: @escaping @Sendable () -> Void
  ) {
    self.transport = transport
    self.host = host
    self.services = services
    self.didLeave = didLeave
    outages = OutageExchange(node: node, services.journal)
    serverDrains = DrainExchange(adopt: services.balancing.adopt)
    reach = ReachExchange(host?.vipCheck, host?.publishedPorts, outages)
    events = EventBatch { services.journal.note($0) }
  }

  /// Returns the settings with `isGated` set to whether the gate could actually be installed.
  func gated(_ settings: ClusterSettings) -> ClusterSettings {
    var settings: ClusterSettings = settings
    if let host { settings.isGated = host.lease.state.isOn }
    return settings
  }

  func carryOut(_ effect: Effect, for driver: NodeDriver) -> LeaseLoss? {
    switch effect {
    case .send(let heartbeat, let peer):
      // A challenge goes to a peer that is suspected to be dead, so it does not confirm the neighbour entry.
      let isConfirmed = heartbeat.challenge == 0 && driver.isTwoWay(with: peer)
      let withDrains: Heartbeat = serverDrains.loaded(reach.loaded(heartbeat), to: peer, for: driver)
      let loaded: Heartbeat = outages.loaded(withDrains, to: peer, for: driver)
      let cause = transport.send(loaded, to: peer, among: driver.peers, isConfirmed: isConfirmed)
      noteSending(cause, on: PeerPath(peer: peer, path: Int(heartbeat.path)), for: driver)
    case .keepOwner(let group, let record): services.store.keepOwner(record, of: group)
    case .keepHandoverOnly(let group, let record): services.store.keepHandoverOnly(record, of: group)
    case .keepSharedFailures(let group, let probes):
      services.store.keepSharedFailures(probes, of: group)
      outages.noteExcusedProbes(of: group, for: driver)
    case .askLinks:
      outages.noteLinks(for: driver)
      return host?.carryOut(effect, for: driver)
    case .keepRole(let group, let memory): services.store.keepRole(memory, of: group)
    case .keepTerm(let group, let term): services.store.keepTerm(term, of: group)
    case .keepInterval(let interval):
      services.store.keepInterval(interval) { [bound = driver.bound] in bound.execute { $0.handle(.intervalKept) } }
    case .keepFiles(let history): services.store.keepFiles(history)
    case .keepVoters(let names): services.store.keepVoters(names)
    case .keepMaintenance(let on, let until):
      services.store.keepMaintenance(on, until: until.map { Timestamp.now + ($0 - BootClock.now) })
    case .journal(let plain):
      let event: Event = plain.marking { host?.network.view.exists($0) == false }
      // A reload is logged as `HostEvent.reloaded` instead, which has details that the node lacks.
      if event != .reconfigured { events.add(event, on: driver.eventLoop) }
      outages.note(event, for: driver)
      return host?.carryOut(effect, for: driver)
    case .removeAddresses(let group, let operation, _) where host == nil:
      // A witness has no addresses, so the removal that the node requests at startup succeeds at once.
      let answer: Input = .addressesChanged(group: group, operation: operation, failure: nil)
      if removals.add(answer) { driver.bound.execute { [removals] in $0.handleTogether(removals.takeAll()) } }
    case .left:
      events.flush()
      outages.finish(for: driver)
      _ = host?.carryOut(effect, for: driver)
      didLeave()
    default: return host?.carryOut(effect, for: driver)
    }
    return nil
  }

  func didDecide(_ driver: NodeDriver) {
    host?.healthPorts.follow(driver)
    host?.reception.follow(driver)
  }

  func readPending(into driver: NodeDriver) {
    transport.readPending(into: driver)
    host?.readPending(into: driver)
  }

  private func noteSending(_ cause: Errno?, on route: PeerPath, for driver: NodeDriver) {
    // A send error is not logged if the path's source address is missing, since that has been reported already.
    if cause != nil, host?.network.own.faults[driver.settings.node.boundAddresses[route.path]] != nil { return }
    guard let news = sending.note(cause, on: route, at: BootClock.now) else { return }
    services.journal.note(route.event(news, driver.settings))
  }

  /// Passes a configuration and its keys to the transport and the host, before the node applies it.
  func reconfigure(_ settings: ClusterSettings, _ keys: KeyRing) {
    transport.reconfigure(settings, keys)
    host?.reconfigure(settings)
    // Peers and paths may have changed.
    sending.removeAll()
  }
}
