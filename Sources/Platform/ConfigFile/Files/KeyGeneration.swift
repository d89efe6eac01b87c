// Making a key: 32 bytes from the kernel's generator, in a file that only its owner can read from the first moment on.
// An existing file is never touched, because a lost key parts a running cluster.

import Base
import Glibc
import System

package struct KeyGenerationError: Error, Hashable, Sendable, CustomStringConvertible {
  /// What could not be done, and to what: "create /etc/baton/key".
  package let operation: String
  /// The cause, as in `errno`.
  package let code: Int32

  /// One line: what failed, why, and the way out.
  package var description: String {
    let way: String? =
      switch code {
      case EEXIST: "Baton never overwrites a key; remove the file first if no node needs it any more"
      case ENOENT: "make the directory first"
      case EACCES, EPERM: "try it as root"
      default: nil
      }
    return "\(operation): \(Errno(code: code))" + (way.map { "; " + $0 } ?? "")
  }
}

extension KeyFile {
  /// The comment with which a key file begins.
  package static let heading: String = """
    # A key of a Baton cluster: the same file on every node, readable by root alone.
    # One key a line: its number, and 64 hexadecimal digits. The first one signs, all of them are accepted.

    """

  /// Makes a new key file with one random key (mode 0600) and gives back the key.
  ///
  /// - Parameter id: The key's number; a key that is to replace another needs one of its own.
  package static func generate(path: String, id: UInt8 = 1) throws(KeyGenerationError) -> SharedKey {
    var generator = KernelRandomness()
    let key = SharedKey(id: id, using: &generator)
    let text: String = heading + line(for: key) + "\n"
    do throws(SystemError) {
      try WholeFile.create(path, with: text.utf8, permissions: 0o600)
    } catch {
      throw KeyGenerationError(operation: error.operation, code: error.code)
    }
    return key
  }
}
