// `nft list ruleset > FILE` saves Baton's tables too. The removal of the package makes the same search
// (etc/packaging/services.sh).

import Base
import Glibc
import System

/// Finds Baton's tables in the files that the distribution's nftables service loads.
struct SavedFirewallCheck {
  /// The files of Debian and Arch, Red Hat, SUSE, Alpine and Gentoo.
  private static let mainFiles: [String] = [
    "/etc/nftables.conf", "/etc/sysconfig/nftables.conf", "/etc/nftables/rules/main.nft", "/etc/nftables.nft",
    "/var/lib/nftables/rules-save",
  ]

  private var visited: Set<String> = []
  private(set) var problems: [FirewallCheck.Problem] = []

  init() {
    for file in Self.mainFiles {
      let directory: String = "/" + file.split(separator: "/").dropLast().joined(separator: "/")
      for path in Self.paths(matching: file) { search(path, directories: [directory, "/etc"]) }
    }
  }

  /// - Parameter directories: Where nft looks for an `include` with a relative path.
  private mutating func search(_ path: String, directories: [String]) {
    guard visited.insert(path).inserted, let content = try? FileContent(path: path, limit: 256 << 20) else { return }
    var tables: Set<String> = []
    for bytes in content.bytes.split(separator: UInt8(ascii: "\n")) {
      let line: ArraySlice<UInt8> = bytes.drop { $0 <= UInt8(ascii: " ") }
      if let table = Self.table(in: line) { tables.insert(table) }
      guard let pattern = Self.include(in: line) else { continue }
      let patterns: [String] = pattern.hasPrefix("/") ? [pattern] : directories.map { "\($0)/\(pattern)" }
      for included in patterns.flatMap(Self.paths) { search(included, directories: directories) }
    }
    guard !tables.isEmpty else { return }
    let names: String = tables.sorted().map { quoted($0) }.joined(separator: ", ")
    problems.append(
      (
        message: "the saved firewall \(path) has Baton's tables \(names), which can block the VIPs without batond",
        suggestion: "delete these tables from the file; batond installs the ones that it needs"
      )
    )
  }

  /// The name in `table ip baton-web {`; nil for any other line or table.
  private static func table(in line: ArraySlice<UInt8>) -> String? {
    guard line.starts(with: "table".utf8) else { return nil }
    let words: [Substring] = String(decoding: line, as: UTF8.self).split { $0.isWhitespace || $0 == "\"" }
    guard words.count > 3, words[3].hasPrefix("{") else { return nil }
    return words[2].hasPrefix("baton-") || words[2].hasPrefix("baton.") ? String(words[2]) : nil
  }

  /// The pattern in `include "/etc/nftables/*.nft"`; nil for any other line.
  private static func include(in line: ArraySlice<UInt8>) -> String? {
    guard line.starts(with: "include".utf8) else { return nil }
    let parts: [ArraySlice<UInt8>] = line.split(separator: UInt8(ascii: "\""))
    return parts.count > 1 ? String(decoding: parts[1], as: UTF8.self) : nil
  }

  /// The paths are canonical, so that a file that includes itself is read once.
  private static func paths(matching pattern: String) -> [String] {
    var found = glob_t()
    defer { globfree(&found) }
    guard glob(pattern, 0, nil, &found) == 0 else { return [] }
    var paths: [String] = []
    for index in 0..<Int(found.gl_pathc) {
      guard let name = found.gl_pathv[index], let path = realpath(name, nil) else { continue }
      paths.append(String(cString: path))
      free(path)
    }
    return paths
  }
}
