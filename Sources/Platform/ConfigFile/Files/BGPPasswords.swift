// The secrets with which BGP sessions are signed (TCP MD5, RFC 2385). They stand in files of their own, because anybody may read the
// configuration.

import BGP
import Base
import Glibc
import Settings
import System

extension NodeConfiguration {
  /// The password files of this node's peers.
  package var bgpPasswordFiles: [String] { (settings.bgp?.peers ?? []).compactMap(\.passwordFile).uniqued() }
}

/// The passwords of one node's peers.
package struct BGPPasswords: Equatable, Sendable {
  /// `TCP_MD5SIG_MAXKEYLEN` of the kernel.
  private static let longest: Int = 80

  /// By the paths of their files.
  private var passwords: [String: [UInt8]] = [:]

  package init() {}

  /// Nil for a peer without one.
  package subscript(peer: BGPPeer) -> [UInt8]? { peer.passwordFile.flatMap { passwords[$0] } }

  /// A file that had another password before; nil if none had.
  package func changedFile(from other: BGPPasswords) -> String? {
    passwords.filter { other.passwords[$0.key] != $0.value }.keys.min()
  }

  /// Reads the files that a configuration names.
  ///
  /// - Throws: What is wrong with each file. No message contains any part of one.
  package static func load(for configuration: NodeConfiguration) throws(ConfigurationErrors) -> BGPPasswords {
    var result = BGPPasswords()
    var diagnostics: [Diagnostic] = []
    for path in configuration.bgpPasswordFiles {
      do throws(UnreadableText) {
        result.passwords[path] = try read(path)
      } catch {
        diagnostics.append(
          Diagnostic(
            file: path,
            position: .wholeFile,
            severity: .error,
            message: error.message,
            suggestion: error.suggestion
          )
        )
      }
    }
    guard diagnostics.isEmpty else { throw ConfigurationErrors(diagnostics) }
    return result
  }

  private static func read(_ path: String) throws(UnreadableText) -> [UInt8] {
    let file: FileContent
    do throws(FileError) {
      file = try FileContent(path: path, limit: 4096)
    } catch {
      let way: String? = error.code == ENOENT ? "put the router's password there, with mode 0600" : error.suggestion
      throw UnreadableText("the BGP password: \(error.message)", way)
    }
    guard file.permissions & (S_IWGRP | S_IRWXO) == 0 else {
      throw UnreadableText(
        "users other than its owner have access to the BGP password (mode 0\(String(file.permissions & 0o777, radix: 8)))",
        FileAdvice.protecting(path)
      )
    }
    let lines: [ArraySlice<UInt8>] = DecodedText(file.bytes).utf8.split(separator: UInt8(ascii: "\n"))
    guard lines.count == 1, let line: ArraySlice<UInt8> = lines.first, line.count <= longest else {
      throw UnreadableText(
        "expected one line of 1 to \(longest) bytes as the BGP password",
        "write only the password, as the router has it"
      )
    }
    // With a wrong password the router stays silent, so stray whitespace would be hard to diagnose.
    guard Set(" \t".utf8).isDisjoint(with: Array(line.prefix(1)) + line.suffix(1)) else {
      throw UnreadableText("the BGP password begins or ends with white space", "remove it")
    }
    return Array(line)
  }
}
