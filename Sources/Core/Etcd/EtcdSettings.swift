// Where etcd is, and how it is spoken with.

import Base
import Protocols

/// An etcd cluster that serves as the arbiter.
package struct EtcdSettings: Codable, Hashable, Sendable {
  /// Its members, as far as they are named. One after the other is tried.
  package var endpoints: [Endpoint]
  /// How TLS is spoken with all of them; nil for not at all.
  package var tls: TLSSettings?
  /// How long a vote lives whose holder has fallen silent, 1 s or more. etcd makes it longer than its own elections
  /// take.
  package var span: Duration = defaultSpan

  package init(endpoints: [Endpoint], tls: TLSSettings? = nil) { (self.endpoints, self.tls) = (endpoints, tls) }

  package static let defaultSpan: Duration = .seconds(2)
  package static let defaultPort: UInt16 = 2379
}
