// Without free descriptors accept(2) fails, and the listening socket stays readable. NIO's `AcceptBackoffHandler` only
// delays the next read, but the failed one stays pending, so the event loop would spin.

import NIOCore

/// Stops watching a listening socket for a moment after an error.
package final class AcceptPause: ChannelInboundHandler {
  package typealias InboundIn = any Channel

  private static let length: TimeAmount = .milliseconds(100)

  package init() {}

  package func errorCaught(context: ChannelHandlerContext, error: any Error) {
    let channel: any Channel = context.channel
    try? channel.syncOptions?.setOption(.autoRead, value: false)
    context.eventLoop.scheduleTask(in: Self.length) { _ = channel.setOption(.autoRead, value: true) }
  }
}
