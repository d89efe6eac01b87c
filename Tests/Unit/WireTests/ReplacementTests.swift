// The blocks about outdated files.

import Base
import Heartbeats
import Testing

@testable import Wire

@Test(arguments: [0, 1, 500], [false, true])
func `a replacement notice fits a datagram and omits no address`(count: Int, isV6: Bool) throws {
  let addresses = (0..<count).map { (n: Int) in isV6 ? IPAddress(v6: UInt128(n * 2)) : IPAddress(v4: UInt32(n * 2)) }
  let notice = ReplacementNotice(keeping: addresses)
  var heartbeat = example(groups: 0)
  heartbeat.standing = .current
  heartbeat.replacement = notice
  let coder = try codec((7, secret))
  let bytes = coder.encode(heartbeat)
  #expect(try coder.decode(bytes) == heartbeat)
  #expect(bytes.count == heartbeat.encodedSize)
  #expect(bytes.count <= Heartbeat.longest)
  #expect(addresses.allSatisfy { notice.kept.contains($0) })
}

@Test func `a later release can append to a replacement notice without addresses`() throws {
  let coder = try codec((7, secret))
  let start = Array(coder.encode(example(groups: 0)).dropLast(KeyRing.macSize))
  let block: [UInt8] = [BlockType.replacement.rawValue, 0, 2, 0xa5, 0xa5]
  let heartbeat = try coder.decode(signed(start + block, coder))
  #expect(heartbeat.replacement?.kept == AddressSpans())
}
