// Encodes the request and decodes the response of grpc.health.v1.Health/Check. The request has one string field and the
// response one enum field (grpc/health/v1/health.proto).

import Protocols

/// The messages of gRPC's health checking protocol.
package enum GRPCHealth {
  package static let path = "/grpc.health.v1.Health/Check"
  /// The size limit of a response message in bytes. A normal response has two bytes, plus any unknown fields.
  package static let maximumMessage = 4096

  /// `HealthCheckRequest` in its frame: a byte for "not compressed", four for the length, and the message.
  package static func request(service: String) -> [UInt8] {
    var message = ProtobufMessage()
    if !service.isEmpty { message.add(1, service.utf8) }
    return message.frame
  }

  /// Returns the failure that a framed `HealthCheckResponse` indicates, or nil if its status is SERVING.
  package static func fault(in frame: [UInt8]) -> ProbeOutcome? {
    let content: ArraySlice<UInt8>
    do throws(GRPCFrameFault) {
      content = try ProtobufMessage.content(ofFrame: frame)
    } catch {
      switch error {
      case .incomplete: return .malformed("incomplete message")
      case .compressed: return .malformed("a compressed message, which was not asked for")
      case .several: return .malformed("not exactly one message")
      }
    }
    guard let fields = ProtobufMessage.fields(of: content) else { return .malformed("not a message of grpc.health.v1") }
    var status: UInt64 = 0
    for case (1, .number(let value)) in fields { status = value }
    switch status {
    case 1: return nil
    case 0: return .unexpected("status UNKNOWN")
    case 2: return .unexpected("NOT_SERVING")
    case 3: return .unexpected("SERVICE_UNKNOWN")
    default: return .unexpected("status \(status)")
    }
  }

  /// Returns the probe failure for a gRPC status code other than OK.
  package static func fault(ofStatus code: Int, service: String) -> ProbeOutcome {
    switch code {
    case 5: .unexpected("the server has no service \(service) (NOT_FOUND)")
    case 12: .unexpected("the server has no health service (UNIMPLEMENTED)")
    default: .unexpected("gRPC status \(GRPCStatus.name(of: code))")
    }
  }

}
