// Checks the files that a configuration names. Write access to them grants batond's privileges, so unsafe permissions
// are refused, as by StrictModes in sshd_config(5). Group write access may be deliberate, and is only a warning.

import Base
import Glibc
import Health
import Settings
import System

/// Looks at the files that matter on this host.
package enum HostFiles {
  /// - Parameter path: The configuration's own file.
  /// - Returns: What is wrong: errors for what batond refuses, warnings for what it goes on with.
  package static func check(_ configuration: NodeConfiguration, at path: String) -> [Diagnostic] {
    var diagnostics = check("the configuration", at: path) + check("the key", at: configuration.keyFile)
    if let file: String = configuration.actionTokenFile { diagnostics += check("the action token", at: file) }
    diagnostics += configuration.bgpPasswordFiles.flatMap { check("the BGP password", at: $0) }
    // Strings that Swift finds equal can name different files.
    var known: Set<[[UInt8]]> = []
    for program in configuration.programs
    where known.insert(([program.user] + program.arguments).map { Array($0.utf8) }).inserted {
      diagnostics += check(program)
    }
    return diagnostics
  }

  /// A file that batond itself reads. That it cannot be read has been said where it is read.
  private static func check(_ role: String, at path: String) -> [Diagnostic] {
    let weaknesses = (try? PathWalk(to: path))?.weaknesses(trusting: HelperLink.trustedUsers) ?? []
    // A file owned by the daemon's own user is accepted, but the helper runs no program that it names.
    let diagnostics: [Diagnostic] = weaknesses.map { weakness in
      let remedy: String = FileAdvice.remedy(for: weakness, among: weaknesses, of: .file, owner: rightfulOwner)
      return diagnostic(weakness, of: path, role, remedy, isRefused: weakness.cause != .owner(geteuid()))
    }
    return withoutRepeats(diagnostics)
  }

  private static func check(_ program: NamedProgram) -> [Diagnostic] {
    let path: String = ProgramPath.shown(program.arguments.first ?? "")
    let inspection = ProgramInspection(program.arguments, as: program.user)
    let role = "\(program.role), which runs as \(program.user)"
    let weaknesses: [PathWalk.Weakness] = inspection.weaknesses + inspection.indirectWeaknesses
    let otherUser: String = soleOwner(in: weaknesses).map { ", or set `user: \($0)` if it can run as that user" } ?? ""
    var diagnostics: [Diagnostic] = weaknesses.map { weakness in
      let isRefused: Bool = inspection.hasOwnRights && inspection.weaknesses.contains(weakness) && !weakness.isOfGroup
      let effect: String =
        !isRefused && inspection.isConfined(by: weakness) ? " and is therefore sandboxed under systemd" : ""
      let remedy: String = FileAdvice.remedy(for: weakness, among: weaknesses, of: .program, owner: rightfulOwner)
      return diagnostic(weakness, of: path, role + effect, remedy + otherUser, isRefused: isRefused)
    }
    diagnostics = withoutRepeats(diagnostics)
    var obstacle: String? = inspection.obstacle
    if obstacle != nil, HelperLink.isThere {
      // The agent's sandbox may only hide the program.
      obstacle = if case .cannotRun(let cause)? = program.test() { cause } else { nil }
    }
    if let obstacle {
      let message = "\(program.role) cannot run: \(obstacle)"
      diagnostics.append(Diagnostic(file: path, position: .wholeFile, severity: .warning, message: message))
    }
    return diagnostics
  }

  private static var rightfulOwner: uid_t { HelperLink.isThere ? 0 : geteuid() }

  /// The value of `user` that would mend all these weaknesses; nil if there is none.
  private static func soleOwner(in weaknesses: [PathWalk.Weakness]) -> String? {
    guard let place: PathWalk.Place = weaknesses.first?.place,
      weaknesses.allSatisfy({ $0.cause == .owner(place.owner) })
    else { return nil }
    let numbers: String = "\(place.owner):\(place.group)"
    // The database calls a user without an entry by its number.
    let name: String? = (try? UserDatabase(path: UserDatabase.systemPath))?.user(numbers)?.name
    return if let name, name != "\(place.owner)" { name } else { "\"\(numbers)\"" }
  }

  /// A file in a home directory has a weakness at each level, and one way out of them all.
  private static func withoutRepeats(_ diagnostics: [Diagnostic]) -> [Diagnostic] {
    diagnostics.reduce(into: []) { (kept: inout [Diagnostic], next: Diagnostic) in
      if !kept.contains(where: { $0.suggestion == next.suggestion && $0.severity == next.severity }) {
        kept.append(next)
      }
    }
  }

  private static func diagnostic(
    _ weakness: PathWalk.Weakness,
    of path: String,
    _ role: String,
    _ remedy: String,
    isRefused: Bool
  ) -> Diagnostic {
    return Diagnostic(
      file: path,
      position: .wholeFile,
      severity: isRefused && !weakness.isOfGroup ? .error : .warning,
      message: "\(weakness), so users other than root could modify \(role)",
      suggestion: remedy
    )
  }
}
