// Runs all of baton-web's own request parsers, so that a fuzzer can reach them without a server.

import HTTPTypes
import HummingbirdCore

/// What the readers of path, query and token make of one request.
package struct RequestReading {
  /// Whether the path names something.
  package let hasRoute: Bool
  /// How many events the query asks for at most; nil when it is refused.
  package let eventLimit: Int?
  /// Whether the token was given.
  package let isAdmitted: Bool

  /// The most events that a query may ask for.
  package static var mostEvents: Int { AgentWatch.eventLimit }

  /// Whether a server without configured names answers for this `Host`.
  package static func admits(host: String) -> Bool { (try? HostHeaderCheck(names: []).check(host)) != nil }

  package init(target: String, authorization: String, token: String) {
    let uri = URI(target)
    hasRoute = HTTPRoute(path: uri.path) != nil
    eventLimit = (try? EventQuery(uri))?.limit
    isAdmitted = (try? TokenCheck(token).check([.authorization: authorization])) != nil
  }
}
