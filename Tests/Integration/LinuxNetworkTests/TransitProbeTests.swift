// The frames by which a successor tries the path of a drain.

import Base
import LinuxNetwork
import Testing

@Suite struct TransitProbeTests {
  @Test(arguments: ["10.0.0.5", "2001:db8::5"])
  func `a question and its answer read back, and no part of one does`(address: String) throws {
    let (old, new) = (HardwareAddress(virtualRouter: 1, .v4), HardwareAddress(virtualRouter: 2, .v4))
    let vip = try #require(IPAddress(address))
    let question = TransitProbe(to: .broadcast, from: new, vip: vip, token: 0xfeed_0001, interface: 3)
    let answer = question.answer(from: old)
    #expect(answer.isAnswer && answer.destination == new && answer.source == old)
    for probe in [question, answer] {
      let frame = probe.frame
      #expect(TransitProbe(frame: frame) == probe)
      #expect(frame.indices.allSatisfy { TransitProbe(frame: Array(frame[..<$0])) == nil })
      var otherPort = frame
      otherPort[frame.count - 17] ^= 1
      #expect(TransitProbe(frame: otherPort) == nil)
    }
  }
}
