import Base

/// The TCP connections of a group's VIPs, as the reporting node knows them.
package struct ConnectionsReport: Codable, Hashable, Sendable {
  /// How many are in the list that the master replicates.
  package var listed: Int
  /// The sockets and conntrack entries that this node has ended after another one took over, since the agent started.
  package var aborted: UInt64
  /// The connections whose clients it has tickled after it took over.
  package var tickled: UInt64

  package init(listed: Int, aborted: UInt64, tickled: UInt64) {
    (self.listed, self.aborted, self.tickled) = (listed, aborted, tickled)
  }

  /// `reset 3 connections (3 tickled as new master)`; nil when there were none.
  package var resetNote: String? {
    let parts: [String] = [(aborted, "aborted as old master"), (tickled, "tickled as new master")]
      .filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }
    guard !parts.isEmpty else { return nil }
    return "reset \(counted(Int(clamping: aborted &+ tickled), "connection")) (\(parts.joined(separator: ", ")))"
  }
}
