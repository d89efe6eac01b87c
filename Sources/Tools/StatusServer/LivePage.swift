// The page for those who look at it, and for those who go on looking. It is rendered once for all of them, and again
// only when something has changed.

import Control
import HTTPTypes
import HummingbirdCore
import struct HummingbirdCore.Response
import NIOCore
import Synchronization

/// Renders the page, and sends what changes of it.
final class LivePage: Sendable {
  /// The most viewers at once. Enough connections are left for health checks.
  static let viewerLimit = 256
  /// How soon a change is shown.
  private static let pace = Duration.milliseconds(200)
  /// After so many paces viewers hear something in any case, so that they can tell silence from a broken connection.
  private static let beat = 10

  private struct State {
    var viewers: [UInt64: AsyncStream<Page>.Continuation] = [:]
    var lastNumber: UInt64 = 0
    var rendered: (key: Key, page: Page)?
  }

  /// What a page depends on.
  private struct Key: Equatable {
    let revision: Int
    /// For how many seconds there has been no answer; nil while there are.
    let silence: Int64?

    init(_ view: AgentView, at now: ContinuousClock.Instant) {
      revision = view.revision
      silence = view.problem(at: now).map { _ in view.age(at: now).components.seconds }
    }
  }

  private let state = Mutex(State())
  /// Wakes `run`, which rests while there is no viewer.
  private let arrivals = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

  func page(of view: AgentView, at now: ContinuousClock.Instant = .now) -> Page {
    let key = Key(view, at: now)
    return state.withLock { state in
      if let rendered = state.rendered, rendered.key == key { return rendered.page }
      let page = Page(view, at: now)
      state.rendered = (key, page)
      return page
    }
  }

  /// Shows changes to all viewers until the task is cancelled.
  ///
  /// - Parameter look: What is known at the moment.
  func run(_ look: @Sendable () async -> AgentView) async {
    for await _ in arrivals.stream {
      var shown: Key?
      var rest: Int = 0
      while (try? await Task.sleep(for: Self.pace)) != nil {
        let viewers: [AsyncStream<Page>.Continuation] = state.withLock { Array($0.viewers.values) }
        if viewers.isEmpty { break }
        rest -= 1
        let view: AgentView = await look()
        let key = Key(view, at: .now)
        guard key != shown || rest <= 0 else { continue }
        (shown, rest) = (key, Self.beat)
        let page: Page = page(of: view)
        for viewer in viewers { viewer.yield(page) }
      }
    }
  }

  /// An answer that goes on: the parts that have changed, as server-sent events (HTML standard, section 9.2).
  ///
  /// - Parameters:
  ///   - view: What it begins with.
  ///   - isWanted: Whether it is wanted, and not only its head.
  func stream(from view: AgentView, isWanted: Bool) throws(Refusal) -> Response {
    let headers: HTTPFields = [.contentType: "text/event-stream"]
    guard isWanted else { return Response(status: .ok, headers: headers) }
    let pages: AsyncStream<Page> = try addViewer(view)
    return Response(
      status: .ok,
      headers: headers,
      body: ResponseBody { writer in
        var shown: Page?
        for await page in pages {
          let lines = page.changes(since: shown).text.utf8
            .split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
          shown = page
          let event: String = lines.map { "data: \(Substring($0))\n" }.joined() + "\n"
          try await writer.write(ByteBuffer(string: event))
        }
        try await writer.finish(nil)
      }
    )
  }

  private func addViewer(_ view: AgentView) throws(Refusal) -> AsyncStream<Page> {
    // A slow viewer skips to the newest page.
    let (pages, viewer) = AsyncStream.makeStream(of: Page.self, bufferingPolicy: .bufferingNewest(1))
    let number = state.withLock { state -> UInt64? in
      guard state.viewers.count < Self.viewerLimit else { return nil }
      state.lastNumber += 1
      state.viewers[state.lastNumber] = viewer
      return state.lastNumber
    }
    guard let number else {
      throw Refusal(
        .serviceUnavailable,
        Failure(.busy, "the limit of \(Self.viewerLimit) live viewers is reached", hint: "try again later")
      )
    }
    // This also runs if the connection breaks before the body is begun.
    viewer.onTermination = { [weak self] _ in self?.remove(viewer: number) }
    viewer.yield(page(of: view))
    arrivals.continuation.yield()
    return pages
  }

  private func remove(viewer number: UInt64) {
    _ = state.withLock { $0.viewers.removeValue(forKey: number) }
  }
}
