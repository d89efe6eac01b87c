// Reads the start of a program as execve(2) does, to report a bad interpreter before the program has to run.

import CLinux
import Glibc

/// How the kernel would start a file.
enum Shebang {
  /// The words are the interpreter and at most one argument.
  case script([String])
  /// Also a file that cannot be read.
  case binary(loader: String?)
  /// Text without `#!`, which the kernel refuses.
  case absent
  case broken(String)

  /// The interpreter of text without `#!`, as in execvp(3), and in keepalived with libmagic.
  static let defaultInterpreter: String = "/bin/sh"

  init(of path: String) {
    guard let beginning: [UInt8] = Self.beginning(of: path) else {
      self = .binary(loader: nil)
      return
    }
    guard beginning.starts(with: Array("#!".utf8)) else {
      // Other formats may be registered with the kernel (binfmt_misc), and do not look like text.
      self = beginning.contains(0) ? .binary(loader: Self.loader(in: beginning)) : .absent
      return
    }
    let line: ArraySlice<UInt8> = beginning.prefix(256).dropFirst(2).prefix { $0 != UInt8(ascii: "\n") }
    let words: [Substring] = String(decoding: line, as: UTF8.self).split { $0 == " " || $0 == "\t" }
    if line.last == UInt8(ascii: "\r") {
      self = .broken("\(path) has Windows line endings; `sed -i --follow-symlinks 's/\\r$//' FILE` fixes it")
    } else if let interpreter = words.first {
      self = .script([String(interpreter), words.dropFirst().joined(separator: " ")].filter { !$0.isEmpty })
    } else {
      self = .broken("\(path) names no interpreter after `#!`")
    }
  }

  private static func beginning(of path: String) -> [UInt8]? {
    // Root reads this, and merely opening a device can have effects, so the kind of file is checked first.
    let place: Int32 = open(path, O_PATH | O_CLOEXEC)
    guard place >= 0 else { return nil }
    defer { close(place) }
    var status = stat()
    guard fstat(place, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
    let descriptor: Int32 = open("/proc/self/fd/\(place)", O_RDONLY | O_NONBLOCK | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    var bytes = [UInt8](repeating: 0, count: 4096)
    let count: Int = read(descriptor, &bytes, bytes.count)
    return count < 0 ? nil : Array(bytes[..<count])
  }

  /// PT_INTERP of a little-endian ELF64 file (elf(5)), if it lies within these bytes.
  private static func loader(in bytes: [UInt8]) -> String? {
    guard bytes.starts(with: Array("\u{7f}ELF\u{2}\u{1}".utf8)) else { return nil }
    func number(at offset: Int, size: Int = 4) -> Int {
      bytes.dropFirst(offset).prefix(size).reversed().reduce(0) { (sum: Int, byte: UInt8) in sum << 8 | Int(byte) }
    }
    let headers: [Int] = (0..<number(at: 56, size: 2)).map { number(at: 32) + $0 * 56 }
    guard let header = headers.first(where: { number(at: $0) == 3 }) else { return nil }
    let rest: ArraySlice<UInt8> = bytes.dropFirst(number(at: header + 8))
    return rest.firstIndex(of: 0).map { String(decoding: rest[..<$0], as: UTF8.self) }
  }
}
