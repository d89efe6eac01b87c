// The node of a witness. It speaks, hears and remembers; there is nothing on its host that it would change or watch.

import Base
import Control
import ControlServer
import Election
import Journal
import NIOCore
import Settings
import System
import Wire

/// The node of a witness in one cluster, with all that it needs. Used on the heartbeat loop only.
final class WitnessNode: DrivenNode {
  let driver: NodeDriver
  private let host: WitnessEffects

  init(_ node: Node, host: WitnessEffects, on eventLoop: any EventLoop) {
    self.host = host
    driver = NodeDriver(node, on: eventLoop, host: host)
  }

  func start() {
    host.transport.listen(driver)
    driver.handle(.start)
  }

  /// Applies a new configuration that was found to be good, and the keys that belong to it.
  func reconfigure(_ settings: ClusterSettings, keys: KeyRing) {
    host.transport.reconfigure(settings, keys)
    host.sending.removeAll()
    driver.handle(.reconfigure(settings))
  }

  var snapshot: Snapshot {
    Snapshot(node: driver.status)
  }
}

/// Carries out what a witness wants done. Used on the heartbeat loop only.
final class WitnessEffects: EffectHandler {
  let transport: HeartbeatTransport
  private let services: Services
  private let didLeave: @Sendable () -> Void
  private let events: EventBatch
  /// The removals that the node has asked for, which are answered together.
  private let removals = BatchQueue<Input>()
  /// Heartbeats that this host does not let go.
  fileprivate(set) var sending = SendingFaults()

  /// - Parameter didLeave: Called when the node has said goodbye.
  init(transport: HeartbeatTransport, services: Services, didLeave: @escaping @Sendable () -> Void) {
    (self.transport, self.services, self.didLeave) = (transport, services, didLeave)
    events = EventBatch { services.journal.note($0) }
  }

  func drain(into driver: NodeDriver) { transport.drain(into: driver) }

  func carryOut(_ effect: Effect, for driver: NodeDriver) -> LeaseLoss? {
    switch effect {
    case .send(let heartbeat, let peer):
      let cause = transport.send(heartbeat, to: peer, isConfirmed: driver.isTwoWay(with: peer))
      let route = SendingFaults.Route(path: Int(heartbeat.path), peer: peer)
      if let news = sending.note(cause, on: route, at: BootClock.now) {
        services.journal.note(route.event(news, driver.settings))
      }
    case .journal(let event): events.add(event, on: driver.eventLoop)
    case .keepTerm(let group, let term): services.store.keepTerm(term, of: group)
    case .keepInterval(let interval): services.store.keepInterval(interval)
    case .keepVoters(let names): services.store.keepVoters(names)
    case .keepMaintenance(let on, let until):
      services.store.keepMaintenance(on, until: until.map { Timestamp.now + ($0 - BootClock.now) })
    case .removeAddresses(let group, let operation, _):
      // There are none. The node asks for that once, when it begins.
      let answer = Input.addressesChanged(group: group, operation: operation, failure: nil)
      if removals.add(answer) { driver.bound.execute { [removals] in $0.handleTogether(removals.takeAll()) } }
    case .left:
      events.flush()
      didLeave()
    // For who holds a group.
    case .advertise, .limit, .answer, .allowAddresses, .beat, .obituary, .beginLease, .renewLease, .openGate,
      .closeGate, .addAddresses, .refreshAddresses, .announce, .askForOwners, .pingVIPs, .notifyHook,
      .runHook,
      .cancelHook, .claimVotes:
      break
    }
    return nil
  }
}
