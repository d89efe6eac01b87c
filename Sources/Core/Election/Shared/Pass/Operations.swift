/// Numbers the effects of a group whose results come back as inputs, so that a stale result is not mistaken for the
/// expected one.
struct Operations: Hashable, Codable, Sendable {
  private var last: UInt64 = 0

  mutating func next() -> UInt64 {
    last += 1
    return last
  }
}
