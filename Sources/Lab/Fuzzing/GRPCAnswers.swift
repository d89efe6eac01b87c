// What a gRPC server answers to a probe, layer by layer: protobuf, the health service's message, and HTTP/2.

import Base
import Health
import NIOCore
import Probes
import Protocols

enum GRPCAnswers {
  /// Promises that the fields are written as a message that is no longer and reads the same, also out of its frame.
  static func feed(protobuf bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard let fields = ProtobufMessage.fields(of: bytes[...]), !fields.isEmpty else { return false }
    var written = ProtobufMessage()
    for (field, value) in fields {
      switch value {
      case .number(let number): written.add(field, number)
      case .bytes(let content): written.add(field, content)
      }
    }
    try promise(written.bytes.count <= bytes.count, "\(bytes.count) bytes became \(written.bytes.count)")
    let again = (try? ProtobufMessage.content(ofFrame: written.frame)).flatMap { ProtobufMessage.fields(of: $0) }
    // Zero is what is left out.
    let kept = fields.filter { $0.value != .number(0) }
    try promise(kept.map { $0.field }, readsBackAs: again?.map { $0.field })
    try promise(kept.map { $0.value }, readsBackAs: again?.map { $0.value })
    return true
  }

  /// Promises that a service passes only by a whole frame, and that the last status in a frame is the one that counts.
  static func feed(health frame: [UInt8]) throws(BrokenPromise) -> Bool {
    if let fault = GRPCHealth.fault(in: frame) {
      try promise(isOneLine: "\(fault)")
      return false
    }
    try promise(GRPCHealth.fault(in: Array(frame.dropLast())) != nil, "a frame passes without its last byte")
    try promise(GRPCHealth.fault(in: frame + frame) != nil, "two frames pass")
    let message = Array(frame.dropFirst(5)) + [0x08, 0x02]
    let length = UInt32(message.count).bigEndianBytes
    let later = GRPCHealth.fault(in: [0] + length + message)
    try promise(later == .unexpected("NOT_SERVING"), "a later NOT_SERVING became \(later, default: "good")")
    return true
  }

  /// The first byte chooses the portions in which the answer arrives. Promises that they make no difference to whether the
  /// service passes, that there is a verdict and none after the end, and that each fits into a line.
  static func feed(stream bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard let first = bytes.first else { return false }
    let whole = try passes(bytes.dropFirst(), portion: bytes.count)
    let cut = try passes(bytes.dropFirst(), portion: Int(first) + 1)
    try promise(whole == cut, "passing went from \(whole) to \(cut) in portions of \(Int(first) + 1)")
    return whole
  }

  private static func passes(_ answer: ArraySlice<UInt8>, portion: Int) throws(BrokenPromise) -> Bool {
    let target = Target.endpoint(Endpoint(address: IPAddress(v4: 0x7f00_0001), port: 50051))
    let listener = ProbeListener()
    let probe = GRPCProbe(target: target, authority: "localhost", service: "shop")
    let connection = GRPCConnection(probe, deadline: TimeAmount.seconds(1), owner: listener)
    let verdicts = try listener.hear(answer, portion: portion, connection.configure)
    for verdict in verdicts {
      switch verdict {
      case .answered(let outcome?), .failed(let outcome): try promise(isOneLine: "\(outcome)")
      case .answered(nil): break
      }
    }
    return verdicts.first == .answered(nil)
  }
}
