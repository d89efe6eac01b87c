// Reads a script's `#!` line as execve(2) does, to report a bad interpreter before the script has to run.

import CLinux
import Glibc

/// What a program's first line says.
struct Shebang {
  /// The interpreter of a script; nil for a program that needs none, or cannot be read.
  private(set) var interpreter: String?
  /// Why the kernel could not begin it; nil when nothing speaks against it.
  private(set) var obstacle: String?

  init(of path: String) {
    guard let beginning = Self.beginning(of: path), !beginning.starts(with: [0x7f] + Array("ELF".utf8)) else { return }
    guard beginning.starts(with: Array("#!".utf8)) else {
      // Others may be registered with the kernel (binfmt_misc), which do not look like text.
      if !beginning.contains(0) {
        obstacle = "\(path) does not begin with `#!` and an interpreter, such as `#!/bin/sh`"
      }
      return
    }
    let line = beginning.dropFirst(2).prefix { $0 != UInt8(ascii: "\n") }
    guard line.last != UInt8(ascii: "\r") else {
      obstacle = "\(path) has Windows line endings; `sed -i 's/\\r$//' \(path)` fixes it"
      return
    }
    let words = String(decoding: line, as: UTF8.self).split { $0 == " " || $0 == "\t" }.map(String.init)
    guard let interpreter = words.first else {
      obstacle = "\(path) names no interpreter after `#!`"
      return
    }
    self.interpreter = interpreter
    if access(interpreter, F_OK) != 0, errno == ENOENT {
      obstacle = "\(path) needs \(interpreter), which is not there"
    } else if interpreter.hasSuffix("/env"), let name = words.dropFirst().first(where: Self.isName), !Self.isThere(name)
    {
      obstacle = "\(path) needs \(name), which is in none of \(Identity.searchPath)"
    }
  }

  /// What the kernel looks at: the first 256 bytes.
  private static func beginning(of path: String) -> [UInt8]? {
    let descriptor = openFile(path, O_RDONLY | O_NONBLOCK | O_NOCTTY)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    var bytes = [UInt8](repeating: 0, count: 256)
    let count = read(descriptor, &bytes, bytes.count)
    return count < 0 ? nil : Array(bytes[..<count])
  }

  /// Whether a word of env(1) is the program, and no option or variable.
  private static func isName(_ word: String) -> Bool { !word.hasPrefix("-") && !word.contains("=") }

  private static func isThere(_ name: String) -> Bool {
    name.contains("/") || Identity.searchPath.split(separator: ":").contains { access("\($0)/\(name)", F_OK) == 0 }
  }
}
