// Requests and responses of the HTTP library, without a connection.

import HTTPTypes
import HummingbirdCore
import NIOConcurrencyHelpers
import NIOCore

func request(_ method: HTTPRequest.Method, _ path: String, _ headers: HTTPFields = [:]) -> Request {
  Request(
    head: HTTPRequest(method: method, scheme: nil, authority: nil, path: path, headerFields: headers),
    body: RequestBody(buffer: ByteBuffer())
  )
}

/// The body, or its beginning where it goes on: as much as is written in so many pieces.
func text(of response: Response, pieces: Int = .max) async throws -> String {
  let collected = NIOLockedValueBox<[String]>([])
  do {
    try await response.body.write(Collector(collected: collected, limit: pieces))
  } catch is Collector.Enough {}
  return collected.withLockedValue { $0.joined() }
}

private struct Collector: ResponseBodyWriter {
  struct Enough: Error {}

  let collected: NIOLockedValueBox<[String]>
  let limit: Int

  mutating func write(_ buffer: ByteBuffer) async throws {
    let count = collected.withLockedValue {
      $0.append(String(buffer: buffer))
      return $0.count
    }
    guard count < limit else { throw Enough() }
  }

  consuming func finish(_ trailingHeaders: HTTPFields?) async throws {}
}
