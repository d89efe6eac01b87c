// A DNS query over TCP, for a response that is too large for UDP (RFC 7766).

import Protocols

/// The conversation with a name server, which is over after the first response.
package struct DNSDialogue: Dialogue {
  private let probe: DNSProbe
  private let query: DNSQuery
  private var bytes: [UInt8] = []
  package let closingBytes: [UInt8] = []

  package init(_ probe: DNSProbe, id: UInt16) {
    self.probe = probe
    query = DNSQuery(id: id, name: probe.name, type: probe.type)
  }

  package var faultSoFar: ProbeOutcome? { nil }

  package mutating func question() -> [UInt8] { query.bytesWithLength }

  package mutating func hear(_ bytes: some Collection<UInt8>) -> DialogueProgress {
    self.bytes += bytes
    guard self.bytes.count >= 2 else { return .incomplete }
    let end: Int = 2 + Int(self.bytes[0]) * 256 + Int(self.bytes[1])
    guard self.bytes.count >= end else { return .incomplete }
    guard let response: DNSResponse = try? query.response(in: self.bytes[2..<end]) else {
      return .complete(fault: .malformed("not DNS"), said: "\(end - 2) bytes")
    }
    return .complete(fault: probe.fault(in: response), said: "\(response.code), \(end - 2) bytes")
  }
}
