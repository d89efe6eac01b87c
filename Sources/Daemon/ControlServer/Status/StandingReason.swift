// A status shows the reason for a state long after the change, when what it says of a peer may no longer be true.

import Election

extension Reason {
  /// The reason in the past tense, where the journal describes the former master in the present.
  var inRetrospect: String {
    switch self {
    case .masterDead(let node, _, _): "took over when \(node) stopped answering"
    case .masterDeaf(let node, _): "took over when \(node) stopped receiving"
    case .masterSilent(let node, _): "took over when the advertisements of \(node) stopped"
    case .tookPrecedence(let node): "took over from \(node), which had a lower priority"
    default: "\(self)"
    }
  }
}
