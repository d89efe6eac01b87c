// The report does not depend on the host, so it names the condition under which a probe has evidence of a full service.

import Health

extension ProbeSpecification {
  /// When a full service passes this probe; nil if it never does.
  var fullnessText: String? {
    guard whenFull == .keep else { return nil }
    let promise: String = "a full service passes while clients come and go"
    // A database says that it is full, wherever it runs.
    if kind.traits.isOfDatabase { return promise }
    let held: String = "only if it keeps the persistent connection"
    guard kind.fullnessEndpoint != nil else { return "\(promise), but \(held)" }
    // The sockets of a container are in another network namespace, and cannot be listed.
    return "\(promise); behind a container's published port \(kind.noticesEnd ? held : "it fails")"
  }
}
