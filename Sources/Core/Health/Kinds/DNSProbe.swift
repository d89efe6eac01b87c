// What a probe asks of a name server, and what counts as an answer.

import Base
import Protocols

/// A question to a name server.
package struct DNSProbe: Codable, Hashable, Sendable {
  /// Where the server listens: on UDP, and on TCP for long answers.
  package var endpoint: Endpoint
  package var name: DNSName
  package var type: DNSType
  /// The response code that counts as healthy.
  package var expectedCode: DNSCode
  /// Addresses of which one must be in the answer; empty when anything will do.
  package var expectedAddresses: [IPAddress]

  package init(
    endpoint: Endpoint,
    name: DNSName,
    type: DNSType = .a,
    expectedCode: DNSCode = .noError,
    expectedAddresses: [IPAddress] = []
  ) {
    self.endpoint = endpoint
    self.name = name
    self.type = type
    self.expectedCode = expectedCode
    self.expectedAddresses = expectedAddresses
  }

  /// What is wrong with a response to this question; nil when nothing is.
  package func fault(in response: DNSResponse) -> ProbeOutcome? {
    guard response.code == expectedCode else { return .unexpected("\(response.code)") }
    guard expectedCode == .noError else { return nil }
    guard response.matching > 0 else { return .unexpected("no record of type \(type)") }
    guard !expectedAddresses.isEmpty, !expectedAddresses.contains(where: response.addresses.contains) else {
      return nil
    }
    // A truncated response may have left out the expected address.
    if response.isTruncated { return .unexpected("too long for a datagram") }
    return .unexpected(response.addresses.prefix(3).map(\.description).joined(separator: ", "))
  }
}
