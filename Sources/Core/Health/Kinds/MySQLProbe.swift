// The settings of a MySQL or MariaDB probe. It always logs in, because the server counts an aborted handshake against
// the client's host.

import Base
import Protocols

/// The login to a MySQL or MariaDB server, and the role and Galera state that the server must have.
package struct MySQLProbe: Codable, Hashable, Sendable {
  /// The states in which a Galera node passes, as part of the primary component.
  package enum Galera: String, Codable, Hashable, Sendable, CaseIterable {
    case synced
    case syncedOrDonor = "synced-or-donor"
  }

  /// The prober's own user, whom the server recognises on its Unix socket without a password.
  package static let defaultUser = "baton-prober"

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

extension MySQLProbe: Probing {
  package static let traits = ProbeTraits(
    name: "mysql",
    tag: [10],
    subject: .database(programs: ["mysqld", "mariadbd"], allowsBareConnections: false),
    hasPublicArguments: true
  )

  package var summary: String {
    "\(target)\(role.map { " as \($0.rawValue)" } ?? "")" + (galera.map { ", Galera \($0.rawValue)" } ?? "")
  }

  package var readable: String { "MySQL \(summary)" }
  package var noticesEnd: Bool { isHeld }
  package var asksRole: Bool { role != nil || galera != nil }
  package var contact: ProbeContact? { ProbeContact(target: target, tls: tls, passwordFile: passwordFile, role: role) }
  package var fingerprint: Fields { Fields(target, user, passwordFile, tls, role?.rawValue, galera?.rawValue, isHeld) }

  package mutating func move(to endpoint: Endpoint) -> ProbeSpecification.Kind? {
    target = .endpoint(endpoint)
    return .mysql(self)
  }
}
