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

  /// `drained 40 connections, and reset 1 connection`; nil when there is nothing to say.
  package var note: String? {
    let finished: String? = drained > 0 ? "drained \(counted(Int(clamping: drained), "connection"))" : nil
    let reset: String? = aborted > 0 ? "reset \(counted(Int(clamping: aborted), "connection"))" : nil
    let told: String? = tickled > 0 ? "told \(counted(Int(clamping: tickled), "client")) to reconnect" : nil
    let parts: [String] = [finished, reset, told].compactMap(\.self)
    return parts.isEmpty ? nil : parts.joined(separator: ", and ")
  }
}
