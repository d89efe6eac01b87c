// Copying a struct updates the reference count of each of its strings and arrays. That is slow for thousands of structs
// with twenty such fields each.

/// Stores a large value on the heap, where all copies share it. The value can only be replaced as a whole.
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
  /// Calls a closure on an element in place. The `inout` access avoids a copy of the element, which for a group costs
  /// more than most queries.
  mutating func ask<Answer>(_ index: Int, _ question: (inout Element) -> Answer) -> Answer { question(&self[index]) }
}
