// The expected values are those of Python's hashlib and hmac.

import Sodium
import Testing

private func hex(_ digest: Digest) -> String {
  digest.bytes.map { String(256 + Int($0), radix: 16).dropFirst() }.joined()
}

@Test func `a text is hashed as UTF-8, the empty one too`() {
  #expect(hex(Digest(sha256: "")) == "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855")
  #expect(hex(Digest(sha256: "bâton")) == "9e4d4f9bb10f26a263011333efd6962abc11394364bfb6c649b46230f4e22ada")
}

@Test func `one key signs many messages, the empty one too`() {
  let hmac = HMAC(key: Array(0..<32))
  let long = Array<UInt8>(0..<200).withUnsafeBytes(hmac.code)
  #expect(hex(long) == "c4d78316aa3de9ce6bd0b2e61c4f4dd6bdf0ec95aab84ab87fc2a11903991ad3")
  let empty = hmac.code(for: UnsafeRawBufferPointer(start: nil, count: 0))
  #expect(hex(empty) == "d38b42096d80f45f826b44a9d5607de72496a415d3f4a1a8c88e3bb9da8dc1cb")
}

@Test func `a digest matches its own bytes and no others`() {
  let digest = Digest(sha256: "one")
  #expect(digest == Digest(sha256: "one"))
  #expect(digest != Digest(sha256: "two"))
  var others = [[], Array(digest.bytes.dropLast()), digest.bytes + [0]]
  for index in digest.bytes.indices {
    var changed = digest.bytes
    changed[index] ^= 1
    others.append(changed)
  }
  #expect(others.filter { $0.withUnsafeBytes(digest.matches) }.isEmpty)
}
