// The settings of a gRPC probe, which calls the standard method grpc.health.v1.Health/Check
// (github.com/grpc/grpc/blob/master/doc/health-checking.md).

import Base
import Protocols

package struct GRPCProbe: Codable, Hashable, Sendable {
  package var target: Target
  /// The TLS settings, or nil for cleartext HTTP/2 ("prior knowledge").
  package var tls: TLSSettings?
  /// The `:authority` of the request; by default the endpoint.
  package var authority: String
  /// The name of the service to check, or empty for the server as a whole.
  package var service: String

  package init(target: Target, tls: TLSSettings? = nil, authority: String, service: String = "") {
    self.target = target
    self.tls = tls
    self.authority = authority
    self.service = service
  }
}

extension GRPCProbe: Probing {
  package static let traits = ProbeTraits(
    name: "grpc",
    tag: [8],
    subject: .tcpService(allowsBareConnections: true),
    hasPublicArguments: true
  )

  package var summary: String { "\(service.isEmpty ? "" : service + " at ")\(target)\(tls == nil ? "" : " with TLS")" }
  package var readable: String { "gRPC \(summary)" }
  package var noticesEnd: Bool { true }
  package var contact: ProbeContact? { ProbeContact(target: target, tls: tls, passwordFile: nil, role: nil) }
  package var fingerprint: Fields { Fields(target, tls, authority, service) }

  package mutating func move(to endpoint: Endpoint) -> ProbeSpecification.Kind? {
    target = .endpoint(endpoint)
    return .grpc(self)
  }
}
