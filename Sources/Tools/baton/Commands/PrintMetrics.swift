// `baton metrics`: the agent's numbers for Prometheus.

import ArgumentParser
import Control

struct PrintMetrics: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "metrics",
    abstract: "Print the agent's metrics for Prometheus.",
    discussion: """
      The output suits node_exporter's textfile collector. Replace the file atomically:

          cd /var/lib/prometheus/node-exporter
          baton metrics > baton.new && mv baton.new baton.prom

      If the daemon does not respond, the only metric is baton_up 0, and the exit status is still 0.
      """
  )

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    try daemon.ask { (client) throws(ControlError) in Terminal.write(try Self.text(from: client)) }
  }

  /// The metrics, also of a daemon that does not answer.
  private static func text(from client: ControlClient) throws(ControlError) -> String {
    do throws(ControlError) {
      return Metrics.text(try client.stats())
    } catch {
      guard error.isSilence else { throw error }
      return Metrics.text(silentBecause: error.description)
    }
  }
}
