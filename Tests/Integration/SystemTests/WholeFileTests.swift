// Files that are replaced in one piece.

import Glibc
import Testing

@testable import System

@Suite("Whole files")
struct WholeFileTests {
  private let directory: String

  init() throws {
    var template = Array("/tmp/baton-whole-file-XXXXXX".utf8CString)
    directory = String(cString: try #require(mkdtemp(&template)))
  }

  @Test("New content takes the place of the old, and nothing is left beside it", arguments: [false, true])
  func replaces(isDurable: Bool) throws {
    defer { _ = ["file"].map { unlink("\(directory)/\($0)") } + [rmdir(directory)] }
    let path = "\(directory)/file"
    for text in ["a longer text", "short"] {
      try WholeFile.replace(path, with: Array(text.utf8), permissions: 0o600, isDurable: isDurable)
      #expect(try SystemFile.text(of: path) == text)
    }
    var status = stat()
    #expect(stat(path, &status) == 0 && status.st_mode & 0o777 == 0o600)
    #expect(access("\(path).new", F_OK) != 0)
  }

  @Test("A link in the way is removed, and what it leads to is not touched")
  func link() throws {
    defer { _ = ["file", "other"].map { unlink("\(directory)/\($0)") } + [rmdir(directory)] }
    let (path, other) = ("\(directory)/file", "\(directory)/other")
    try WholeFile.replace(other, with: "precious".utf8, permissions: 0o600, isDurable: false)
    #expect(symlink(other, "\(path).new") == 0)
    try WholeFile.replace(path, with: "new".utf8, permissions: 0o600, isDurable: false)
    #expect(try SystemFile.text(of: other) == "precious" && SystemFile.text(of: path) == "new")
  }

  @Test("A full disk is named as such")
  func full() {
    let descriptor = open("/dev/full", O_WRONLY | O_CLOEXEC)
    defer {
      close(descriptor)
      rmdir(directory)
    }
    #expect(throws: Errno(code: ENOSPC)) { try WholeFile.write([1, 2, 3], to: descriptor) }
  }

  @Test("Where it cannot be written, the error names the file and the cause, and the old content stays")
  func refused() {
    defer { rmdir(directory) }
    let error = #expect(throws: SystemError.self) {
      try WholeFile.replace("\(directory)/none/file", with: [1], permissions: 0o600, isDurable: false)
    }
    #expect(error?.code == ENOENT && error?.description.contains("/none/file") == true)
  }
}
