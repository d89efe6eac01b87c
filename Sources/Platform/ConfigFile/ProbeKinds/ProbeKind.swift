// The kinds of probes: each is known by its main key, which says what to ask, and has further keys of its own.

import Base
import Health

/// How one kind of probe is read.
struct ProbeKind: Sendable {
  /// The key that makes a probe one of this kind.
  let key: String
  /// The further keys that mean something with this kind.
  var options: [String] = []
  /// An entry that reads well in a message.
  let example: String
  /// Reads the main key and the further ones; nil when something was wrong, which has been reported then.
  let read: @Sendable (MappingReader) -> ProbeSpecification.Kind?

  /// All kinds, in the order in which messages list them.
  static let all: [ProbeKind] = [.http, .tcp, .grpc, .redis, .postgres, .mysql, .dns, .udp, .exec] + watching
  /// The further keys of all kinds, except those that are also a main key.
  private static let allOptions: [String] = all.flatMap(\.options).uniqued().filter { !all.map(\.key).contains($0) }

  /// The kinds that watch instead of asking.
  private static var watching: [ProbeKind] { [.process, .interface, .gateway, .file, .disk, .listener] }

  /// The kind that a probe's settings ask for; nil when there is not exactly one, or it is wrong, which was reported.
  static func read(_ map: MappingReader) -> ProbeSpecification.Kind? {
    let named: [ProbeKind] = all.filter { map.has($0.key) }
    // Beside `gateway`, `interface` is an option and no second kind.
    let given: [ProbeKind] = named.filter { kind in !named.contains { $0.options.contains(kind.key) } }
    guard !given.isEmpty else {
      let any = Reader<String>.text("what to ask", example: all[0].example)
      _ = map.required(all[0].key, or: all.dropFirst().map(\.key), any, example: all[0].example)
      map.allow(all.flatMap(\.options))
      return nil
    }
    if given.count > 1 {
      let positions = given.compactMap { map.keyPosition($0.key) }
      map.subject.diagnostics.error(
        at: positions.max() ?? map.position,
        "\(map.subject.name) has both \(alternatives(given.map(\.key), "and"))",
        "make it two probes"
      )
    }
    if given[0].options.contains("password-file") {
      map.hint(
        ["password", "pass", "passwd", "auth"],
        "put it into a file of mode 0600, and write `password-file: /etc/baton/password`"
      )
    }
    let kinds = given.map { $0.read(map) }
    rejectOptions(but: given.flatMap(\.options), in: map)
    return given.count == 1 ? kinds.first?.flatMap { $0 } : nil
  }

  /// Keys of kinds that were not chosen are misplaced, which says more than that they are unknown.
  private static func rejectOptions(but known: [String], in map: MappingReader) {
    for option in allOptions where map.has(option) && !known.contains(option) {
      let owners: [ProbeKind] = all.filter { $0.options.contains(option) }
      map.reject(
        [option],
        because: "only a probe with \(alternatives(owners.map(\.key))) has it",
        owners.first.map { "remove it, or use `\($0.example)`" }
      )
    }
  }
}
