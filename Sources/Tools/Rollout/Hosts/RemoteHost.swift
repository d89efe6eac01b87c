// All that a rollout asks of a host. Each request is carried out whole or not at all, whenever the connection may end.

/// A host on which this run is root.
package protocol RemoteHost: AnyObject {
  /// Takes the lock against other runs, for as long as the connection lasts. Returns who has it instead, or nil.
  func lock(for owner: String) throws(RolloutError) -> String?
  func hostName() throws(RolloutError) -> String

  /// Nil if there is no such file.
  func read(_ path: String) throws(RolloutError) -> HostFile?
  /// Replaces a file atomically. An existing file keeps its owner and mode.
  func write(_ bytes: [UInt8], to path: String, mode: UInt16) throws(RolloutError) -> HostFile
  /// The paths of the configurations in the witness's directory.
  func witnessFiles() throws(RolloutError) -> [String]
  /// Those of these files that do not exist.
  func missing(_ paths: [String]) throws(RolloutError) -> [String]
  /// What the host's own `baton check` says to a file, if it were in its place.
  func check(_ bytes: [UInt8], at place: Place, withKey: Bool) throws(RolloutError) -> HostAnswer

  /// Nil if none runs there.
  func daemon(at place: Place) throws(RolloutError) -> DaemonState?
  /// Has the daemon try a probe once.
  func probe(_ name: String, of group: String, at place: Place) throws(RolloutError) -> HostAnswer
  func canReload(_ place: Place) throws(RolloutError) -> Bool
  func order(_ order: ServiceOrder, at place: Place) throws(RolloutError) -> HostAnswer
  /// What the daemon has logged since the last order.
  func log(at place: Place) throws(RolloutError) -> [String]
}

/// What the service manager is to do. Starting and stopping outlast a reboot.
package enum ServiceOrder: Sendable {
  case reload, restart, start, stop
}

/// How a command on a host has ended.
package struct HostAnswer: Sendable {
  let isSuccess: Bool
  /// Harmless to a terminal.
  var lines: [String] = []
}

/// What a run needs of the machine that it runs on.
package protocol Console {
  /// - Parameter address: The node's first one.
  func connect(to node: String, at address: String) throws(RolloutError) -> any RemoteHost
  func say(_ line: String)
  /// Whether the operator agrees.
  func confirm(_ question: String) -> Bool
  /// The time since some moment in the past.
  var now: Duration { get }
  func sleep(_ span: Duration)
}
