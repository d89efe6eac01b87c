// The compiler copies a struct that it could hold in registers before most calls, however large that struct is. For a
// group and its context, those copies would take longer than the rules themselves.

/// A field without a value that makes the compiler pass the enclosing struct by its address.
struct InPlace: Hashable, Codable, Sendable {
  /// An existential cannot be held in registers, and neither can a struct that contains one.
  private let anchor: (any Sendable)? = nil

  private enum CodingKeys: CodingKey {}

  func hash(into hasher: inout Hasher) {}
  static func == (a: InPlace, b: InPlace) -> Bool { true }
}

extension Array {
  /// Reads an element in place. A subscript would copy it to call one of its methods.
  mutating func ask<Answer>(_ index: Int, _ question: (inout Element) -> Answer) -> Answer { question(&self[index]) }
}
