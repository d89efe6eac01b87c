import Base

/// The TCP connections of a group's VIPs, as the reporting node knows them.
package struct ConnectionsReport: Codable, Hashable, Sendable {
  /// How many are in the list that the master replicates.
  package var listed: Int
  /// The sockets and conntrack entries that this node has ended after another one took over, since the agent started.
  package var aborted: UInt64
  /// The connections whose clients it has tickled after it took over.
  package var tickled: UInt64
  /// The connections that finished on this node while it drained.
  package var drained: UInt64

  package init(listed: Int, aborted: UInt64, tickled: UInt64, drained: UInt64 = 0) {
    (self.listed, self.aborted, self.tickled, self.drained) = (listed, aborted, tickled, drained)
  }

  /// `drained 40 connections, and reset 1 connection (1 aborted as old master)`; nil when there is nothing to say.
  package var note: String? {
    let finished: String? = drained > 0 ? "drained \(counted(Int(clamping: drained), "connection"))" : nil
    let parts: [String] = [finished, resetNote].compactMap(\.self)
    return parts.isEmpty ? nil : parts.joined(separator: ", and ")
  }

  /// `reset 3 connections (3 tickled as new master)`; nil when there were none.
  private var resetNote: String? {
    let parts: [String] = [(aborted, "aborted as old master"), (tickled, "tickled as new master")]
      .filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }
    guard !parts.isEmpty else { return nil }
    return "reset \(counted(Int(clamping: aborted &+ tickled), "connection")) (\(parts.joined(separator: ", ")))"
  }
}
