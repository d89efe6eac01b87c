// Checks that a fingerprint changes with each field of a value.

import Health
import Settings
import Testing

/// Changes one field after the other, which must be all there are, and looks whether the fingerprint changes.
///
/// - Parameters:
///   - own: The fields that are each node's own.
///   - put: Puts the changed value into the settings.
func check<Value>(
  _ value: Value,
  own: Set<String> = [],
  _ changes: [String: (inout Value) -> Void],
  _ put: (inout ClusterSettings, Value) -> Void,
  sourceLocation: SourceLocation = #_sourceLocation
) {
  let fields = Set(Mirror(reflecting: value).children.compactMap(\.label))
  #expect(fields == Set(changes.keys), "the fields of \(Value.self)", sourceLocation: sourceLocation)
  var original = settings()
  put(&original, value)
  for (name, change) in changes {
    var changed = value
    change(&changed)
    var other = original
    put(&other, changed)
    #expect(other != original, "\(name) has not changed", sourceLocation: sourceLocation)
    let isSame = other.fingerprint == original.fingerprint
    #expect(isSame == own.contains(name), "\(name) of \(Value.self)", sourceLocation: sourceLocation)
  }
}

/// The same for what a kind of probe is made of.
func check<Probe>(
  _ probe: Probe,
  _ kind: (Probe) -> ProbeSpecification.Kind,
  _ changes: [String: (inout Probe) -> Void],
  sourceLocation: SourceLocation = #_sourceLocation
) {
  check(probe, changes, { $0.groups[0].probes[0].kind = kind($1) }, sourceLocation: sourceLocation)
}
