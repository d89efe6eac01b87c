// The secret that lets a non-root user hand over, switch maintenance and drain a server. Only batond reads its file:
// baton-web passes on what an operator types, and so has no rights of its own.

import Base
import Glibc
import Sodium
import System

/// The action token, stored as its digest.
package struct ActionToken: Equatable, Sendable {
  /// Where `baton keygen --action-token` writes it unless told otherwise.
  package static let defaultPath: String = DraftControl.usualTokenFile
  /// Guesses are not slowed down, so the token must be too long to guess.
  private static let lengths: ClosedRange<Int> = 32...256

  private let digest: Digest

  package init(_ token: String) { digest = Digest(sha256: token) }

  /// Compares digests, which takes the same time however alike the tokens are.
  package func matches(_ given: String) -> Bool { Digest(sha256: given) == digest }

  /// Reads the token that a configuration names; nil where actions are off.
  ///
  /// - Throws: What is wrong with the file. No message contains any part of it.
  package static func load(for configuration: NodeConfiguration) throws(ConfigurationErrors) -> ActionToken? {
    guard let path: String = configuration.actionTokenFile else { return nil }
    let diagnostics = DiagnosticCollector(file: path)
    let remedy = "`baton keygen --action-token \(shellWord(path: path))` makes one"
    let file: FileContent
    do throws(FileError) {
      file = try FileContent(path: path, limit: 4096)
    } catch {
      let way: String? = error.code == ENOENT ? remedy : error.suggestion
      diagnostics.error(at: .wholeFile, "the action token: \(error.message)", way)
      throw diagnostics.errors
    }
    guard file.permissions & (S_IRWXG | S_IRWXO) == 0 else {
      diagnostics.error(
        at: .wholeFile,
        "users other than its owner have access to the action token (mode 0\(String(file.permissions, radix: 8)))",
        FileAdvice.protecting(path)
      )
      throw diagnostics.errors
    }
    let words: [Substring] = DecodedText(file.bytes).text.split(whereSeparator: \.isWhitespace)
    guard words.count == 1, let token: Substring = words.first, lengths.contains(token.utf8.count),
      token.utf8.allSatisfy({ (0x21...0x7e).contains($0) })
    else {
      diagnostics.error(
        at: .wholeFile,
        "expected one word of \(lengths.lowerBound) to \(lengths.upperBound) ASCII characters as the action token",
        "make a token in a new file with `baton keygen --action-token FILE`, and name that as `action-token-file`"
      )
      throw diagnostics.errors
    }
    return ActionToken(String(token))
  }

  /// Makes a file with a random token of 256 bits (mode 0600). An existing file is not touched.
  package static func generate(path: String) throws(KeyGenerationError) {
    let digits: [String] = (0..<64).map { _ in String(Int.random(in: 0..<16), radix: 16) }
    let text: String = digits.joined() + "\n"
    do throws(SystemError) {
      try WholeFile.create(path, with: text.utf8, permissions: 0o600)
    } catch {
      throw KeyGenerationError(operation: error.operation, code: error.code)
    }
  }
}
