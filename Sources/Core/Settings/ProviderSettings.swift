// `provider:`, the program that moves a group's addresses in a cloud. Docs/Reference/Providers.md has its contract.

import Base
import Health

/// The action that a provider is asked for, passed as its last argument.
package enum ProviderAction: String, Hashable, Sendable, CaseIterable {
  /// Where are the addresses?
  case locate
  /// Point them at this host.
  case move
  /// Are the credentials good?
  case check
}

/// How far a group's provider has come on a node.
package enum ProviderStage: Hashable, Codable, Sendable {
  /// No run has ended yet.
  case untried
  case tried
  /// The node holds the group, and the cloud points at it.
  case placed
}

/// The provider of a group.
package struct ProviderSettings: Hashable, Codable, Sendable {
  /// The absolute path of the executable, and its arguments.
  package var arguments: [String]
  /// The user that runs it: a name in /etc/passwd, or `UID:GID`.
  package var user = "root"
  /// The addresses that the cloud moves. An empty list means the group's VIPs.
  package var addresses: [IPAddress] = []
  /// How long one run may take.
  package var timeout: Duration = .seconds(30)
  /// The time between two runs of `locate` on the master.
  package var interval: Duration = .seconds(30)
  /// The time between two runs of `check` on every node.
  package var checkInterval: Duration = .seconds(300)

  package init(arguments: [String]) { self.arguments = arguments }
}

extension ProviderSettings: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    bytes.write(arguments, user, addresses, timeout, interval, checkInterval)
  }
}

extension GroupSettings {
  /// The provider with the addresses that it moves, whether it names them or not.
  package var resolvedProvider: ProviderSettings? {
    guard var provider = delivery.provider else { return nil }
    if provider.addresses.isEmpty { provider.addresses = virtualAddresses.map(\.address) }
    return provider
  }
}
