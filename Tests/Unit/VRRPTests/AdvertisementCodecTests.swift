// Advertisements as bytes. The examples were sent by keepalived 2.2.7.

import Base
import Testing

@testable import VRRP

/// A message as it was seen on a link.
struct Example: CustomTestStringConvertible, Sendable {
  let name: String
  let hexadecimal: String
  var source = "10.9.0.1"
  var destination = "224.0.0.18"
  let advertisement: Advertisement

  var testDescription: String { name }

  var bytes: [UInt8] {
    let digits = hexadecimal.compactMap(\.hexDigitValue)
    return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
  }

  static let all = [
    Example(
      name: "version 3 to the group",
      hexadecimal: "31349602003239d10a09000b0a09000c",
      advertisement: advertisement(.v3, 52, 150, .milliseconds(500), "10.9.0.11", "10.9.0.12")
    ),
    Example(
      name: "version 3 to one host",
      hexadecimal: "31359601006419be0a09000d",
      destination: "10.9.0.2",
      advertisement: advertisement(.v3, 53, 150, .seconds(1), "10.9.0.13")
    ),
    Example(
      name: "version 2 with a password that is too long",
      hexadecimal: "2133c80101019e380a09000a7365637265743132",
      advertisement: advertisement(.v2, 51, 200, .seconds(1), "10.9.0.10", password: "secret12345")
    ),
    Example(
      name: "version 3 over IPv6",
      hexadecimal: "3136960200643e01fe800000000000000000000000000054fd000000000000000000000000000054",
      source: "fe80::a",
      destination: "ff02::12",
      advertisement: advertisement(.v3, 54, 150, .seconds(1), "fe80::54", "fd00::54")
    ),
  ]

  private static func advertisement(
    _ version: Advertisement.Version,
    _ router: UInt8,
    _ priority: UInt8,
    _ interval: Duration,
    _ addresses: String...,
    password: String? = nil
  ) -> Advertisement {
    Advertisement(
      version: version,
      router: router,
      priority: priority,
      interval: interval,
      addresses: addresses.compactMap { IPAddress($0) },
      password: password.map { Password($0) }
    )
  }
}

struct AdvertisementCodecTests {
  @Test(arguments: Example.all)
  func `what keepalived sends is read, and written in the same way`(example: Example) throws {
    let (source, destination) = (try #require(IPAddress(example.source)), try #require(IPAddress(example.destination)))
    #expect(try Advertisement(example.bytes, from: source, to: destination) == example.advertisement)
    #expect(example.advertisement.encode(from: source, to: destination) == example.bytes)
  }

  @Test(arguments: Example.all)
  func `a cut, longer or damaged message is refused`(example: Example) throws {
    let (source, destination) = (try #require(IPAddress(example.source)), try #require(IPAddress(example.destination)))
    for count in example.bytes.indices {
      #expect(throws: Advertisement.Refusal.length) {
        try Advertisement(Array(example.bytes.prefix(count)), from: source, to: destination)
      }
    }
    #expect(throws: Advertisement.Refusal.length) {
      try Advertisement(example.bytes + [0], from: source, to: destination)
    }
    for bit in 0..<example.bytes.count * 8 {
      var damaged = example.bytes
      damaged[bit / 8] ^= 1 << (bit % 8)
      #expect(throws: Advertisement.Refusal.self) { try Advertisement(damaged, from: source, to: destination) }
    }
  }

  @Test func `all ways of reckoning the checksum over IPv4 are taken`() throws {
    let (source, other) = (IPAddress(v4: 0x0a09_0001), IPAddress(v4: 0x0a09_0002))
    let advertisement = Example.all[1].advertisement
    let group = Advertisement.group(of: .v4)
    let messages = [
      advertisement.encode(from: source, to: other), advertisement.encode(from: source, to: group),
      advertisement.encode(from: source, to: other, .message),
    ]
    #expect(Set(messages).count == 3)
    for message in messages { #expect(try Advertisement(message, from: source, to: other) == advertisement) }
    // Reckoned with some other host's address.
    let foreign = advertisement.encode(from: source, to: IPAddress(v4: 0x0a09_0003))
    #expect(throws: Advertisement.Refusal.checksum) { try Advertisement(foreign, from: source, to: other) }
  }

  /// What each field must not say, by its position and value.
  @Test(arguments: [
    (0, 0x41, Advertisement.Refusal.version), (0, 0x32, .type), (1, 0, .router), (5, 0, .interval),
  ])
  func `fields that say nothing are refused`(position: Int, value: UInt8, refusal: Advertisement.Refusal) throws {
    var message = Example.all[1].bytes
    message[position] = value
    (message[6], message[7]) = (0, 0)
    let checksum = Checksum.of(message, between: nil)
    (message[6], message[7]) = (UInt8(checksum >> 8), UInt8(truncatingIfNeeded: checksum))
    #expect(throws: refusal) { try Advertisement(message, from: IPAddress(v4: 1), to: IPAddress(v4: 2)) }
  }

  @Test func `an advertisement without addresses is refused`() {
    let empty = Advertisement(version: .v3, router: 1, priority: 100, interval: .seconds(1), addresses: [])
    let message = empty.encode(from: IPAddress(v4: 1), to: IPAddress(v4: 2))
    #expect(throws: Advertisement.Refusal.addresses) {
      try Advertisement(message, from: IPAddress(v4: 1), to: IPAddress(v4: 2))
    }
  }
}
