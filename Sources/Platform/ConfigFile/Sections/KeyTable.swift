// A key's name and the settings that it decides stand in one row. The rows build the settings, and name the changes of
// a reload.

import Base

/// Stores a value that was read from the file.
typealias SettingWriter<Whole> = (inout Whole) -> Void

/// The keys of one section, which is read as `Source` and becomes `Whole`.
struct KeyTable<Source, Whole> {
  struct Row {
    /// A nested key has dots in its name.
    let name: String
    let fields: [KeyField<Source, Whole>]
  }

  /// A reload names changed keys in this order.
  var rows: [Row] = []

  mutating func add(
    _ name: String,
    in sections: [String] = [],
    _ fields: KeyField<Source, Whole>...
  ) {
    let path: [String] = sections + [name]
    rows.append(Row(name: path.joined(separator: "."), fields: fields))
  }

  /// Reads the keys whose rows have a reader. Messages offer them in alphabetical order.
  func read(_ map: MappingReader) -> [String: Located<SettingWriter<Whole>>] {
    var values: [String: Located<SettingWriter<Whole>>] = [:]
    let readable: [Row] = rows.filter { row in row.fields.contains { $0.read != nil } }
    for row in readable.sorted(by: { $0.name < $1.name }) {
      for field in row.fields {
        if let value = field.read?(map, row.name) { values[row.name] = value }
      }
    }
    return values
  }

  func fill(_ whole: inout Whole, from source: Source) {
    for row in rows {
      for field in row.fields { field.fill?(&whole, source) }
    }
  }

  func changed(from old: Whole, to new: Whole) -> [String] {
    rows.filter { row in row.fields.contains { $0.differs(old, new) } }.map { $0.name }
  }
}

/// Where the value of a key goes.
struct KeyField<Source, Whole> {
  let path: AnyKeyPath
  let differs: (Whole, Whole) -> Bool
  var fill: ((inout Whole, Source) -> Void)?
  var read: ((MappingReader, String) -> Located<SettingWriter<Whole>>?)?

  /// A builder computes the setting, because an initialiser needs it or because it depends on other keys.
  static func affects<Value: Equatable>(_ path: KeyPath<Whole, Value>) -> Self {
    Self(path: path, differs: { $0[keyPath: path] != $1[keyPath: path] }, fill: nil, read: nil)
  }

  /// The section reads the key into the draft, from which the setting is taken.
  static func sets<Value: Equatable>(_ path: WritableKeyPath<Whole, Value>, _ value: @escaping (Source) -> Value)
    -> Self
  {
    var field: Self = affects(path)
    field.fill = { (whole: inout Whole, source: Source) in whole[keyPath: path] = value(source) }
    return field
  }

  /// The row itself reads a group's key. Without the key, the setting keeps its initial value.
  static func reads<Value: Equatable>(_ reader: Reader<Value>, into path: WritableKeyPath<Whole, Value>) -> Self {
    var field: Self = affects(path)
    field.read = { (map: MappingReader, name: String) -> Located<SettingWriter<Whole>>? in
      guard let written = map.located(name, reader) else { return nil }
      let writer: SettingWriter<Whole> = { (whole: inout Whole) in whole[keyPath: path] = written.value }
      return Located(value: writer, position: written.position)
    }
    return field
  }

  static func reads<Value: Equatable>(_ reader: Reader<Value>, intoOptional path: WritableKeyPath<Whole, Value?>)
    -> Self
  {
    let wrapping = Reader<Value?> { (node: YAMLNode, subject: Subject) -> Value?? in
      guard let value: Value = reader.read(node, subject) else { return nil }
      return .some(.some(value))
    }
    return reads(wrapping, into: path)
  }
}
