// What every client of gRPC does alike on HTTP/2, whatever it asks: the settings of its connection, the head of a call, and the window that
// an answer took (github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md).

import NIOCore
import NIOHPACK
import NIOHTTP2

extension NIOHTTP2Handler.ConnectionConfiguration {
  /// The most bytes of header fields in one answer.
  private static let maximumHeaders = 16 * 1024

  /// Those of a client.
  ///
  /// - Parameter window: How many bytes of an answer the server may send before any of them is given back.
  static func grpc(window: Int) -> Self {
    var configuration = Self()
    configuration.initialSettings = [
      HTTP2Setting(parameter: .enablePush, value: 0),
      HTTP2Setting(parameter: .maxHeaderListSize, value: maximumHeaders),
      HTTP2Setting(parameter: .initialWindowSize, value: window),
    ]
    // Servers ping to measure the path, perhaps once for each answer.
    configuration.controlFrameRateLimit.maximumCount = 10_000
    return configuration
  }
}

extension HPACKHeaders {
  /// The head of a call.
  static func grpc(_ path: String, at authority: String, overTLS isSecure: Bool) -> HPACKHeaders {
    HPACKHeaders([
      (":method", "POST"), (":scheme", isSecure ? "https" : "http"), (":path", path), (":authority", authority),
      ("te", "trailers"), ("content-type", "application/grpc"), ("user-agent", "baton"),
    ])
  }
}

extension HTTP2Frame {
  /// Gives back the window of the connection that a part of an answer took; nil when it took none.
  static func windowUpdate(after data: FramePayload.Data) -> HTTP2Frame? {
    let taken = data.data.readableBytes + (data.paddingBytes.map { $0 + 1 } ?? 0)
    return taken > 0 ? HTTP2Frame(streamID: .rootStream, payload: .windowUpdate(windowSizeIncrement: taken)) : nil
  }
}
