// Writes a new cluster's configuration and key. If either fails, no new file is left behind.

import ConfigText
import ArgumentParser
import Base
import ConfigFile
import Glibc
import System

struct FirstFilesError: Error {
  let message: String
  let hint: String?
  let exit: ExitCode

  init(message: String, hint: String?, exit: ExitCode) {
    self.message = message
    self.hint = hint
    self.exit = exit
  }

  fileprivate init(_ operation: String, code: Int32) {
    message = "\(operation): \(Errno(code: code))"
    hint =
      switch code {
      case EEXIST: "nothing is overwritten; name another file with --output, or remove this one"
      case ENOENT: "make the directory first"
      case EACCES, EPERM: "try it as root"
      default: nil
      }
    exit = [EACCES, EPERM].contains(code) ? Exit.notPermitted : Exit.failed
  }
}

/// The configuration's file and the key's beside it.
struct FirstFiles {
  let configuration: String
  let key: String

  /// The path from which the `batond` service reads its configuration.
  static let usualPath: String = UsualPaths.configuration

  init(_ configuration: String) {
    self.configuration = configuration
    let directory = configuration.lastIndex(of: "/").map { configuration[...$0] } ?? ""
    key = directory + "key"
  }

  /// Throws if writing can be seen in advance to fail.
  func check() throws(FirstFilesError) {
    var status = stat()
    if lstat(configuration, &status) == 0 { throw FirstFilesError("create \(configuration)", code: EEXIST) }
    let directory = String(key.dropLast("key".count))
    guard access(directory.isEmpty ? "." : directory, W_OK) == 0 else {
      throw FirstFilesError("create \(configuration)", code: errno)
    }
  }

  /// Writes both. A key that is there already is used, because a running cluster may have it.
  func write(_ first: FirstConfiguration) throws(FirstFilesError) {
    let mistakes = Self.mistakes(in: first.text, as: configuration, node: first.nodes.first?.name)
    guard mistakes.isEmpty else {
      throw FirstFilesError(
        message: mistakes.map(\.message).joined(separator: "\nbaton: "),
        hint: mistakes.first?.suggestion,
        exit: .validationFailure
      )
    }
    try write(text: first.text)
  }

  /// Writes a configuration as it is, and a key unless there is one.
  func write(text: String, isPrivate: Bool = false) throws(FirstFilesError) {
    let isNewKey = try makeKey()
    do throws(SystemError) {
      try WholeFile.create(configuration, with: text.utf8, permissions: isPrivate ? 0o600 : 0o644)
    } catch {
      if isNewKey { unlink(key) }
      throw FirstFilesError(error.operation, code: error.code)
    }
  }

  /// Whether a key was made.
  private func makeKey() throws(FirstFilesError) -> Bool {
    do throws(KeyGenerationError) {
      _ = try KeyFile.generate(path: key)
      return true
    } catch {
      guard error.code == EEXIST else { throw FirstFilesError(error.operation, code: error.code) }
    }
    do throws(ConfigurationErrors) {
      _ = try KeyFile.load(path: key)
      return false
    } catch {
      throw FirstFilesError(message: "\(error)", hint: nil, exit: Exit.failed)
    }
  }

  /// The errors that `batond` would report. Answers that are each valid may still conflict.
  static func mistakes(in text: String, as name: String, node: String?) -> [Diagnostic] {
    do throws(ConfigurationErrors) {
      _ = try NodeConfiguration.parse(text: text, fileName: name, hostName: "", node: node)
      return []
    } catch {
      return error.diagnostics.filter { $0.severity == .error }
    }
  }
}
