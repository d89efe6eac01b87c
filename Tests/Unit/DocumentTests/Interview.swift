// The keys of a report, without a report: its type is decoded from a decoder that has an answer to every question and
// notes what it was asked.

import Control

/// What a type asks for when it is decoded.
final class Interview {
  /// What stands at each place that was asked for, such as `text` at `groups[].name`.
  private var kinds: [String: String] = [:]
  /// The places that may be `null`.
  private var nullable: Set<String> = []

  private static let plain: [(kind: String, value: any Sendable)] = [
    ("boolean", true), ("text", ""), ("number", 0.0), ("integer", 0), ("integer", Int64(0)), ("integer", UInt64(0)),
    ("integer", UInt32(0)), ("time", Timestamp(milliseconds: 0)),
  ]

  /// The places in the JSON of a type, each with what stands there, such as `text?` for a text or `null`. An object
  /// that is always there is known by its keys alone.
  static func keys<Report: Decodable>(of type: Report.Type) throws -> [[String]] {
    let interview = Interview()
    _ = try interview.answer(type, at: "")
    let places = interview.kinds.keys.filter { !$0.isEmpty && !$0.hasSuffix("[]") }
    return places.sorted().compactMap { place in
      let isNullable = interview.nullable.contains(place)
      let isKnownByKeys = !isNullable && places.contains { $0.hasPrefix("\(place).") }
      return isKnownByKeys ? nil : [place, (interview.kinds[place] ?? "") + (isNullable ? "?" : "")]
    }
  }

  fileprivate func answer<Value: Decodable>(_ type: Value.Type, at place: String) throws -> Value {
    for (kind, value) in Self.plain {
      guard let value = value as? Value else { continue }
      kinds[place] = kind
      return value
    }
    if let words = type as? any CaseIterable.Type, let word = first(of: words) as? Value {
      kinds[place] = "text"
      return word
    }
    let value = try Value(from: Question(place: place, interview: self))
    // A `@Nullable` property is decoded like any optional, so only its storage, such as `_master`, tells them apart.
    for case (let label?, is NullableProperty) in Mirror(reflecting: value).children {
      nullable.insert((place.isEmpty ? "" : "\(place).") + label.dropFirst())
    }
    return value
  }

  private func first<Words: CaseIterable>(of words: Words.Type) -> Any? { words.allCases.first }

  fileprivate func note(_ kind: String, at place: String) { kinds[place] = kind }
}

private protocol NullableProperty {}

extension Nullable: NullableProperty {}

/// One place of the JSON.
private struct Question: Decoder, SingleValueDecodingContainer {
  let place: String
  let interview: Interview
  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
    interview.note("object", at: place)
    return KeyedDecodingContainer(Members(object: self))
  }

  func unkeyedContainer() -> any UnkeyedDecodingContainer {
    interview.note("list", at: place)
    return Element(list: self)
  }

  func singleValueContainer() -> any SingleValueDecodingContainer { self }

  func decodeNil() -> Bool { false }
  func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try interview.answer(type, at: place) }
}

/// The keys of an object. All are there.
private struct Members<Key: CodingKey>: KeyedDecodingContainerProtocol {
  let object: Question
  var codingPath: [any CodingKey] { [] }
  var allKeys: [Key] { [] }

  private func question(_ key: any CodingKey) -> Question {
    Question(place: (object.place.isEmpty ? "" : "\(object.place).") + key.stringValue, interview: object.interview)
  }

  func contains(_ key: Key) -> Bool { true }
  func decodeNil(forKey key: Key) -> Bool { false }
  func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value { try question(key).decode(type) }
  func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type, forKey key: Key) -> KeyedDecodingContainer<Inner> {
    question(key).container(keyedBy: type)
  }
  func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedDecodingContainer { question(key).unkeyedContainer() }
  func superDecoder() -> any Decoder { object }
  func superDecoder(forKey key: Key) -> any Decoder { question(key) }
}

/// The only element of a list.
private struct Element: UnkeyedDecodingContainer {
  let list: Question
  var codingPath: [any CodingKey] { [] }
  var count: Int? { 1 }
  var currentIndex = 0
  var isAtEnd: Bool { currentIndex == 1 }

  init(list: Question) { self.list = list }

  private mutating func question() -> Question {
    currentIndex = 1
    return Question(place: "\(list.place)[]", interview: list.interview)
  }

  mutating func decodeNil() -> Bool { false }
  mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try question().decode(type) }
  mutating func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type) -> KeyedDecodingContainer<Inner> {
    question().container(keyedBy: type)
  }
  mutating func nestedUnkeyedContainer() -> any UnkeyedDecodingContainer { question().unkeyedContainer() }
  mutating func superDecoder() -> any Decoder { question() }
}
