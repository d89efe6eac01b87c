import Connections
import Control
import Settings

/// What has been counted of the connections of all groups.
package struct ConnectionCounts: Sendable {
  /// How many are listed now, by group.
  package var listed: [String: Int] = [:]
  /// How many were reset since the agent started, by group.
  package var resets: [String: ResetCount] = [:]
  /// How many finished during drains since the agent started, by group.
  package var drained: [String: UInt64] = [:]
  /// How many datagrams of lists were refused, by cause.
  package var refusals: [String: UInt64] = [:]

  package init() {}

  /// Nil for a group that resets none.
  func report(on group: GroupSettings) -> ConnectionsReport? {
    guard group.isResetting else { return nil }
    let count: ResetCount = resets[group.name] ?? ResetCount()
    return ConnectionsReport(
      listed: listed[group.name] ?? 0,
      aborted: count.aborted,
      tickled: count.tickled,
      drained: drained[group.name] ?? 0
    )
  }
}
