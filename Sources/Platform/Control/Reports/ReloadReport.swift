// What a daemon makes of the files on its disk. Part of the same schema as StatusReport.

/// A configuration or key file that differs from what the daemon runs. Its next start would read that file.
package struct UnappliedFile: Codable, Hashable, Sendable {
  /// Why the file is not in force.
  package enum Cause: String, LenientWord, CaseIterable {
    /// A reload would accept it.
    case notReloaded
    /// It has errors, or cannot be read.
    case invalid
    /// It changes what only a restart can change.
    case needsRestart
    /// It risks split brain or an outage, which a restart does not avoid.
    case unsafe
    /// A cause that only a later release knows.
    case unknown

    package static var standIn: Cause { .unknown }
  }

  package var path: String
  package var cause: Cause
  /// The cause and the way out, in one line.
  package var reason: String

  package init(path: String, cause: Cause, reason: String) {
    (self.path, self.cause, self.reason) = (path, cause, reason)
  }

  /// A file that only lacks a reload.
  package init(changed path: String) {
    let reason: String = "it has changed since it was loaded; run `baton reload` on each node"
    self.init(path: path, cause: .notReloaded, reason: reason)
  }

  /// Whether a reload has refused it, or would.
  package var isRefused: Bool { cause != .notReloaded }

  /// What status, page and `diagnose` say of it.
  package var note: String { "\(path) is not in force: \(reason)" }
}

/// The answer to `reload`.
package struct ReloadReport: Codable, Hashable, Sendable {
  /// The fingerprint of the configuration that is in force now.
  package var configuration: String
  /// The files that are not in force; none after a success. Only a witness in several clusters can have more than one.
  package var refusals: [UnappliedFile]
  /// Every error of an invalid file, and the warnings about a file that was loaded.
  package var diagnostics: [String]
  /// The settings that the reload changed, in words; nil if nothing was applied.
  @Nullable package var changes: [String]? = nil

  package static func summary(of changes: [String]) -> String {
    changes.isEmpty ? "nothing changed" : changes.joined(separator: "; ")
  }

  package init(configuration: String, refusals: [UnappliedFile] = [], diagnostics: [String] = []) {
    (self.configuration, self.refusals, self.diagnostics) = (configuration, refusals, diagnostics)
  }
}
