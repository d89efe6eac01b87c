// The settings of a DNS probe, and the check of the response.

import Base
import Protocols

/// A DNS query and the response that counts as healthy.
package struct DNSProbe: Codable, Hashable, Sendable {
  /// Where the server listens: on UDP, and on TCP for long answers.
  package var endpoint: Endpoint
  package var name: DNSName
  package var type: DNSType
  /// The response code that counts as healthy.
  package var expectedCode: DNSCode
  /// The answer must contain at least one of these addresses. If the list is empty, any address is accepted.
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

  /// Returns the failure if the response is not as expected, or nil.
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

extension DNSProbe: Probing {
  package static let traits = ProbeTraits(name: "dns", tag: [3], subject: .udpService, hasPublicArguments: true)

  package var summary: String { "\(name) \(type) at \(endpoint)" }
  package var readable: String { "DNS \(summary)" }
  package var noticesEnd: Bool { false }

  package var contact: ProbeContact? {
    ProbeContact(target: .endpoint(endpoint), tls: nil, passwordFile: nil, role: nil)
  }

  package var fingerprint: Fields {
    Fields(endpoint, "\(name)", type.rawValue, expectedCode.rawValue, expectedAddresses)
  }

  package mutating func move(to endpoint: Endpoint) -> ProbeSpecification.Kind? {
    self.endpoint = endpoint
    return .dns(self)
  }
}
