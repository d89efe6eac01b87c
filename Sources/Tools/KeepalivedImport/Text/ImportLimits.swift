// How much the importer reads for one host. A file with 10,000 instances has about 2 MiB and nests four blocks deep.

/// The limits. Reading stops at the first one that is exceeded.
package struct ImportLimits: Hashable, Sendable {
  /// Bytes of a file, all that it includes, and all that variables and sequences expand to.
  package var bytes: Int = 32 << 20
  /// Bytes of one line without its comment, before and after expansion.
  package var lineBytes: Int = 10_000
  /// Lines that `~SEQ`, `~LST` and definitions of several lines generate.
  package var generatedLines: Int = 250_000
  /// A file that is included twice counts twice.
  package var includedFiles: Int = 50_000
  /// Blocks within blocks. The same number holds for includes, variables and sequences within each other.
  package var depth: Int = 32
  /// Hosts that `@NAME` lines name. The file is read once for each.
  package var hosts: Int = 64
  /// Alternatives that the braces in the pattern of an `include` stand for.
  package var alternatives: Int = 1_000

  package init() {}
}
