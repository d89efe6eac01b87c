// A socket that is flooded is read by the clock, and any other as soon as something comes.

import Base
import NIOCore
import NIOEmbedded
import Testing

@testable import Agent

@Suite("Floods of datagrams")
struct DatagramsTests {
  private let start = Instant(nanoseconds: 5_000_000_000)

  /// Whether datagrams that come one by one for a second are ever taken for a flood.
  private func isFlood(perSecond rate: Int) -> Bool {
    var influx = RateMeter()
    return (0..<rate).contains { number in
      influx.note(1, at: start + .seconds(1) / rate * number)
      return influx.isFlood
    }
  }

  @Test func `what peers send is no flood, and ten thousand datagrams a second are one`() {
    #expect(!isFlood(perSecond: 7_000))
    #expect(isFlood(perSecond: 10_000))
    var influx = RateMeter()
    influx.note(60, at: start)
    #expect(!influx.isFlood)
  }

  @Test func `a flood is forgotten in ten milliseconds, however much it was`() {
    var influx = RateMeter()
    influx.note(1_000_000, at: start)
    #expect(influx.isFlood)
    influx.note(1, at: start + .milliseconds(10))
    #expect(!influx.isFlood)
  }

  /// A socket at which some datagrams wait whenever it is read.
  private final class Socket: ChannelOutboundHandler {
    typealias OutboundIn = NIOAny

    let channel = EmbeddedChannel()
    var waiting = 0
    /// How often it was read, and how often it was to be watched.
    private(set) var (drains, watches) = (0, 0)

    init() throws {
      let loop = channel.embeddedEventLoop
      let reader = PendingDatagramReader(clock: { Instant(nanoseconds: Int64(loop.now.uptimeNanoseconds)) }) {
        [unowned self] in
        drains += 1
        return waiting
      }
      try channel.pipeline.syncOperations.addHandlers(self, reader)
      try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 7112)).wait()
    }

    func read(context: ChannelHandlerContext) { watches += 1 }

    /// What NIO does when something has come.
    func wake(for count: Int) {
      waiting = count
      channel.pipeline.fireChannelReadComplete()
      channel.read()
    }

    func pass(milliseconds: Int64) { channel.embeddedEventLoop.advanceTime(by: .milliseconds(milliseconds)) }
  }

  @Test func `a socket is read each millisecond while a flood lasts, and watched before and after`() throws {
    let socket = try Socket()
    socket.wake(for: 3)
    #expect(socket.watches == 1)
    socket.wake(for: 100)
    socket.pass(milliseconds: 50)
    #expect(socket.watches == 1 && socket.drains == 2 + 50)
    socket.waiting = 0
    socket.pass(milliseconds: 50)
    #expect(socket.watches == 2 && socket.drains < 2 + 50 + 10)
  }

  @Test func `there is no pause while more comes than is read at once`() throws {
    let socket = try Socket()
    socket.wake(for: 256)
    #expect(socket.watches == 1)
  }

  @Test func `a socket that is closed in a flood is not read again`() throws {
    let socket = try Socket()
    socket.wake(for: 100)
    socket.channel.close(promise: nil)
    socket.pass(milliseconds: 5)
    #expect(socket.drains == 1)
  }
}
