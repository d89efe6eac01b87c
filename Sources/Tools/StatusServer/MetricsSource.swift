// Fetches the agent's metrics on demand; concurrent requests share one fetch.

import Control

/// Asks an agent for its numbers.
struct MetricsSource: Sendable {
  private let client: ControlClient
  private let shared = SharedFetch<String>(lifetime: .milliseconds(100))

  /// - Parameter path: The control socket.
  init(path: String) {
    var client = ControlClient(path: path)
    client.patience = AgentView.patience
    self.client = client
  }

  /// The text for Prometheus, even if the agent does not answer.
  func text() async -> String {
    await shared.value { [client] () -> String in
      do throws(ControlError) {
        return Metrics.text(try client.stats())
      } catch {
        return Metrics.text(silentBecause: error.description)
      }
    }
  }
}
