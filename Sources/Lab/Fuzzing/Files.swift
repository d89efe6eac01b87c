// The files that an operator writes: the configuration and the keys.

import ConfigText
import Base
import ConfigFile
import Election
import KeepalivedImport
import Wire

enum Files {
  /// Checks that a file is either valid, and can be reported on and run, or yields at least one error with its
  /// position. Errors must be printable and in file order. The encoding must not affect the result.
  static func feed(configuration bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    let configuration: NodeConfiguration
    do throws(ConfigurationErrors) {
      configuration = try NodeConfiguration.parse(bytes: bytes, fileName: "f", hostName: "alpha")
    } catch {
      try check(error, bytes)
      return false
    }
    try promise(configuration.warnings.allSatisfy { $0.severity == .warning }, "an error passed as a warning")
    try promise(!ConfigurationReport(configuration).lines.isEmpty, "nothing to report")
    let node = Node(settings: configuration.settings, bootID: 1, at: Instant(nanoseconds: 0))
    try promise(node.groups.count == configuration.settings.groups.count, "a node without its groups")
    // Mutations of UTF-16 are seldom valid, so each valid file is tried in it as well.
    let wide: [UInt8] = DecodedText(bytes).text.utf16.flatMap { [UInt8($0 & 0xff), UInt8($0 >> 8)] }
    let again = try? NodeConfiguration.parse(bytes: [0xff, 0xfe] + wide, fileName: "f", hostName: "alpha")
    try promise(again?.settings == configuration.settings, "other settings in UTF-16")
    return true
  }

  /// Checks the same for a key file, and that its keys survive being written and read back.
  static func feed(keys bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    let keys: [SharedKey]
    do throws(ConfigurationErrors) {
      keys = try KeyFile.parse(bytes: bytes, fileName: "f")
    } catch {
      try check(error, bytes)
      return false
    }
    let text = keys.map { KeyFile.line(for: $0) + "\n" }.joined()
    try promise((try? KeyFile.parse(text: text, fileName: "f")) == keys, "keys do not read back")
    try promise(KeyRing(keys) != nil, "keys that make no ring")
    return true
  }

  /// Checks that a keepalived file is either read, or refused with a printable reason.
  static func feed(keepalived bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    // Form feeds separate the file from those that it may include, which are called `1`, `2` and so on.
    let parts: [ArraySlice<UInt8>] = bytes.split(separator: 0x0c, maxSplits: 3, omittingEmptySubsequences: false)
    let files: [SourceFile] = parts.enumerated().map { SourceFile(path: "\($0.offset)", bytes: Array($0.element)) }
    let nodes = [
      GivenNode(name: "alpha", address: IPAddress(v4: 1)), GivenNode(name: "beta", address: IPAddress(v4: 2)),
    ]
    var options = ImportOptions(nodes: nodes)
    options.keepsVRRP = bytes.count % 2 == 1
    // Lower limits are reached by more inputs, and a run that uses them up is not taken for a hang.
    options.limits.bytes = 64 << 10
    options.limits.generatedLines = 500
    options.limits.includedFiles = 50
    options.limits.hosts = 4
    let result = Import(Array(files.prefix(1)), options: options) { pattern, _ in
      files.filter { pattern == "*" || $0.path == pattern }
    }
    let report = ImportReport(result.findings, isVerbose: true)
    for line in report.mistakes + report.lines + result.text.split(separator: "\n").map(String.init) {
      let isPrintable = line.unicodeScalars.allSatisfy { $0.value >= 0x20 && $0.value != 0x7f }
      try promise(isPrintable, "not printable: \(line.debugDescription)")
    }
    try promise(result.hasMistakes == !report.mistakes.isEmpty, "mistakes that nobody names")
    return !result.hasMistakes
  }

  private static func check(_ errors: ConfigurationErrors, _ bytes: [UInt8]) throws(BrokenPromise) {
    let lines = DecodedText(bytes).utf8.count { $0 == UInt8(ascii: "\n") || $0 >= 0x80 } + 2
    for diagnostic in errors.diagnostics {
      try promise((0...lines).contains(diagnostic.line) && diagnostic.column >= 0, "outside of the file: \(diagnostic)")
      let isPrintable = diagnostic.description.unicodeScalars.allSatisfy { $0.value >= 0x20 && $0.value != 0x7f }
      try promise(isPrintable, "not printable: \("\(diagnostic)".debugDescription)")
    }
    let positions = errors.diagnostics.map(\.position)
    try promise(positions == positions.sorted(), "out of order: \(errors)")
    try promise(errors.diagnostics.contains { $0.severity == .error }, "refused without an error: \(errors)")
  }
}
