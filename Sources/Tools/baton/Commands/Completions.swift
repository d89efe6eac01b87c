// Completes the names in a cluster. It runs on a key press, so it times out quickly and then proposes nothing.

import ArgumentParser
import Control

extension CompletionKind {
  static let groups = names { $0.groups.map(\.name) }
  static let nodes = names { $0.nodes.map(\.name) }
  /// The probes' names, with their groups'.
  static let probes = names { status in
    status.groups.flatMap { group in group.probes.map { "\(group.name)/\($0.name)" } }
  }

  /// The virtual services' names, with their groups'.
  static let services = asking { client, _ throws(ControlError) in
    try client.services().groups.flatMap { group in group.services.map { "\(group.name)/\($0.name)" } }
  }
  /// The servers of the service that the line names.
  static let servers = asking { client, words throws(ControlError) in
    let services = try client.services().groups.flatMap { group in
      group.services.filter { words.contains($0.name) || words.contains("\(group.name)/\($0.name)") }
    }
    return services.flatMap(\.servers).map(\.name)
  }

  private static func names(_ read: @escaping @Sendable (StatusReport) -> [String]) -> CompletionKind {
    asking { client, _ throws(ControlError) in read(try client.status()) }
  }

  /// - Parameter read: Asks for what can stand next, given the words of the line.
  private static func asking(
    _ read: @escaping @Sendable (ControlClient, [String]) throws(ControlError) -> [String]
  ) -> CompletionKind {
    .custom { words, _, _ in
      var client = ControlClient(path: ControlSocket.path(in: ControlSocket.clientDirectory(option: nil)))
      client.patience = .milliseconds(500)
      return (try? read(client, words)) ?? []
    }
  }
}
