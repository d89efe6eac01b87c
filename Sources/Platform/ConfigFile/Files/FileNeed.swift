// The most file descriptors that batond needs. Each connection, timer, pipe and watched process takes one.

import Health
import Settings

extension NodeConfiguration {
  /// An upper bound that is good enough to set a limit by.
  package var openFiles: Int {
    let probes = settings.distinctProbes.reduce(0) { $0 + $1.kind.openFiles }
    let hooks = settings.groups.count { !$0.hooks.isEmpty } * Self.filesOfCommand * 2
    let providers = settings.groups.count { $0.delivery.provider != nil } * Self.filesOfCommand
    let ports = settings.groups.count { $0.delivery.healthPort != nil }
    let health = ports == 0 ? 0 : ports + Self.filesOfHealthClients
    return Self.ownFiles + settings.node.addresses.count * 2 + probes + hooks + health + providers
  }

  /// Threads with their event queues and timers, the kernel's tables, and 64 clients of the control socket.
  private static let ownFiles = 128
  /// 64 connections to health ports, the next one, and what wakes their thread.
  private static let filesOfHealthClients = 66
  /// The process, its three pipes and what stops it.
  fileprivate static let filesOfCommand = 8
}

extension ProbeSpecification.Kind {
  fileprivate var openFiles: Int {
    switch self {
    case .exec: NodeConfiguration.filesOfCommand
    case .watch(let watch): watch.settings.needs.descriptors
    // A service probe has its persistent connection and the next one.
    default: 2
    }
  }
}
