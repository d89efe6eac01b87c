// Every word that keepalived knows, and what becomes of it. The tables beside this file say why.

import Base

/// What becomes of a word.
package enum Fate: Hashable, Sendable {
  /// It has its like in Baton's file, which is named here. A block that only holds other words has none.
  case translated(String)
  /// It is left out, and here is why that changes nothing.
  case dropped(String)
  /// It is left out, and here is what is lost.
  case lost(String)
  /// Baton lacks the feature; `advice` gives a workaround.
  case decision(String, advice: String)

  package var kind: Finding.Kind {
    switch self {
    case .translated: .translated
    case .dropped: .dropped
    case .lost: .warning
    case .decision: .decision
    }
  }

  /// The reason, or the place in Baton's file.
  package var text: String {
    switch self {
    case .translated(let text), .dropped(let text), .lost(let text), .decision(let text, _): text
    }
  }
}

/// A part of the file in which a word has its meaning.
package enum Section: CaseIterable, Sendable {
  /// Outside of all blocks.
  case outside
  case globalDefinitions
  case instance
  case syncGroup
  case script
  case trackProcess
  case trackFile
  case authentication
  /// `virtual_server`, and all that is in it.
  case balancer

  /// The section that a block begins; nil when the block has values and no words, or none that matters.
  ///
  /// - Parameter outer: Where the block stands.
  package init?(block name: String, in outer: Section) {
    switch (outer, name) {
    case (.balancer, _), (_, "virtual_server"), (_, "real_server"): self = .balancer
    case (_, "global_defs"): self = .globalDefinitions
    case (_, "vrrp_instance"): self = .instance
    case (_, "vrrp_sync_group"): self = .syncGroup
    case (_, "vrrp_script"): self = .script
    case (_, "vrrp_track_process"): self = .trackProcess
    case (.outside, "vrrp_track_file"), (.outside, "track_file"): self = .trackFile
    case (_, "authentication"), (_, "auth_hmac"): self = .authentication
    default: return nil
    }
  }
}

/// The tables.
package enum KnownWords {
  typealias Table = [(fate: Fate, words: [String])]

  /// What becomes of a word in a section; nil when keepalived does not know it there.
  package static func fate(of word: String, in section: Section) -> Fate? { fates[section]?[word] }

  package static func words(in section: Section) -> [String] { (fates[section] ?? [:]).keys.sorted() }

  /// Words of former versions, and what keepalived calls them today.
  static let successors = [
    "lvs_id": "router_id", "nb_get_retry": "retry", "vrrp_track_file": "track_file",
    "lvs_flush_onstop": "lvs_flush_on_stop", "enable_snmp_keepalived": "enable_snmp_vrrp",
  ]

  /// Whether a line can only stand outside of all blocks.
  static func beginsOutside(_ words: [String]) -> Bool {
    switch words.first {
    case "global_defs": words.count == 1
    case "vrrp_instance", "vrrp_script", "vrrp_sync_group", "virtual_server": words.count > 1
    default: false
    }
  }

  /// The sections outside of `section` that know a word.
  static func otherSections(knowing word: String, than section: Section) -> [Section] {
    Section.allCases.filter { $0 != section && fate(of: word, in: $0) != nil }
  }

  private static let fates: [Section: [String: Fate]] = Dictionary(
    uniqueKeysWithValues: Section.allCases.map { section in
      let pairs = table(of: section).flatMap { entry in entry.words.map { ($0, entry.fate) } }
      return (section, Dictionary(pairs, uniquingKeysWith: { first, _ in first }))
    }
  )

  private static func table(of section: Section) -> Table {
    switch section {
    case .outside: outside
    case .globalDefinitions: globalDefinitions
    case .instance: instance
    case .syncGroup: syncGroup
    case .script: script
    case .trackProcess: trackProcess
    case .trackFile: trackFile
    case .authentication: authentication
    case .balancer: balancer
    }
  }
}
