// The requests that a rollout makes of a host. Each is carried out whole or not at all, even if the connection ends.

import Base
import ConfigFile

/// A host on which this run is root.
package protocol RemoteHost: AnyObject {
  /// Takes the lock against other runs, for as long as the connection lasts. Returns who has it instead, or nil.
  func lock(for owner: String) throws(RolloutError) -> String?
  func hostName() throws(RolloutError) -> String
  /// The release that is installed, and that a stopped daemon would start as; nil without one.
  func version() throws(RolloutError) -> String?
  /// The host's address at which ssh has arrived, if known.
  var serverAddress: IPAddress? { get }
  /// Has the host undo the next step if the connection ends before `disarmUndo`.
  func arm(_ undo: Undo) throws(RolloutError) -> HostAnswer
  func disarmUndo() throws(RolloutError)

  /// Nil if there is no such file.
  func read(_ path: String) throws(RolloutError) -> HostFile?
  /// Replaces a file atomically. An existing file keeps as much of its owner and mode as `access` allows.
  func write(_ bytes: [UInt8], to path: String, access: FileAccess) throws(RolloutError) -> HostFile
  /// The paths of the configurations in the witness's directory.
  func witnessFiles() throws(RolloutError) -> [String]
  /// Returns the paths at which no file exists.
  func missing(_ paths: [String]) throws(RolloutError) -> [String]
  /// Runs the host's own `baton check` on a file as if it were installed at `place`.
  func check(_ bytes: [UInt8], at place: DaemonLocation, withKey: Bool) throws(RolloutError) -> HostAnswer
  /// The harm that a file would do there; nil if the host's `baton` finds the file invalid.
  ///
  /// - Parameter addresses: The VIPs for which no other host may answer.
  func hazards(of bytes: [UInt8], at place: DaemonLocation, asking addresses: [String]) throws(RolloutError)
    -> [HazardReport]?

  /// Nil if no daemon runs there.
  func daemon(at place: DaemonLocation) throws(RolloutError) -> DaemonState?
  /// Has the daemon compare its files with what it runs, and returns the paths of those that differ.
  func unappliedFiles(at place: DaemonLocation) throws(RolloutError) -> [String]
  /// Has the daemon try a probe once.
  func probe(_ name: String, of group: String, at place: DaemonLocation) throws(RolloutError) -> HostAnswer
  /// Has a group handed over to this host's node.
  func take(_ group: String, at place: DaemonLocation) throws(RolloutError) -> HostAnswer
  func order(_ order: ServiceOrder, at place: DaemonLocation) throws(RolloutError) -> HostAnswer
  /// What the daemon has logged since the last order.
  func log(at place: DaemonLocation) throws(RolloutError) -> [String]
}

/// The widest access that a written file may grant.
package struct FileAccess: Sendable {
  static let rootOnly = FileAccess(mode: 0o600)
  /// A rotated key has no source, and keeps the readers of the key that it replaces.
  static let rotatedKey = FileAccess(mode: 0o640)

  let mode: UInt16
  /// The only group that may keep its access to a private file; nil for any.
  let group: String?

  package init(mode: UInt16, group: String? = nil) { (self.mode, self.group) = (mode & 0o777 | 0o600, group) }
}

/// A request to systemd. `start` also enables the unit, and `stop` disables it.
package enum ServiceOrder: Sendable {
  case reload, restart, start, stop
}

/// How a command on a host has ended.
package struct HostAnswer: Sendable {
  let isSuccess: Bool
  /// The output, with control characters escaped.
  var lines: [String] = []
}

/// What a run needs of the machine that it runs on.
package protocol Console {
  /// - Parameter address: The node's first heartbeat address.
  func connect(to node: String, at address: String) throws(RolloutError) -> any RemoteHost
  func say(_ line: String)
  /// Whether the operator agrees.
  func confirm(_ question: String) -> Bool
  /// The reading of a monotonic clock.
  var now: Duration { get }
  func sleep(_ span: Duration)
}
