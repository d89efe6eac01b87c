// Fetches the agent's metrics on demand; concurrent requests share one fetch.

import Control
import System

/// Asks an agent for its numbers.
actor MetricsSource {
  /// For how long an answer serves others.
  private static let lifetime = Duration.milliseconds(100)

  private let client: ControlClient
  private var last: (text: String, at: ContinuousClock.Instant)?
  private var request: Task<String, Never>?

  /// - Parameter path: The control socket.
  init(path: String) {
    var client = ControlClient(path: path)
    client.patience = AgentView.patience
    self.client = client
  }

  /// The text for Prometheus, even if the agent does not answer.
  func text() async -> String {
    if let last, .now - last.at < Self.lifetime { return last.text }
    if let request { return await request.value }
    let request = Task { [client] in await Self.ask(client) }
    self.request = request
    let text = await request.value
    self.request = nil
    last = (text, .now)
    return text
  }

  /// Asks on a thread of its own, because the client waits.
  private static func ask(_ client: ControlClient) async -> String {
    await withCheckedContinuation { continuation in
      let isStarted = SideThread.start {
        do throws(ControlError) {
          continuation.resume(returning: Metrics.text(try client.stats()))
        } catch {
          continuation.resume(returning: Metrics.text(silentBecause: error.description))
        }
      }
      if !isStarted { continuation.resume(returning: Metrics.text(silentBecause: "no thread is left to ask with")) }
    }
  }
}
