// The settings of an HTTP probe, and the rules for the headers and body of the response.

import Base
import Protocols

/// An HTTP request and what counts as a good answer.
package struct HTTPProbe: Codable, Hashable, Sendable {
  package var endpoint: Endpoint
  /// The path of a Unix socket to connect to instead of `endpoint`, or nil to use TCP.
  package var socket: String?
  /// The TLS settings, or nil for plain HTTP.
  package var tls: TLSSettings?
  /// The request method, such as `GET` or `HEAD`.
  package var method: String
  /// The origin-form target, starting with `/`.
  package var path: String
  /// The `Host` header field; by default the endpoint.
  package var host: String
  /// Status codes that count as healthy.
  package var expectedStatus: [ClosedRange<Int>]
  package var expectedHeaders: [HeaderRule]
  package var expectedBody: [TextRule]
  /// The size limit of the response body in bytes. A longer body fails the attempt.
  package var maximumBody: Int
  /// The role that Patroni must report in the body; nil for any other server.
  package var role: DatabaseRole?

  package init(
    endpoint: Endpoint,
    socket: String? = nil,
    tls: TLSSettings? = nil,
    method: String,
    path: String,
    host: String,
    expectedStatus: [ClosedRange<Int>],
    expectedHeaders: [HeaderRule] = [],
    expectedBody: [TextRule] = [],
    maximumBody: Int = 1 << 20,
    role: DatabaseRole? = nil
  ) {
    self.role = role
    self.endpoint = endpoint
    self.socket = socket
    self.tls = tls
    self.method = method
    self.path = path
    self.host = host
    self.expectedStatus = expectedStatus
    self.expectedHeaders = expectedHeaders
    self.expectedBody = expectedBody
    self.maximumBody = maximumBody
  }

  /// The Unix socket or TCP endpoint that the probe connects to.
  package var listener: Target { socket.map { .socket(path: $0) } ?? .endpoint(endpoint) }

  /// A description for display, such as `GET https://192.0.2.1:8443/health`, followed by any Unix socket and role.
  package var target: String {
    "\(method) http\(tls == nil ? "" : "s")://\(endpoint)\(path)\(socket.map { " by unix:\($0)" } ?? "")"
      + (role.map { " as \($0.rawValue)" } ?? "")
  }
}

extension HTTPProbe: Probing {
  package static let traits = ProbeTraits(
    name: "http",
    tag: [6],
    subject: .tcpService(allowsBareConnections: true),
    hasPublicArguments: false
  )

  package var summary: String { target }
  package var readable: String { summary }
  package var noticesEnd: Bool { true }
  package var contact: ProbeContact? { ProbeContact(target: listener, tls: tls, passwordFile: nil, role: role) }

  package var fingerprint: Fields {
    let request = Fields(endpoint, socket, tls, method, path, host)
    let response = Fields(expectedStatus, expectedHeaders, expectedBody, maximumBody)
    return Fields(request, response, OptionalField("role", role?.rawValue ?? "", isUsed: role != nil))
  }

  package mutating func move(to endpoint: Endpoint) -> ProbeSpecification.Kind? {
    self.endpoint = endpoint
    return .http(self)
  }
}

package enum TextRule: Codable, Hashable, Sendable {
  case contains(String)
  case lacks(String)
  case matches(Pattern)
  case lacksMatch(Pattern)
}

package struct HeaderRule: Codable, Hashable, Sendable {
  package enum Condition: Codable, Hashable, Sendable {
    case present
    case absent
    case equals(String)
    /// The header must not have this value. An absent header also satisfies the rule.
    case differs(String)
    /// The header's value must satisfy a text rule. An absent header fails the positive rules and passes the negative.
    case value(TextRule)
  }

  /// The field's name, in lower case.
  package var name: String
  package var condition: Condition

  package init(name: String, condition: Condition) {
    self.name = name
    self.condition = condition
  }

  /// Returns an error message if the header violates the rule, or nil.
  ///
  /// - Parameter value: The field's value, several joined by commas (RFC 9110, section 5.3); nil when it is absent.
  package func fault(in value: String?) -> String? {
    let isKept =
      switch condition {
      case .present: value != nil
      case .absent: value == nil
      case .equals(let text): value == text
      case .differs(let text): value != text
      case .value(.contains(let text)): value.map { text.occurs(in: $0) } ?? false
      case .value(.lacks(let text)): !(value.map { text.occurs(in: $0) } ?? false)
      case .value(.matches(let pattern)): value.map { pattern.isFound(in: $0.utf8) } ?? false
      case .value(.lacksMatch(let pattern)): !(value.map { pattern.isFound(in: $0.utf8) } ?? false)
      }
    guard !isKept else { return nil }
    return "header \(name) is \(value.map { ReceivedText.shown($0) } ?? "missing")"
  }
}

extension String {
  /// Returns whether this string is a substring of `text`, compared byte by byte.
  fileprivate func occurs(in text: String) -> Bool {
    var search = TextSearch(for: self)
    search.feed(text.utf8)
    return search.isFound
  }
}
