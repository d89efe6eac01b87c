// How many files batond has open at once at most: every connection, timer, pipe and watched process is one.

import Health
import Settings

extension NodeConfiguration {
  /// An upper bound that is good enough to set a limit by.
  package var openFiles: Int {
    let probes = settings.questions.reduce(0) { $0 + $1.specification.kind.openFiles }
    let hooks = settings.groups.count { !$0.hooks.isEmpty } * Self.filesOfCommand * 2
    let providers: Int = settings.groups.count { $0.delivery.provider != nil } * Self.filesOfCommand
    let ports: Int = settings.groups.count { $0.delivery.healthPort != nil }
    let health: Int = ports == 0 ? 0 : ports + Self.filesOfHealthClients
    return Self.ownFiles + settings.node.addresses.count * 2 + probes + hooks + health + providers
  }

  /// Threads with their event queues and timers, the kernel's tables, and 64 clients of the control socket.
  private static let ownFiles = 128
  /// 64 connections to health ports, the next one, and what wakes their thread.
  private static let filesOfHealthClients: Int = 66
  /// The process, its three pipes and what stops it.
  fileprivate static let filesOfCommand = 8
}

extension ProbeSpecification.Kind {
  fileprivate var openFiles: Int {
    switch self {
    case .exec: NodeConfiguration.filesOfCommand
    case .watch(.process(let watch)): if case .name(_, let minimum) = watch.source { minimum + 3 } else { 4 }
    case .watch(.gateway(let watch)): watch.targets.count
    // One connection that stands, or a look, and the next one.
    case .tcp, .udp, .dns, .redis, .postgres, .mysql, .http, .grpc, .watch: 2
    }
  }
}
