// The files that an `include` of keepalived names.

import Glibc
import KeepalivedImport
import System

enum IncludedFiles {
  /// Expands the pattern with glob(3), as keepalived does. An unreadable file is returned with the reason.
  static func find(_ pattern: String, _ directory: String) -> [SourceFile] {
    let literal: String = directory.map { "*?[]{}\\".contains($0) ? "\\\($0)" : "\($0)" }.joined()
    let path: String = pattern.hasPrefix("/") || directory.isEmpty ? pattern : literal + "/" + pattern
    var found = glob_t()
    defer { globfree(&found) }
    // A missing directory matches nothing, but an unreadable one may hide files.
    let status: Int32 = glob(path, GLOB_BRACE | GLOB_MARK, { _, code in code == ENOENT ? 0 : 1 }, &found)
    guard status != GLOB_NOMATCH else { return [] }
    guard status == 0 else {
      return [SourceFile(path: path, unreadable: "cannot list its directory", suggestion: "try it as root")]
    }
    var files: [SourceFile] = []
    var room: Int = ImportLimits().bytes
    // The importer refuses what is beyond its limit, so there is no need to hold more in memory.
    for index in 0..<Int(found.gl_pathc) where room >= 0 {
      // keepalived skips directories.
      guard let name = found.gl_pathv[index].map({ String(cString: $0) }), !name.hasSuffix("/") else { continue }
      let file: SourceFile = read(name)
      room -= file.text.utf8.count
      files.append(file)
    }
    return files
  }

  private static func read(_ path: String) -> SourceFile {
    do throws(FileError) {
      let content = try FileContent(path: path, limit: ImportLimits().bytes)
      var file = SourceFile(path: path, bytes: content.bytes)
      file.isExecutable = content.permissions & 0o111 != 0
      return file
    } catch {
      return SourceFile(path: path, unreadable: error.message, suggestion: error.suggestion)
    }
  }
}
