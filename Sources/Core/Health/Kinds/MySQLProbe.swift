// What a probe asks of MySQL and MariaDB. It always logs in, since the server counts a connection that ends within the
// handshake against the host that it came from.

import Protocols

/// A login to a MySQL or MariaDB server, and what must be so there.
package struct MySQLProbe: Codable, Hashable, Sendable {
  /// The states in which a Galera node passes, as part of the primary component.
  package enum Galera: String, Codable, Hashable, Sendable, CaseIterable {
    case synced
    case syncedOrDonor = "synced-or-donor"
  }

  /// The prober's own user, whom the server recognises on its Unix socket without a password.
  package static let defaultUser: String = "baton-prober"

  package var target: Target
  package var user: String
  /// The file with the password, read for each new connection; nil for no password.
  package var passwordFile: String?
  /// How TLS is spoken; nil when it is not.
  package var tls: TLSSettings?
  /// The part that the server must play; nil when either will do.
  package var role: DatabaseRole?
  /// The state that the server must have in its Galera cluster; nil when that is not asked.
  package var galera: Galera?
  /// Whether the session stays open between attempts.
  package var isHeld: Bool

  package init(
    target: Target,
    user: String = defaultUser,
    passwordFile: String? = nil,
    tls: TLSSettings? = nil,
    role: DatabaseRole? = nil,
    galera: Galera? = nil,
    isHeld: Bool = true
  ) {
    self.target = target
    self.user = user
    self.passwordFile = passwordFile
    self.tls = tls
    self.role = role
    self.galera = galera
    self.isHeld = isHeld
  }
}
