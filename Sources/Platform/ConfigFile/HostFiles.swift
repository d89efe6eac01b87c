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
    var known: Set<[String]> = []
    for program in configuration.programs where known.insert([program.user] + program.arguments).inserted {
      diagnostics += check(program)
    }
    return diagnostics
  }

  /// A file that batond itself reads. That it cannot be read has been said where it is read.
  private static func check(_ role: String, at path: String) -> [Diagnostic] {
    let weaknesses = (try? PathWalk(to: path))?.weaknesses(trusting: HelperLink.trustedUsers) ?? []
    // A file owned by the daemon's own user is accepted, but the helper runs no program that it names.
    return weaknesses.map { diagnostic($0, of: path, role, isRefused: $0.cause != .owner(geteuid())) }
  }

  private static func check(_ program: NamedProgram) -> [Diagnostic] {
    let path: String = ProgramPath.shown(program.arguments.first ?? "")
    let inspection = ProgramInspection(program.arguments, as: program.user)
    let role = "\(program.role), which runs as \(program.user)"
    var diagnostics: [Diagnostic] = (inspection.weaknesses + inspection.indirectWeaknesses).map { weakness in
      let isRefused: Bool = inspection.hasOwnRights && inspection.weaknesses.contains(weakness) && !weakness.isOfGroup
      let effect: String =
        !isRefused && inspection.isConfined(by: weakness) ? " and is therefore sandboxed under systemd" : ""
      return diagnostic(weakness, of: path, role + effect, isRefused: isRefused)
    }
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

  private static func diagnostic(
    _ weakness: PathWalk.Weakness,
    of path: String,
    _ role: String,
    isRefused: Bool
  ) -> Diagnostic {
    return Diagnostic(
      file: path,
      position: .wholeFile,
      severity: isRefused && !weakness.isOfGroup ? .error : .warning,
      message: "\(weakness), so users other than root could modify \(role)",
      suggestion: "run `\(weakness.remedy(for: HelperLink.isThere ? 0 : geteuid()))`"
    )
  }
}
