/// Numbers the effects of a group whose results come back as inputs, so that a late result is told from the awaited one.
struct Operations: Hashable, Codable, Sendable {
  private var last: UInt64 = 0

  mutating func next() -> UInt64 {
    last += 1
    return last
  }
}
