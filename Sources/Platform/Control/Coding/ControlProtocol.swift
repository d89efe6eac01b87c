/// The constants that both ends of the control socket share.
package enum ControlProtocol {
  /// The version of the messages; a daemon refuses a newer one.
  package static let version = 1
  /// The most bytes in a request line.
  package static let requestLimit = 64 * 1_024
  /// The most bytes in a response line: the status of a thousand groups fits.
  package static let responseLimit = 16 * 1_024 * 1_024
  /// How many events `events` answers with when no limit is given, and the most that it may be asked for.
  package static let defaultEventLimit = 50
  package static let maximumEventLimit = 10_000
  /// The longest maintenance that ends by itself: a year, in seconds.
  package static let maximumMaintenance = 366 * 86_400
  /// How many records are asked for at once.
  package static let pageSize = 500
}
