// Watches the node's effects on the heartbeat loop, and tells the `ProviderService` which groups this node holds. A
// cluster without providers pays one comparison for each effect.

import Base
import Cloud
import ControlServer
import Election
import Journal
import NIOCore
import Settings

/// Keeps the cloud's placement of VIPs in step with the groups that this node holds. Used on the heartbeat loop only.
final class HostProviders: HostService {
  /// Nil until a group has a provider.
  private var service: ProviderService?
  private let kernel: Kernel
  private let connections: ConnectionService
  private let journal: JournalService
  private let hookLoop: any EventLoop

  init(_ kernel: Kernel, _ connections: ConnectionService, _ journal: JournalService, hookLoop: any EventLoop) {
    self.kernel = kernel
    self.connections = connections
    self.journal = journal
    self.hookLoop = hookLoop
  }

  func start(on host: OpenedHost, for driver: NodeDriver) { configure(for: driver) }

  func report(to snapshot: inout Snapshot) { snapshot.providers = service?.statuses ?? [:] }

  /// Passes an effect on to the provider service. The node's state already reflects all effects of the current batch.
  func follow(_ effect: Effect, for driver: NodeDriver) {
    if case .journal(.reconfigured) = effect { configure(for: driver) }
    guard let service else { return }
    switch effect {
    // A master announces again whenever neighbours may have learnt of another master, even one that it never heard.
    case .announce(let group, _, true):
      service.noteMeeting(in: group)
      service.follow(group, role(in: group, driver))
    case .removeAddresses(let group, _, _): service.follow(group, role(in: group, driver))
    case .journal(.group(let group, .rivalSeen)): service.noteMeeting(in: WireID(name: group))
    // The peer may have been master while it was unreachable, and may no longer remember that.
    case .journal(.peerAlive), .journal(.peerRestarted): service.noteMeeting(in: nil)
    case .left: service.configure([:])
    default: break
    }
  }

  private func role(in id: WireID, _ driver: NodeDriver) -> ProviderService.Role? {
    guard let group = driver.settings(of: id), group.delivery.provider != nil,
      let priority: Int = group.priorities[driver.settings.here]
    else { return nil }
    return ProviderService.Role(
      group: group,
      node: driver.settings.node.name,
      nodeCount: driver.settings.nodes.count,
      priority: priority,
      isHolding: driver.holds(id)
    )
  }

  private func configure(for driver: NodeDriver) {
    var roles: [WireID: ProviderService.Role] = [:]
    for group in driver.settings.groups where group.delivery.provider != nil {
      roles[WireID(name: group.name)] = role(in: WireID(name: group.name), driver)
    }
    if service == nil, !roles.isEmpty { service = makeService(for: driver) }
    service?.configure(roles)
  }

  private func makeService(for driver: NodeDriver) -> ProviderService {
    let bound: NIOLoopBound<NodeDriver> = driver.bound
    let outlets = ProviderService.Outlets(
      leaseEnd: { [kernel] in kernel.deadline },
      note: { [journal] in journal.note(.provider(group: $0, $1)) },
      confirm: { [connections] in connections.notePlacement(of: $0, isConfirmed: $1) },
      tellNode: { news in bound.execute { $0.handle(.host(news)) } }
    )
    return ProviderService(on: hookLoop, outlets)
  }
}
