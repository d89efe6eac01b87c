// Where the units look for configurations.

/// The places that commands default to.
package enum UsualPaths {
  /// The file of a node that serves.
  package static let configuration: String = "/etc/baton/baton.yaml"
  /// The directory of a witness.
  package static let witness: String = "/etc/baton/witness"
}
