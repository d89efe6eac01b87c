// A plan is a list of rounds. Each step changes one host, and leaves a cluster that is safe to stay in.

/// One change of one host.
struct Step: Sendable {
  enum Action: String, Sendable {
    case reload
    case restart
    case start
    case stop
    /// For a daemon that is stopped, and stays so.
    case write = "write the file"
  }

  /// A key file to be written.
  struct Key: Sendable {
    let path: String
    let bytes: [UInt8]
  }

  let host: HostState
  let action: Action
  /// The file that the host is to have; nil to leave it as it is.
  var file: ClusterFile?
  var key: Key?
  /// The changed probes that make the host ineligible if they fail.
  var probes: [(group: String, name: String)] = []
  /// The nodes that it must hear afterwards, besides those that it has heard before.
  var peers: Set<String> = []
  /// Why it takes this action, where that is not obvious.
  var note: String?

  var node: String { host.node }
  var text: String { "\(node): \(action.rawValue)" + (note.map { " (\($0))" } ?? "") }
}

/// Steps of which all must have had their effect before the next round begins.
struct Round: Sendable {
  /// Nil for the only one.
  var title: String?
  var steps: [Step]
  /// The nodes that run the same files in the end, and must know that of each other.
  var members: Set<String>
  /// A key that each of them must know the others to have.
  var keyID: Int?
}
