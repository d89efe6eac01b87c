// Which files an `include` means. An absolute path is one on the file's host, and the import runs elsewhere: reading it
// here would give every host the files of this machine. So it is looked for in the directory that the host's file was
// copied to.

import Base

/// Finds included files for one host.
struct IncludeSearch {
  /// The host's own file.
  let main: SourceFile
  /// Whether files of other hosts are imported with it.
  let hasCompany: Bool
  let find: FindIncluded

  /// What was found, and what there is to say about it.
  struct Result {
    var files: [SourceFile] = []
    var finding: Finding?
  }

  private static let usualDirectory: String = "/etc/keepalived"

  func files(for include: Include, at place: FileLine, in directory: String) -> Result {
    let pattern: String = include.pattern
    guard pattern.hasPrefix("/") else {
      let files: [SourceFile] = find(pattern, directory)
      return files.isEmpty ? missing(include, place, expected: Self.joined(directory, pattern)) : Result(files: files)
    }
    let copies: [(directory: String, pattern: String)] = copies(of: include)
    for copy in copies {
      let files: [SourceFile] = find(copy.pattern, copy.directory)
      if !files.isEmpty { return Result(files: files) }
    }
    let tail: Substring = pattern.dropFirst(
      pattern.hasPrefix(Self.usualDirectory + "/") ? Self.usualDirectory.count : 0
    )
    let expected: String = Self.joined(main.directory, String(tail.dropFirst()))
    let local: [SourceFile] = find(pattern, "")
    guard !local.isEmpty else { return missing(include, place, expected: expected) }
    let text: String = "\(quoted(pattern)) is included, and exists on this machine, but not beside \(quoted(main.path))"
    guard hasCompany else {
      let advice: String = "this machine's was read; if it is not that file's host, copy the host's to `\(expected)`"
      return Result(files: local, finding: Finding(.warning, at: place, word: "include", text, advice: advice))
    }
    return Result(finding: Finding(.mistake, at: place, text, advice: "copy that host's own to `\(expected)`"))
  }

  /// Where an absolute path may have been copied to, the longest match first.
  private func copies(of include: Include) -> [(directory: String, pattern: String)] {
    let parts: [Substring] = include.pattern.split(separator: "/")
    var result: [(directory: String, pattern: String)] = []
    // A whole tree, as in `lb1/etc/keepalived`, or the file in its own place.
    if ("/" + main.directory).hasSuffix(Self.usualDirectory) {
      let root = String(main.directory.dropLast(Self.usualDirectory.count))
      result.append(
        main.directory == Self.usualDirectory ? ("", include.pattern) : (root, parts.joined(separator: "/"))
      )
    }
    // `*.conf` of some other directory would match whatever lies beside the host's file.
    let home: Substring? = parts.dropLast().last
    let isHome: Bool = home == "keepalived" || home == main.directory.split(separator: "/").last
    let shortest: Int = include.hasWildcard && !isHome ? 2 : 1
    for count in stride(from: min(parts.count, 16), through: shortest, by: -1) {
      result.append((main.directory, parts.suffix(count).joined(separator: "/")))
    }
    return result
  }

  /// keepalived runs without a match for a pattern, as with an empty `conf.d`.
  private func missing(_ include: Include, _ place: FileLine, expected: String) -> Result {
    let name: String = quoted(include.pattern)
    guard include.hasWildcard, !include.needsMatch else {
      let text: String = "\(name) is included, and there is no such file"
      return Result(finding: Finding(.mistake, at: place, text, advice: "copy it from the host to `\(expected)`"))
    }
    let advice: String = "if the host has such files, copy them to `\(expected)` and import again"
    return Result(finding: Finding(.warning, at: place, word: "include", "\(name) matches no file", advice: advice))
  }

  private static func joined(_ directory: String, _ path: String) -> String {
    directory.isEmpty ? path : directory + "/" + path
  }
}
