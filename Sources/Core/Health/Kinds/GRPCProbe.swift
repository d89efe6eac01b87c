// The settings of a gRPC probe, which calls the standard method grpc.health.v1.Health/Check
// (github.com/grpc/grpc/blob/master/doc/health-checking.md).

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

  /// A description for display, such as `shop.Orders at 192.0.2.1:50051 with TLS`.
  package var question: String {
    "\(service.isEmpty ? "" : service + " at ")\(target)\(tls == nil ? "" : " with TLS")"
  }
}
