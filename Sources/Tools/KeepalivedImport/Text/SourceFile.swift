// The files that the import reads, and their lines.

import Base

/// A configuration file of keepalived.
package struct SourceFile: Hashable, Sendable {
  /// The path, as the user wrote it.
  package let path: String
  /// With line feeds, and with U+FFFD for bytes that are not valid, which is harmless in a comment.
  package let text: String
  /// Why an included file has no text; nil when it was read.
  private(set) var problem: Problem?
  /// keepalived does not read such a file.
  package var isExecutable: Bool = false

  struct Problem: Hashable {
    let message: String
    let suggestion: String?
  }

  package init(path: String, bytes: [UInt8]) {
    (self.path, text) = (path, DecodedText(bytes).text)
  }

  package init(path: String, text: String) {
    self.init(path: path, bytes: Array(text.utf8))
  }

  /// A file that an `include` matches, and that cannot be read.
  package init(path: String, unreadable message: String, suggestion: String?) {
    (self.path, text) = (path, "")
    problem = Problem(message: message, suggestion: suggestion)
  }

  /// Compares without resolving symlinks; a symlink loop ends at the depth limit.
  func isSame(as other: SourceFile) -> Bool { text == other.text && components == other.components }

  private var components: [Substring] {
    path.split(separator: "/").reduce(into: []) { result, part in
      if part == "..", let last = result.last, last != ".." {
        result.removeLast()
      } else if part != "." {
        result.append(part)
      }
    }
  }

  /// The directory's path, without the last slash; empty when the path names none.
  var directory: String { path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "" }
}

/// The position of a line, as messages show it: `lb1/keepalived.conf:12`.
package struct FileLine: Hashable, Sendable, CustomStringConvertible {
  package let file: String
  /// Counted from 1.
  package let line: Int

  package init(file: String, line: Int) {
    (self.file, self.line) = (file, line)
  }

  package var description: String { "\(file):\(line)" }
}

/// One line after comments, variables and conditions are gone.
struct SourceLine: Hashable {
  let text: String
  let place: FileLine
}

/// Finds the files that an `include` names.
///
/// - Parameters:
///   - pattern: A path, perhaps with `*`, `?`, `[…]` or `{…}`.
///   - directory: Where a relative one begins; empty for the current directory.
/// - Returns: The files in the order of their names; none when nothing matches.
package typealias FindIncluded = (_ pattern: String, _ directory: String) -> [SourceFile]
