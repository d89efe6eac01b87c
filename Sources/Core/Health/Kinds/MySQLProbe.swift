// The settings of a MySQL or MariaDB probe. It always logs in, because the server counts an aborted handshake against
// the client's host.

import Protocols

/// The login to a MySQL or MariaDB server, and the role and Galera state that the server must have.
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
  /// The TLS settings, or nil for no TLS.
  package var tls: TLSSettings?
  /// The required replication role, or nil to accept either.
  package var role: DatabaseRole?
  /// The required Galera state, or nil if none is required.
  package var galera: Galera?
  /// Whether the database connection stays open between attempts.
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
