// `baton metrics`: the agent's numbers for Prometheus.

import ArgumentParser
import Control

/// `baton metrics`
struct PrintMetrics: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "metrics",
    abstract: "Print the agent's metrics for Prometheus.",
    discussion: """
      This is what node_exporter's textfile collector reads. A file has to appear at once and whole:

        cd /var/lib/prometheus/node-exporter
        baton metrics > baton.new && mv baton.new baton.prom

      When the daemon does not answer, that is what the metrics say, with status 0: baton_up is 0, and there is nothing else.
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
