// Queries and responses of the DNS as datagrams (RFC 1035, section 4).
//
// A response is read once from front to end and nothing in it is followed: the names of records are only skipped, so a
// name that points at itself costs nothing. A response that does not match the query is late or forged, and is ignored.

import Base

/// A query of one question.
package struct DNSQuery: Hashable, Sendable {
  private let id: UInt16
  private let name: DNSName
  private let type: DNSType

  /// - Parameter id: Not to be guessed, since a response with it is believed.
  package init(id: UInt16, name: DNSName, type: DNSType) {
    self.id = id
    self.name = name
    self.type = type
  }

  /// The query as a datagram; recursion is desired.
  package var bytes: [UInt8] {
    var bytes = id.bigEndianBytes + [0x01, 0x00, 0, 1, 0, 0, 0, 0, 0, 0]
    for label in name.labels { bytes += [UInt8(label.count)] + label }
    return bytes + [0] + type.number.bigEndianBytes + [0, 1]
  }

  /// The query with an OPT record that allows a response of 1,232 bytes (EDNS, RFC 6891), which no IPv6 path fragments.
  package var bytesWithEDNS: [UInt8] {
    var bytes: [UInt8] = self.bytes
    // The number of additional records.
    bytes[11] = 1
    bytes += [0, 0, 41]
    bytes += UInt16(1232).bigEndianBytes
    return bytes + [UInt8](repeating: 0, count: 6)
  }

  /// The query for a TCP connection, where each message follows its length (section 4.2.2).
  package var bytesWithLength: [UInt8] { UInt16(bytes.count).bigEndianBytes + bytes }

  /// Reads a datagram.
  ///
  /// - Throws: That the datagram answers this query, and is not well formed.
  /// - Returns: The response; nil when it is none to this query.
  package func response(in datagram: some Collection<UInt8>) throws(MalformedDNS) -> DNSResponse? {
    var reader = ArraySlice(datagram)
    guard let received = reader.pair(), received == id, let flags = reader.pair(), flags & 0xf800 == 0x8000,
      let questions = reader.pair(), let answers = reader.pair(), reader.take(4) != nil
    else { return nil }
    let code = DNSCode(rawValue: UInt8(flags & 0xf))
    let isTruncated = flags & 0x0200 != 0
    // A server that could not read the query, or only says that the answer is too long, may answer without it.
    if questions == 0, code != .noError || isTruncated { return DNSResponse(code: code, isTruncated: isTruncated) }
    guard questions == 1, reader.name() == name, reader.pair() == type.number, reader.pair() == 1 else { return nil }
    var response = DNSResponse(code: code, isTruncated: isTruncated)
    for _ in 0..<answers {
      guard let record = reader.record() else {
        if isTruncated { return response }
        throw MalformedDNS()
      }
      guard record.type == type.number else { continue }
      response.matching += 1
      if let address = Self.address(record.data, type) { response.addresses.append(address) }
    }
    return response
  }

  private static func address(_ data: ArraySlice<UInt8>, _ type: DNSType) -> IPAddress? {
    switch (type, data.count) {
    case (.a, 4), (.aaaa, 16): IPAddress(bytes: data)
    default: nil
    }
  }
}

package struct DNSResponse: Hashable, Sendable {
  package var code: DNSCode
  /// Whether it did not fit into the datagram.
  package var isTruncated = false
  /// How many records of the type that was asked for are in the answer.
  package var matching = 0
  /// The addresses among them.
  package var addresses: [IPAddress] = []
}

/// A response that ends where it must not, or has a name that is none.
package struct MalformedDNS: Error {}

extension ArraySlice<UInt8> {
  fileprivate mutating func pair() -> UInt16? { take(bigEndian: UInt16.self) }

  /// A name without pointers, as the question of a response has it: there is nothing before it to point at.
  fileprivate mutating func name() -> DNSName? {
    var labels: [[UInt8]] = []
    while let length = popFirst(), length <= 63, let label = take(Int(length)) {
      if length == 0 { return DNSName(labels: labels) }
      labels.append(Array(label))
    }
    return nil
  }

  /// Goes behind a name, which ends with the root or with a pointer (section 4.1.4).
  private mutating func skipName() -> Bool {
    while let length = popFirst() {
      if length == 0 { return true }
      if length >= 0xc0 { return popFirst() != nil }
      guard length <= 63, take(Int(length)) != nil else { return false }
    }
    return false
  }

  fileprivate mutating func record() -> (type: UInt16, data: ArraySlice<UInt8>)? {
    guard skipName(), let type = pair(), let recordClass = pair(), take(4) != nil, let length = pair(),
      let data = take(Int(length))
    else { return nil }
    // Records of other classes than the Internet's count for nothing.
    return (recordClass == 1 ? type : 0, data)
  }
}
