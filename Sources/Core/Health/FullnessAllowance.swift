// Ends the excuse of a service that looks full but lets nobody in, as after a leak of descriptors.
//
// A move breaks every connection to the VIPs, so each of them is worth some waiting. At a real peak clients come and
// go, and each one that gets in starts the wait anew.

/// How long a full service may go without admitting a connection. Times are monotonic, with any origin.
package struct FullnessAllowance: Sendable {
  private static let perClient: Duration = .seconds(2)
  private static let longest: Duration = .seconds(600)
  /// A count walks the kernel's tables, so a busy service gets one only this often.
  private static let countSpacing: Duration = .seconds(10)

  private var since: Duration
  private var countedAt: Duration?
  /// It is the longest as long as the clients could not be counted.
  private var length: Duration = Self.longest

  package init(since: Duration) { self.since = since }

  package mutating func noteAdmission(at time: Duration) { since = max(since, time) }

  /// - Parameter clients: The established connections to the group's VIPs, or nil if they cannot be counted.
  package mutating func note(clients: Int?, at now: Duration) {
    countedAt = now
    length = clients.map { min(Self.perClient * $0, Self.longest) } ?? Self.longest
  }

  /// Without an admission the first count stands, since later connections only wait in a queue.
  package func needsCount(at now: Duration) -> Bool {
    guard let countedAt else { return true }
    return since > countedAt && now - countedAt >= min(length, Self.countSpacing)
  }

  package func covers(_ time: Duration) -> Bool { length > .zero && time - since < length }
}
