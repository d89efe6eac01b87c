// gRPC's message framing and status codes (github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md).

import Base

/// What stands in a gRPC stream is not one message.
package enum GRPCFrameFault: Error, Hashable {
  case incomplete, compressed, several
}

extension ProtobufMessage {
  /// The message with what comes before it in a gRPC stream: a byte for "not compressed", and four for the length.
  package var frame: [UInt8] { [0] + UInt32(truncatingIfNeeded: bytes.count).bigEndianBytes + bytes }

  /// The one message of a gRPC stream.
  package static func content(ofFrame frame: [UInt8]) throws(GRPCFrameFault) -> ArraySlice<UInt8> {
    guard frame.count >= 5 else { throw .incomplete }
    guard frame[0] == 0 else { throw .compressed }
    guard frame[1...4].reduce(0, { $0 << 8 | Int($1) }) == frame.count - 5 else { throw .several }
    return frame[5...]
  }
}

/// The codes in the `grpc-status` trailer.
package enum GRPCStatus {
  /// What a status is called, or its number.
  package static func name(of code: Int) -> String {
    names.indices.contains(code) ? names[code] : "\(code)"
  }

  /// github.com/grpc/grpc/blob/master/doc/statuscodes.md
  private static let names = [
    "OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND", "ALREADY_EXISTS",
    "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE", "UNIMPLEMENTED",
    "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED",
  ]
}
