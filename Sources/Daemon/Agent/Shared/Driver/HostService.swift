// The life cycle that the parts of a host share. `HostEffects` lists them, and hands each effect to its part.

import ControlServer
import LinuxNetwork
import Settings

/// A part of a serving node's host. Used on the heartbeat loop only.
protocol HostService: AnyObject {
  /// Called before the node starts.
  func start(on host: OpenedHost, for driver: NodeDriver)
  /// Called with a new configuration before the node applies it.
  func configure(_ settings: ClusterSettings)
  /// Called with a new configuration after the node has applied it.
  func didConfigure(_ settings: ClusterSettings, for driver: NodeDriver)
  func networkChanged(_ events: [NetworkEvent], for driver: NodeDriver)
  /// Called before the node starts, and after each change. Asking the kernel instead could block the loop.
  func interfacesChanged(_ interfaces: OwnInterfaces, for driver: NodeDriver)
  func report(to snapshot: inout Snapshot)
}

extension HostService {
  func start(on host: OpenedHost, for driver: NodeDriver) {}
  func configure(_ settings: ClusterSettings) {}
  func didConfigure(_ settings: ClusterSettings, for driver: NodeDriver) {}
  func networkChanged(_ events: [NetworkEvent], for driver: NodeDriver) {}
  func interfacesChanged(_ interfaces: OwnInterfaces, for driver: NodeDriver) {}
  func report(to snapshot: inout Snapshot) {}
}
