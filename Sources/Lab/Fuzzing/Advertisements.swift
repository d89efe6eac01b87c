// VRRP's advertisements, which anybody on the link can send. A fuzzer guesses no checksum, so the right one is put in.

import Base
import VRRP

enum Advertisements {
  /// Takes a byte that says whether the rest came over IPv4 (even) or IPv6. Promises that what is accepted is written
  /// as something that reads the same, and that a virtual router survives it.
  static func feed(_ bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard let first = bytes.first, bytes.count > 8 else { return false }
    let isV4 = first.isMultiple(of: 2)
    let source = isV4 ? IPAddress(v4: 0x0a09_0001) : IPAddress(v6: 0xfe80 << 112 | 1)
    let group = Advertisement.group(of: source.family)
    var message = Array(bytes.dropFirst())
    (message[6], message[7]) = (0, 0)
    let checksum = Checksum.of(message, between: message[0] >> 4 == 2 ? nil : (source, group))
    (message[6], message[7]) = (UInt8(checksum >> 8), UInt8(truncatingIfNeeded: checksum))
    guard let advertisement = try? Advertisement(message, from: source, to: group) else { return false }
    let again = try? Advertisement(advertisement.encode(from: source, to: group), from: source, to: group)
    try promise(again == advertisement, "\(advertisement) became \(again.map { "\($0)" } ?? "unreadable")")
    try follow(advertisement, from: source)
    return true
  }

  /// A backup that hears it has a time at which it takes over, and that is not now.
  private static func follow(_ advertisement: Advertisement, from source: IPAddress) throws(BrokenPromise) {
    var router = VirtualRouter(RouterSettings(number: advertisement.router))
    let now = Instant(nanoseconds: 0)
    router.listen(at: now)
    _ = router.hear(advertisement, from: source, to: source, priority: 254, preempts: false, at: now)
    try promise(router.masterDownAt(priority: 254).map { $0 > now } ?? false, "\(advertisement) is not waited for")
  }
}
