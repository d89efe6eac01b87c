// Advertisements as bytes, without the IP header. Both versions have the same first eight:
//
//     0  version (4 bits), type 1 (4 bits)
//     1  number of the virtual router
//     2  priority
//     3  how many addresses
//     4  version 2: authentication type, interval in seconds; version 3: interval in hundredths of a second (12 bits)
//     6  checksum
//     8  the addresses; in version 2 followed by 8 bytes of authentication

import Base

extension Advertisement {
  /// Why a message is no advertisement.
  package enum Refusal: String, Error, Hashable, Sendable, CaseIterable {
    case length = "its length is wrong"
    case version = "it is of an unknown version"
    case type = "it is not an advertisement"
    case checksum = "its checksum is wrong"
    case router = "its virtual router ID is 0"
    case interval = "its interval is 0"
    case addresses = "it lists no address"
    case authentication = "its authentication type is unknown"
  }

  /// The message as it is sent.
  ///
  /// - Parameters:
  ///   - source: The sender's address; with the other one it is part of most checksums.
  ///   - rule: What the checksum covers where implementations differ.
  package func encode(from source: IPAddress, to destination: IPAddress, _ rule: ChecksumRule = .pseudoHeader)
    -> [UInt8]
  {
    var message = [version.rawValue << 4 | 1, router, priority, UInt8(truncatingIfNeeded: addresses.count)]
    switch version {
    case .v2:
      message += [password == nil ? 0 : 1, UInt8(clamping: interval.nanoseconds / 1_000_000_000), 0, 0]
    case .v3:
      let hundredths = UInt16(clamping: min(interval.nanoseconds / 10_000_000, 0xfff))
      message += [UInt8(hundredths >> 8), UInt8(truncatingIfNeeded: hundredths), 0, 0]
    }
    for address in addresses { message += address.bytes }
    if version == .v2 { message += password?.bytes ?? Array(repeating: 0, count: Password.length) }
    let isPlain = version == .v2 || source.family == .v4 && rule == .message
    let covered: IPAddress = source.family == .v4 && rule == .multicastHeader ? Self.group(of: .v4) : destination
    let checksum = Checksum.of(message, between: isPlain ? nil : (source, covered))
    (message[6], message[7]) = (UInt8(checksum >> 8), UInt8(truncatingIfNeeded: checksum))
    return message
  }

  /// Reads a message.
  ///
  /// - Parameters:
  ///   - source: The sender's address.
  ///   - destination: Where it was sent to. The group's address is tried as well, since some implementations always use
  ///     it in the checksum.
  package init(
    _ message: [UInt8],
    from source: IPAddress,
    to destination: IPAddress
  ) throws(Refusal) {
    guard message.count >= 8 else { throw .length }
    guard let version = Version(rawValue: message[0] >> 4) else { throw .version }
    guard message[0] & 0xf == 1 else { throw .type }
    let width = source.family == .v4 ? 4 : 16
    let end = 8 + Int(message[3]) * width
    guard message.count == end + (version == .v2 ? Password.length : 0) else { throw .length }
    let group = Self.group(of: source.family)
    let isRight =
      switch (version, source.family) {
      case (.v2, _): Checksum.of(message, between: nil) == 0
      case (.v3, .v4):
        Checksum.of(message, between: (source, destination)) == 0 || Checksum.of(message, between: (source, group)) == 0
          || Checksum.of(message, between: nil) == 0
      case (.v3, .v6):
        Checksum.of(message, between: (source, destination)) == 0 || Checksum.of(message, between: (source, group)) == 0
      }
    guard isRight else { throw .checksum }
    guard message[1] != 0 else { throw .router }
    guard message[3] != 0 else { throw .addresses }
    var interval = Duration.seconds(Int64(message[5]))
    var password: Password?
    switch version {
    case .v2:
      guard message[4] < 2 else { throw .authentication }
      if message[4] == 1 { password = Password(bytes: message[end...]) }
    case .v3: interval = .milliseconds((Int64(message[4] & 0xf) << 8 | Int64(message[5])) * 10)
    }
    guard interval > .zero else { throw .interval }
    self.init(
      version: version,
      router: message[1],
      priority: message[2],
      interval: interval,
      addresses: stride(from: 8, to: end, by: width).compactMap { IPAddress(bytes: message[$0..<$0 + width]) },
      password: password
    )
  }
}
