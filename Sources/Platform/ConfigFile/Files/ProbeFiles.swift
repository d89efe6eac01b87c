// Checks the certificates, keys and passwords of probes when the configuration is read, so that a missing file is
// reported at once.

import Base
import Glibc
import Health
import System

/// Checks that the probes' files can be read.
package enum ProbeFiles {
  /// The size limit of a certificate file, in bytes.
  private static let maximumSize = 4 << 20

  /// - Throws: Every file that cannot be read, and why.
  package static func check(_ configuration: NodeConfiguration) throws(ConfigurationErrors) {
    var diagnostics: [Diagnostic] = []
    for group in configuration.settings.ownGroups {
      for probe in group.allProbes {
        let name = "probe \(quoted(probe.name)) of group \(quoted(group.name))"
        diagnostics += probe.kind.files.compactMap { problem(of: $0, neededBy: name) }
      }
    }
    diagnostics += (configuration.etcd?.tls?.files ?? []).compactMap { problem(of: $0, neededBy: "the arbiter") }
    guard diagnostics.isEmpty else { throw ConfigurationErrors(diagnostics) }
  }

  /// Warns of the probes' password files that are empty or open to other users. Earlier releases accept both.
  package static func passwordWarnings(_ configuration: NodeConfiguration) -> [Diagnostic] {
    let paths: [String] = configuration.settings.ownGroups.flatMap(\.allProbes).compactMap(\.kind.passwordFile)
    return paths.uniqued().flatMap { (path: String) -> [Diagnostic] in
      guard let file = try? FileContent(path: path, limit: maximumSize) else { return [] }
      var flaws: [(message: String, remedy: String)] = []
      if DecodedText(file.bytes).utf8.prefix(while: { $0 != UInt8(ascii: "\n") }).isEmpty {
        flaws.append(
          ("a probe's password file begins with no password, so the probe fails", "put it in the first line of \(path)")
        )
      }
      if file.permissions & 0o027 != 0 {
        let mode = String(file.permissions & 0o777, radix: 8)
        flaws.append(
          ("users other than its owner have access to a probe's password (mode 0\(mode))", FileAdvice.protecting(path))
        )
      }
      return flaws.map {
        Diagnostic(file: path, position: .wholeFile, severity: .warning, message: $0.message, suggestion: $0.remedy)
      }
    }
  }

  /// Warns of the probes' and the arbiter's paths that lead through a symlink which the helper refuses. Earlier releases
  /// follow those.
  package static func symlinkWarnings(_ configuration: NodeConfiguration) -> [Diagnostic] {
    let kinds: [ProbeSpecification.Kind] = configuration.settings.ownGroups.flatMap(\.allProbes).map(\.kind)
    let files: [String] = kinds.flatMap { $0.files + $0.watchedFiles } + (configuration.etcd?.tls?.files ?? [])
    return files.uniqued().compactMap { symlinkWarning(of: $0, needing: S_IROTH) }
      + kinds.compactMap(\.socket).uniqued().compactMap { symlinkWarning(of: $0, needing: S_IWOTH) }
  }

  /// - Parameter right: The permission's bit for others. The helper is not asked for a file that everybody can use.
  private static func symlinkWarning(of path: String, needing right: mode_t) -> Diagnostic? {
    let places: [PathWalk.Entry]? = (try? PathWalk(to: path))?.places
    if places?.allSatisfy({ $0.mode & ($0.isDirectory ? S_IXOTH : right) != 0 }) == true { return nil }
    do throws(Errno) {
      _ = try ResolvedPath.resolve(path)
      return nil
    } catch {
      guard error.isRefusedSymlink, let message: String = error.detail else { return nil }
      return Diagnostic(file: path, position: .wholeFile, severity: .warning, message: message)
    }
  }

  /// Why a file cannot be read; nil when it can.
  private static func problem(of path: String, neededBy user: String) -> Diagnostic? {
    do throws(FileError) {
      _ = try FileContent(path: path, limit: maximumSize)
      return nil
    } catch {
      // Earlier releases start with such a symlink, so only the probe fails, and says why.
      if error.cause?.isRefusedSymlink == true { return nil }
      return Diagnostic(
        file: path,
        position: .wholeFile,
        severity: .error,
        message: "\(user) needs this file: \(error.message)",
        suggestion: error.suggestion
      )
    }
  }
}
