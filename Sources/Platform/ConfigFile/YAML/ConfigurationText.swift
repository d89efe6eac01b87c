// What all configuration files have in common, whatever they say: a file becomes bytes, and bytes become a tree in which
// every value knows its place.

import Base
import System

/// Reads text that may be a configuration.
package enum ConfigurationText {
  /// The largest file that is read, in bytes. 10,000 groups with probes and comments take about 5 MiB.
  package static let maximumSize = 16 << 20

  /// The bytes of a file.
  ///
  /// - Throws: Why it could not be read.
  static func load(path: String) throws(ConfigurationErrors) -> [UInt8] {
    do throws(FileError) {
      return try FileContent(path: path, limit: maximumSize).bytes
    } catch {
      throw ConfigurationErrors([Diagnostic(file: path, error)])
    }
  }

  /// The document in some bytes; nil when there is none, or when it is wrong, which has been reported then.
  static func root(of bytes: [UInt8], _ diagnostics: DiagnosticCollector) -> YAMLNode? {
    guard bytes.count <= maximumSize else {
      let message: String = "larger than \(maximumSize >> 20) MiB, which no configuration needs"
      diagnostics.error(at: .wholeFile, message, "is it the right file?")
      return nil
    }
    let decoded = DecodedText(bytes)
    let repaired: [UInt8] = Array(decoded.text.utf8)
    LookAlikeCheck(diagnostics: diagnostics).check(repaired)
    let isRepaired: Bool = DecodedText.firstInvalidOffset(in: decoded.utf8) != nil
    guard let root = YAMLComposer.compose(repaired, isRepaired: isRepaired, diagnostics), !root.isEmpty else {
      return nil
    }
    return root
  }

  /// Where a path in a file leads: a relative one begins at the file's directory.
  static func resolve(_ path: String, besides fileName: String) -> String {
    guard !path.hasPrefix("/"), let slash = fileName.lastIndex(of: "/") else { return path }
    return fileName[...slash] + path
  }
}

extension Diagnostic {
  /// That a file cannot be read, and why.
  init(file: String, _ error: FileError) {
    self.init(
      file: file,
      position: .wholeFile,
      severity: .error,
      message: error.message,
      suggestion: error.suggestion
    )
  }
}
