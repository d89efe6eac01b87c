// The etcd client's streams, on a channel without a network.

import Base
import NIOCore
import NIOEmbedded
import Protocols
import Testing

@testable import Probes

@Suite struct EtcdConnectionTests {
  private let connection = EtcdConnection(to: Endpoint(address: IPAddress(v4: 0x7f00_0001), port: 2379), nil)
  private let channel = EmbeddedChannel()

  init() throws {
    try connection.configure(channel.pipeline.syncOperations)
    channel.connect(to: try SocketAddress(ipAddress: "127.0.0.1", port: 2379), promise: nil)
  }

  /// An HTTP/2 frame (RFC 9113, section 4.1).
  private func frame(_ type: UInt8, flags: UInt8 = 0, stream: UInt8, _ payload: some Collection<UInt8>) -> [UInt8] {
    [0, UInt8(payload.count >> 8), UInt8(payload.count & 0xff), type, flags, 0, 0, 0, stream] + payload
  }

  /// Starts a streaming call and delivers, in one read, settings, status 200, this answer and then `rest`.
  private func call(answeredWith answer: [UInt8], then rest: [UInt8] = []) -> [Result<Int, EtcdFault>] {
    var results: [Result<Int, EtcdFault>] = []
    connection.call("/call", ProtobufMessage().frame, isStream: true) { results.append($0.map(\.count)) }
    channel.embeddedEventLoop.run()
    var bytes = frame(4, stream: 0, []) + frame(1, flags: 4, stream: 1, [0x88])
    for start in stride(from: 0, to: answer.count, by: 16_384) {
      bytes += frame(0, stream: 1, answer[start...].prefix(16_384))
    }
    _ = try? channel.writeInbound(ByteBuffer(bytes: bytes + rest))
    _ = try? channel.finish(acceptAlreadyClosed: true)
    return results
  }

  private func message(of count: Int) -> ProtobufMessage {
    var message = ProtobufMessage()
    message.add(1, [UInt8](repeating: 0, count: count))
    return message
  }

  @Test func `a GOAWAY does not overtake the answer before it`() {
    let goAway = frame(7, stream: 0, [0, 0, 0, 1, 0, 0, 0, 0])
    #expect(call(answeredWith: message(of: 1).frame, then: goAway) == [.success(3)])
  }

  @Test func `an answer may be longer than the flow-control window`() {
    let answer = message(of: 400_000)
    #expect(call(answeredWith: answer.frame) == [.success(answer.bytes.count)])
  }

  @Test func `an answer is bounded`() {
    #expect(call(answeredWith: message(of: 4 << 20).frame) == [.failure(EtcdFault(text: "response too long"))])
  }

  @Test func `a call fails once if the connection ends before its stream is open`() {
    var results: [Result<ArraySlice<UInt8>, EtcdFault>] = []
    connection.call("/call", ProtobufMessage().frame) { results.append($0) }
    _ = try? channel.finish()
    #expect(results == [.failure(EtcdFault(text: "closed"))])
  }
}
