// The DNS probe sends a plain query, repeats it with EDNS if the response was truncated, and finally uses TCP.
//
// The plain query comes first because every server understands it, and nearly every response fits. So a server or a
// firewall that drops EDNS cannot fail a probe that has no need of it.

import Health
import NIOCore
import Protocols

struct DNSQuestion: DatagramQuestion {
  private let probe: DNSProbe
  private let query: DNSQuery
  private let usesEDNS: Bool

  init(_ probe: DNSProbe, usesEDNS: Bool = false) {
    self.probe = probe
    self.usesEDNS = usesEDNS
    query = DNSQuery(id: .random(in: 0...UInt16.max), name: probe.name, type: probe.type)
  }

  var bytes: [UInt8] { usesEDNS ? query.bytesWithEDNS : query.bytes }

  func judge(_ datagram: ByteBufferView) -> DatagramJudgement {
    do {
      guard let response: DNSResponse = try query.response(in: datagram) else { return .foreign }
      return judge(response: response)
    } catch {
      return .answer(fault: .malformed("not DNS"))
    }
  }

  private func judge(response: DNSResponse) -> DatagramJudgement {
    guard let fault: ProbeOutcome = probe.fault(in: response) else { return .answer(fault: nil) }
    guard usesEDNS else {
      let mayLackRecords: Bool = response.isTruncated && response.code == probe.expectedCode
      return mayLackRecords ? .askAgain(DNSQuestion(probe, usesEDNS: true)) : .answer(fault: fault)
    }
    // The plain query showed that records exist. If the EDNS response has none, the server has rejected EDNS, whatever
    // its response code, so TCP is next.
    guard response.isTruncated || response.matching == 0 else { return .answer(fault: fault) }
    return .askOverTCP(Conversation(probe))
  }
}
