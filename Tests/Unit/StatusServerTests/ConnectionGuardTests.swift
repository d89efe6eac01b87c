// The limits of a connection, without a socket.

import HTTPTypes
import NIOCore
import NIOEmbedded
import NIOHTTP1
import NIOHTTPTypes
import Testing

@testable import StatusServer

@Suite("Limits of HTTP connections")
struct ConnectionGuardTests {
  private let connections = ConnectionCount()

  private func connect() throws -> EmbeddedChannel {
    let channel = EmbeddedChannel(handler: ConnectionGuard(connections))
    try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 7113)).wait()
    return channel
  }

  private func head(_ headers: HTTPFields = [:]) -> HTTPRequestPart {
    .head(HTTPRequest(method: .post, scheme: nil, authority: nil, path: "/", headerFields: headers))
  }

  private func statuses(of channel: EmbeddedChannel) throws -> [Int] {
    var statuses: [Int] = []
    while let part = try channel.readOutbound(as: HTTPResponsePart.self) {
      if case .head(let response) = part { statuses.append(response.status.code) }
    }
    return statuses
  }

  @Test(arguments: [0, 1], [false, true])
  func `a body over the limit is refused before the request has an effect`(excess: Int, isChunked: Bool) throws {
    let (channel, size) = (try connect(), ConnectionGuard.sizeLimit + excess)
    try channel.writeInbound(head(isChunked ? [.transferEncoding: "chunked"] : [.contentLength: "\(size)"]))
    for count in [1, size - 1] {
      try channel.writeInbound(HTTPRequestPart.body(ByteBuffer(repeating: 0, count: count)))
    }
    try channel.writeInbound(HTTPRequestPart.end(nil))
    #expect(try statuses(of: channel) == (excess == 0 ? [] : [413]))
    #expect(try (channel.readInbound(as: HTTPRequestPart.self) != nil) == (excess == 0))
  }

  @Test func `a refusal follows the answer to an earlier request`() throws {
    let channel = try connect()
    for part in [head(), .end(nil)] { try channel.writeInbound(part) }
    channel.pipeline.fireErrorCaught(HTTPParserError.headerOverflow)
    #expect(try statuses(of: channel).isEmpty)
    for part in [HTTPResponsePart.head(HTTPResponse(status: .ok)), .end(nil)] { try channel.writeOutbound(part) }
    #expect(try statuses(of: channel) == [200, 431])
  }

  @Test func `a connection past the limit is told so, and takes no place`() throws {
    for _ in 1..<ConnectionGuard.connectionLimit { _ = connections.admit() }
    let last = try connect()
    #expect(try statuses(of: last).isEmpty)
    for _ in 0..<2 {
      let surplus = try connect()
      #expect(try statuses(of: surplus) == [503])
      _ = try surplus.finish(acceptAlreadyClosed: true)
    }
    _ = try last.finish()
    #expect(try statuses(of: connect()).isEmpty)
  }
}
