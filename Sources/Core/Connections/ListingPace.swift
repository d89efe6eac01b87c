// A listing makes the kernel walk all sockets of the host, whichever address they have. A host with very many therefore
// lists less often, and a power failure finds its peers with an older list.

/// Decides how often a master lists its connections.
package enum ListingPace {
  static let shortestPeriod: Duration = .seconds(1)
  /// The list may age by a second for this many sockets.
  private static let socketsPerSecond: Int = 10_000
  /// Within that age, listings take 2 % of a core.
  private static let thriftyFactor: Int = 50
  /// Even on a slow host, they take no more than 10 %.
  private static let leastFactor: Int = 10
  /// A listing may only have seemed slow because the host stalled.
  private static let longestPause: Duration = .seconds(30)

  /// Returns the time from the start of a listing that took `cost` to the start of the next one.
  package static func period(after cost: Duration, sockets: @autoclosure () -> Int) -> Duration {
    guard cost * thriftyFactor > shortestPeriod else { return shortestPeriod }
    let allowedAge: Duration = .seconds(sockets()) / socketsPerSecond
    let least: Duration = min(cost * leastFactor, cost + longestPause)
    return max(shortestPeriod, least, min(cost * thriftyFactor, allowedAge))
  }
}
