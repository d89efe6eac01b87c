// The two messages of grpc.health.v1.Health/Check and what the answers mean: one message has one text, the other one
// number (grpc/health/v1/health.proto).

import Protocols

/// The words of gRPC's health service.
package enum GRPCHealth {
  package static let path = "/grpc.health.v1.Health/Check"
  /// The longest message that is read; an answer has two bytes, unknown fields aside.
  package static let maximumMessage = 4096

  /// `HealthCheckRequest` in its frame: a byte for "not compressed", four for the length, and the message.
  package static func request(service: String) -> [UInt8] {
    var message = ProtobufMessage()
    if !service.isEmpty { message.add(1, service.utf8) }
    return message.frame
  }

  /// What is wrong with a framed `HealthCheckResponse`; nil when it says that the service serves.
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

  /// What a gRPC status other than OK says about the service.
  package static func fault(ofStatus code: Int, service: String) -> ProbeOutcome {
    switch code {
    case 5: .unexpected("the server has no service \(service) (NOT_FOUND)")
    case 12: .unexpected("the server has no health service (UNIMPLEMENTED)")
    default: .unexpected("gRPC status \(GRPCStatus.name(of: code))")
    }
  }

}
