// To copy a value is to count a reference to each of its strings and lists. That is felt when a value has twenty of
// them, and there are thousands of such values.

/// A large value that is replaced as a whole, of which all copies share one.
@propertyWrapper
package struct Boxed<Value: Hashable & Codable & Sendable>: Hashable, Codable, Sendable {
  private final class Box: Sendable {
    let value: Value

    init(_ value: Value) { self.value = value }
  }

  private var box: Box

  package init(wrappedValue: Value) { box = Box(wrappedValue) }

  package var wrappedValue: Value {
    _read { yield box.value }
    set { box = Box(newValue) }
  }

  package static func == (a: Boxed, b: Boxed) -> Bool { a.box === b.box || a.box.value == b.box.value }

  package func hash(into hasher: inout Hasher) { hasher.combine(box.value) }

  package init(from decoder: any Decoder) throws { self.init(wrappedValue: try Value(from: decoder)) }

  package func encode(to encoder: any Encoder) throws { try box.value.encode(to: encoder) }
}

extension Array {
  /// Asks an element as if it were changed. Else it would be copied first, which for a group costs more than most
  /// questions.
  mutating func ask<Answer>(_ index: Int, _ question: (inout Element) -> Answer) -> Answer { question(&self[index]) }
}
