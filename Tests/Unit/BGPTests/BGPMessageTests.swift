// What is read from a router, and what is refused.

import BGP
import Base
import Testing

@Suite("BGP messages")
struct BGPMessageTests {
  private func read(_ bytes: [UInt8]) throws(BGPNotification) -> BGPMessage? {
    var stream = BGPStream()
    stream.append(bytes)
    return try stream.next()
  }

  @Test("an OPEN is read across its parameters, and unknown capabilities are ignored")
  func open() throws {
    let expected = BGPOpen(autonomousSystem: 65000, holdSeconds: 90, identifier: 0xc000_0201)
    #expect(try read(Router.open) == .open(expected))
  }

  @Test("an AS of four bytes is read from its capability, also with the lengths of RFC 9072")
  func fourBytes() throws {
    var expected = BGPOpen(autonomousSystem: 4_200_000_000, holdSeconds: 3, identifier: 1)
    (expected.families, expected.hasRouteRefresh) = ([.v4], false)
    #expect(try read(frame("01 04 5ba0 0003 00000001 08 0206 4104fa56ea00")) == .open(expected))
    #expect(try read(frame("01 04 5ba0 0003 00000001 ff ff 0009 02 0006 4104fa56ea00")) == .open(expected))
  }

  @Test("messages may arrive byte by byte")
  func portions() throws {
    var (stream, messages): (BGPStream, [BGPMessage]) = (BGPStream(), [])
    for byte in Router.keepalive + frame("02 0000 0000") + frame("05 0002 00 01") + frame("05 0001 00 80") {
      stream.append([byte])
      while let message = try stream.next() { messages.append(message) }
    }
    #expect(messages == [.keepalive, .update([0, 0, 0, 0]), .routeRefresh(.v6), .routeRefresh(nil)])
  }

  private static let malformed: [([UInt8], String)] = [
    (Array("SSH-2.0-OpenSSH_9.2p1\r\n".utf8), "01 01"),
    (hex("ffffffff ffffffff ffffffff ffffffff 1001 02"), "01 02 1001"),
    (hex("ffffffff ffffffff ffffffff ffffffff 0000 04"), "01 02 0000"),
    (frame("04 00"), "01 02 0014"),
    (frame("03 06"), "01 02 0014"),
    (frame("09"), "01 03 09"),
    (frame("01 03 fde8 005a c0000201 00"), "02 01 0004"),
    (frame("01 04 fde8 005a c0000201 05 0200"), "02 00"),
    (frame("01 04 fde8 005a c0000201 06 0204 4104fde8"), "02 00"),
    (frame("01 04 fde8 005a c0000201 02 0100"), "02 04"),
  ]

  @Test("a malformed message ends the session with the notification for it", arguments: malformed)
  func refusal(bytes: [UInt8], notification: String) {
    var bench = Bench()
    bench.connect()
    #expect(bench.handle(.received(bytes)) == [.send(frame("03" + notification)), .close])
    #expect(bench.error.hasPrefix("rejected a message of the router: "))
  }

  @Test("communities read back", arguments: ["65000:1", "0:0", "4200000000:1:2", "no-export", "graceful-shutdown"])
  func community(text: String) throws {
    #expect(try BGPCommunity(text).description == text)
  }

  @Test("what is no community is refused", arguments: ["", "1", "1:", "+1:2", "65536:1", "1:2:3:4", "1:2:4294967296"])
  func noCommunity(text: String) {
    #expect(throws: UnreadableText.self) { try BGPCommunity(text) }
  }
}
