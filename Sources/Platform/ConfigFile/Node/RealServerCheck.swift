// A host that has a virtual address on `lo` is a real server of a balancer. The gate closes the address there, unless the
// group says that this is meant. Only the host can tell, not the file.

import Base
import Settings

/// Finds virtual addresses that a host has as a real server.
package enum RealServerCheck {
  /// What is wrong with a group on this host, a sentence for each address; the way out is `suggestion`.
  ///
  /// - Parameter quiet: The addresses that this host has on interfaces without neighbours, and those interfaces.
  package static func problems(of group: GroupSettings, in settings: ClusterSettings, quiet: [IPAddress: String])
    -> [String]
  {
    guard settings.isGated, !group.delivery.isDirectReturn, group.priorities[settings.here] != nil else { return [] }
    return group.virtualAddresses.compactMap { virtual in
      guard let interface = quiet[virtual.address], interface != virtual.interface else { return nil }
      return "this host has \(virtual.address) on \(interface), too, and the gate drops what a balancer sends to it"
    }
  }

  package static let suggestion = "write `direct-return: true` in the group, or remove the address"

  /// The same as warnings.
  ///
  /// - Parameter path: The configuration's own file.
  package static func check(
    _ configuration: NodeConfiguration,
    at path: String,
    quiet: [IPAddress: String]
  ) -> [Diagnostic] {
    configuration.settings.groups.flatMap { group in
      problems(of: group, in: configuration.settings, quiet: quiet).map { problem in
        Diagnostic(
          file: path,
          position: .wholeFile,
          severity: .warning,
          message: "group \(quoted(group.name)): \(problem)",
          suggestion: suggestion
        )
      }
    }
  }
}
