// A mapping that records which keys were requested. Any other key is unknown, and is compared with the requested ones
// to find a misspelling. So no second list of known keys is needed.

import Base

/// Reads the entries of one mapping, key by key.
final class MappingReader {
  /// The mapping's name in messages, and the collector of those messages.
  let subject: Subject
  /// Where the mapping begins.
  let position: SourcePosition

  private let entries: [YAMLNode.Entry]
  private var asked: [String] = []
  /// The keys that take `true` or `false`.
  private var switches: [String] = []
  /// Keys that are known but refused here, and so are never offered.
  private var rejected: [String] = []
  /// The way out for unknown keys that newcomers write, by key.
  private var hints: [String: String] = [:]
  private var missing: [(keys: [String], example: String)] = []
  /// The former spellings of keys, by the present ones.
  private var formerSpellings: [String: String] = [:]

  init(entries: [YAMLNode.Entry], position: SourcePosition, subject: Subject) {
    self.entries = entries
    self.position = position
    self.subject = subject
  }

  /// Lets a key be written as an earlier release spelt it, too. Lists of keys in messages leave that spelling out.
  func accept(_ former: String, for key: String) {
    if let old: SourcePosition = keyPosition(former), let new: SourcePosition = keyPosition(key), old != new {
      subject.diagnostics.error(
        at: max(old, new),
        "\(subject.name) has both \(quoted(key)) and its former spelling \(quoted(former))",
        "keep one of them"
      )
    }
    formerSpellings[key] = former
  }

  /// The value of a key; nil when the key is absent, or when its value was wrong and has been reported.
  func optional<Value>(_ key: String, _ reader: Reader<Value>) -> Value? {
    asked.append(key)
    if Value.self == Bool.self || Value.self == Located<Bool>.self { switches.append(key) }
    guard let entry = entry(key) else { return nil }
    return reader.read(entry.value, Subject(name: quoted(entry.key.value), diagnostics: subject.diagnostics))
  }

  /// The value of a key and where it stands; nil when the key is absent or its value was wrong.
  func located<Value>(_ key: String, _ reader: Reader<Value>) -> Located<Value>? { optional(key, reader.located) }

  /// The value of a key that must be there; nil when it was absent or wrong, which will have been reported.
  ///
  /// - Parameters:
  ///   - others: Keys that do as well.
  ///   - example: How to write the entry.
  func required<Value>(
    _ key: String,
    or others: [String] = [],
    _ reader: Reader<Value>,
    example: String
  ) -> Value? {
    let keys = [key] + others
    if !keys.contains(where: has) { missing.append((keys, example)) }
    return optional(key, reader)
  }

  /// Makes keys known that mean something only in other circumstances, and reports those that are there.
  func reject(_ keys: [String], because reason: String, _ suggestion: String? = nil) {
    asked += keys
    rejected += keys
    for key in keys {
      guard let place = keyPosition(key) else { continue }
      subject.diagnostics.error(at: place, "\(quoted(key)) in \(subject.name): \(reason)", suggestion)
    }
  }

  /// Makes keys known, whether they are there or not; what they say is not read.
  func allow(_ keys: [String]) { asked += keys }

  /// Says what to write in place of an unknown key, where a similar spelling would mislead.
  func hint(_ keys: [String], _ suggestion: @autoclosure () -> String) {
    for key in keys where has(key) { hints[key] = suggestion() }
  }

  /// Returns a key's text without marking the key as known.
  func peek(_ key: String) -> String? {
    if case .scalar(let text)? = entry(key)?.value.content { text } else { nil }
  }

  func has(_ key: String) -> Bool { entry(key) != nil }

  /// Where a key stands; nil when it is absent.
  func keyPosition(_ key: String) -> SourcePosition? { entry(key)?.key.position }

  /// Reports unknown keys, and missing ones unless an unknown key is a misspelling of it.
  func finish() {
    let misspelt: Set<String> = reportUnknownKeys()
    for (keys, example) in missing where misspelt.isDisjoint(with: keys) {
      subject.diagnostics.error(
        at: position,
        "\(alternatives(keys)) is missing in \(subject.name)",
        "add, for example, \(quoted(example))"
      )
    }
    subject.diagnostics.publicWords.add(keysOf: entries)
    if subject.diagnostics.hasErrors { subject.diagnostics.publicWords.add(asked) }
  }

  /// Returns the keys that were probably meant.
  private func reportUnknownKeys() -> Set<String> {
    let unknown: [YAMLNode.Entry] = entries.filter {
      !asked.contains($0.key.value) && !formerSpellings.values.contains($0.key.value)
    }
    guard !unknown.isEmpty else { return [] }
    let offered: [String] = asked.filter { !rejected.contains($0) }.uniqued()
    let absent: [String] = offered.filter { !has($0) }
    let choice: String = "it takes \(alternatives(offered, "and"))"
    var misspelt: Set<String> = []
    for entry in unknown {
      let name: String = entry.key.value
      // `router_id` is a keyword of keepalived, but under `bgp` it is a misspelt `router-id`.
      let isOwn: Bool = subject.diagnostics.isFull || offered.contains(name.replacing("_", with: "-"))
      let counterpart: KeepalivedHabits.Counterpart? = isOwn ? nil : KeepalivedHabits.counterpart(of: name)
      if let key: String = counterpart?.key { misspelt.insert(key) }
      let hint: String? = hints[name] ?? negation(entry, among: offered) ?? counterpart?.advice
      let meant: String? = subject.diagnostics.isFull || hint != nil ? nil : nearest(to: name, among: absent)
      if let meant { misspelt.insert(meant) }
      let advice: String? = meant.map { "did you mean \(quoted($0))?" } ?? hint ?? Self.explanation(of: entry)
      subject.diagnostics.error(
        at: entry.key.position,
        "unknown key \(quoted(name)) in \(subject.name)",
        advice ?? choice
      )
    }
    return misspelt
  }

  /// Renaming `nopreempt: true` to the nearest key would turn it into its opposite.
  private func negation(_ entry: YAMLNode.Entry, among keys: [String]) -> String? {
    let letters: String = entry.key.value.lowercased().filter(\.isLetter)
    guard let prefix = ["no", "dont", "disable", "skip"].first(where: { letters.hasPrefix($0) }) else { return nil }
    let key: String? = keys.first { switches.contains($0) && letters == prefix + $0.filter(\.isLetter) }
    let value: String = if case .scalar(let text) = entry.value.content { text.lowercased() } else { "" }
    let isOn: Bool = ["false", "no", "off"].contains(value)
    return key.map { "write `\($0): \(isOn)` in its place" }
  }

  /// How an unknown key came about, where that shows.
  private static func explanation(of entry: YAMLNode.Entry) -> String? {
    if entry.definesAnchor { return "a template for aliases goes under a top-level key that begins with `x-`" }
    if entry.key.value.hasPrefix("x-") { return "an `x-` key belongs at the top level, and must define an anchor" }
    guard entry.value.isEmpty, let first = entry.key.value.first, ("0"..."9").contains(first) else { return nil }
    return "inside `{ }` a comma ends the value: write numbers with a decimal point and without thousands separators"
  }

  private func entry(_ key: String) -> YAMLNode.Entry? {
    entries.first { $0.key.value == key } ?? formerSpellings[key].flatMap(entry)
  }
}
