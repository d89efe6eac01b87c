// Makes new inputs of old ones, as a fuzzer does, but blindly: it needs no special build, and a seed gives the same ones again.

import Simulation

struct Mutator {
  private let corpus: [[UInt8]]
  /// Mutations that were understood, from which others lead further away.
  private var offspring: [[UInt8]] = []
  private var dice: Dice

  /// What `etc/dev/fuzz` allows.
  private static let longest = 8192
  private static let mostOffspring = 64
  private static let edgeBytes: [UInt8] = [0, 1, 2, 0x0a, 0x1b, 0x20, 0x22, 0x25, 0x7f, 0x80, 0xfe, 0xff]
  private static let edgeNumbers: [String] = [
    "0", "-1", "255", "256", "65536", "2147483648", "4294967296", "9223372036854775807", "-9223372036854775808",
    "18446744073709551615", "1e308",
  ]

  init(corpus: [[UInt8]], dice: Dice) { (self.corpus, self.dice) = (corpus, dice) }

  /// An input with up to four changes; most have one, or little would get past the first check.
  mutating func next() -> [UInt8] {
    let parents = offspring.isEmpty || dice.chance(0.6) ? corpus : offspring
    var bytes = dice.pick(parents, else: [])
    let changes = dice.chance(0.6) ? 1 : dice.number(2...4)
    for _ in 0..<changes where !bytes.isEmpty { change(&bytes) }
    return Array(bytes.prefix(Self.longest))
  }

  mutating func keep(_ bytes: [UInt8]) {
    if offspring.count == Self.mostOffspring { offspring.removeFirst() }
    offspring.append(bytes)
  }

  private mutating func change(_ bytes: inout [UInt8]) {
    let place = dice.number(0...bytes.count - 1)
    let range = place..<min(place + dice.number(1...12), bytes.count)
    switch dice.number(0...10) {
    case 0: bytes[place] ^= UInt8(1) << UInt8(dice.number(0...7))
    case 1: bytes[place] = UInt8(dice.number(0...255))
    case 2: bytes[place] &+= dice.chance(0.5) ? 1 : 0xff
    case 3: bytes[place] = dice.pick(Self.edgeBytes, else: 0)
    case 4: bytes.replaceSubrange(range, with: repeatElement(dice.pick(Self.edgeBytes, else: 0), count: range.count))
    case 5: bytes.removeSubrange(range)
    case 6: bytes.removeSubrange(place...)
    case 7: bytes.insert(dice.pick(Self.edgeBytes, else: 0), at: place)
    case 8:
      let times = dice.chance(0.9) ? 1 : dice.number(2...300)
      bytes.insert(contentsOf: Array(repeatElement(bytes[range], count: times).joined()), at: place)
    case 9:
      let other = dice.pick(corpus, else: [])
      let start = dice.number(0...other.count)
      bytes.insert(contentsOf: other[start...].prefix(dice.number(1...64)), at: place)
    default:
      let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
      guard let start = bytes[place...].firstIndex(where: digits.contains) else { return }
      let end = bytes[start...].firstIndex { !digits.contains($0) } ?? bytes.count
      bytes.replaceSubrange(start..<end, with: dice.pick(Self.edgeNumbers, else: "").utf8)
    }
  }
}
