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
    let path = program.arguments.first ?? ""
    let inspection = ProgramInspection(program.arguments, as: program.user)
    let role = "\(program.role), which runs as \(program.user)"
    var diagnostics = inspection.weaknesses.map { diagnostic($0, of: path, role, isRefused: inspection.hasOwnRights) }
    if let obstacle = inspection.obstacle {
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

/// A program that the configuration names.
package struct NamedProgram {
  /// Such as "hook `master` of group `web`".
  let role: String
  package let arguments: [String]
  package let user: String
  /// The words of which one is appended to each run; none for a program that runs as it is written.
  var actions: [String] = []

  /// Every command line that may be run.
  package var commandLines: [[String]] { actions.isEmpty ? [arguments] : actions.map { arguments + [$0] } }
}

extension NodeConfiguration {
  /// Every hook, check and provider.
  package var programs: [NamedProgram] {
    settings.ownGroups.flatMap { group in
      let hooks = Hook.allCases.compactMap { hook in
        group.hooks[hook].map { command in
          let role = "hook \(quoted(hook.rawValue)) of group \(quoted(group.name))"
          return NamedProgram(role: role, arguments: command.arguments, user: command.user)
        }
      }
      let checks = group.allProbes.compactMap { probe -> NamedProgram? in
        guard case .exec(let exec) = probe.kind else { return nil }
        let role = "probe \(quoted(probe.name)) of group \(quoted(group.name))"
        return NamedProgram(role: role, arguments: exec.arguments, user: exec.user)
      }
      guard let provider: ProviderSettings = group.delivery.provider else { return hooks + checks }
      let role: String = "the provider of group \(quoted(group.name))"
      let actions: [String] = ProviderAction.allCases.map(\.rawValue)
      return hooks + checks + [
        NamedProgram(role: role, arguments: provider.arguments, user: provider.user, actions: actions)
      ]
    }
  }
}
