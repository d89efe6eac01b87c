// Checks the files that a configuration names. Write access to them grants batond's privileges, so unsafe permissions
// are refused, as by StrictModes in sshd_config(5). Group write access may be deliberate, and is only a warning.

import Base
import Glibc
import Health
import Settings
import System

/// Checks the owners and permissions of the configuration, the secrets and the programs on this host.
package enum HostFiles {
  /// Programs that expect another as their argument, without a version as in `python3`.
  private static let launchers: Set<Substring> = [
    "sh", "ash", "bash", "dash", "ksh", "zsh", "python", "perl", "ruby", "php", "node", "lua", "env", "sudo", "doas",
    "nice", "ionice", "nohup", "setsid", "chronic", "flock", "systemd-run", "systemd-cat", "pidof", "killall",
  ]

  /// - Parameter path: The configuration's own file.
  /// - Returns: What is wrong: errors for what batond refuses, warnings for what it goes on with.
  package static func check(_ configuration: NodeConfiguration, at path: String) -> [Diagnostic] {
    let risk: String =
      configuration.programs.isEmpty ? "" : " and have any program run as root; the sandbox does not prevent misuse"
    var diagnostics = check("the configuration", at: path, risk: risk) + check("the key", at: configuration.keyFile)
    if let file: String = configuration.actionTokenFile { diagnostics += check("the action token", at: file) }
    diagnostics += configuration.bgpPasswordFiles.flatMap { check("the BGP password", at: $0) }
    var known = ExactSet()
    for program in configuration.programs where known.insert([program.user] + program.arguments) {
      diagnostics += check(program) + [secondProgram(of: program)].compactMap(\.self)
    }
    return diagnostics
  }

  /// Checks a file that batond itself reads. An unreadable file is reported by the code that reads it, not here.
  ///
  /// - Parameter risk: The end of the warning about a group's write access.
  private static func check(_ role: String, at path: String, risk: String = "") -> [Diagnostic] {
    let weaknesses = (try? PathWalk(to: path))?.weaknesses(trusting: HelperLink.trustedUsers) ?? []
    // A file owned by the daemon's own user is accepted with any mode, but the helper runs no program that it names.
    let own: [PathWalk.Entry] = weaknesses.filter { $0.cause == .owner(geteuid()) }.map(\.place)
    return withoutRepeats(weaknesses) { weakness in
      let isRefused: Bool = !own.contains(weakness.place) && !weakness.isOfGroup
      return Diagnostic(
        file: path,
        position: .wholeFile,
        severity: isRefused ? .error : .warning,
        message: "\(weakness), so users other than root could modify \(role)\(weakness.isOfGroup ? risk : "")",
        suggestion: FileAdvice.remedy(for: weakness, among: weaknesses, of: .file, owner: rightfulOwner)
      )
    }
  }

  private static func check(_ program: NamedProgram) -> [Diagnostic] {
    let path: String = ProgramPath.shown(program.arguments.first ?? "")
    let inspection = ProgramInspection(program.arguments, as: program.user, includesNamedFiles: true)
    let all: [PathWalk.Weakness] = inspection.weakFiles.filter { $0.use != .named }.flatMap(\.weaknesses)
    var diagnostics: [Diagnostic] = inspection.weakFiles.flatMap { (file) -> [Diagnostic] in
      let owner: String? = soleOwner(in: all + file.weaknesses)
      let otherUser: String = owner.map { ", or set `user: \($0)` if it can run as that user" } ?? ""
      return withoutRepeats(file.weaknesses) { weakness in
        let remedy = FileAdvice.remedy(for: weakness, among: file.weaknesses, of: .program, owner: rightfulOwner)
        let way: String = [path, weakness.place.path].contains(file.path) ? "" : "on the path to \(file.path), "
        return Diagnostic(
          file: path,
          position: .wholeFile,
          severity: inspection.isRefused(for: weakness, of: file) ? .error : .warning,
          message: "\(way)\(weakness), so \(consequence(of: weakness, file, for: program, inspection))",
          suggestion: (file.use == .named ? "if that file is more than data, " : "") + remedy + otherUser
        )
      }
    }
    var obstacle: String? = inspection.obstacle
    if obstacle != nil, HelperLink.isThere {
      // The agent's sandbox may hide a program that exists, so the helper, which would run it, decides.
      obstacle = if case .cannotRun(let cause)? = program.test() { cause } else { nil }
    }
    if let obstacle {
      let message = "\(program.role) cannot run: \(obstacle)"
      diagnostics.append(Diagnostic(file: path, position: .wholeFile, severity: .warning, message: message))
    }
    return diagnostics
  }

  /// Other tools take a list of commands where Baton takes the words of one.
  private static func secondProgram(of program: NamedProgram) -> Diagnostic? {
    let paths: [String] = program.arguments.map { String($0.prefix { $0 != " " }) }
    guard paths.count > 1, paths.allSatisfy({ $0.hasPrefix("/") }),
      !launchers.contains(paths[0].split(separator: "/").last?.prefix { !$0.isNumber } ?? ""),
      (try? PathWalk(to: paths[1]))?.places.last?.isExecutable == true
    else { return nil }
    return Diagnostic(
      file: ProgramPath.shown(program.arguments[0]),
      position: .wholeFile,
      severity: .warning,
      message: "\(program.role) runs only this program, and passes the second one to it as an argument",
      suggestion: "to run both, write `[/bin/sh, -c, \"FIRST && SECOND\"]`"
    )
  }

  private static func consequence(
    of weakness: PathWalk.Weakness,
    _ file: ProgramInspection.WeakFile,
    for program: NamedProgram,
    _ inspection: ProgramInspection
  ) -> String {
    let role: String = "\(program.role), which runs as \(program.user)"
    guard file.use != .named else { return "users other than root could modify a file in the arguments of \(role)" }
    let start: String = "users other than root could modify \(role)"
    guard inspection.refusal == nil, inspection.isConfined(by: weakness) else { return start }
    return "\(start) all the same; under systemd it is sandboxed, but the sandbox does not prevent misuse"
  }

  private static var rightfulOwner: uid_t { HelperLink.isThere ? 0 : geteuid() }

  /// The value of `user` that would mend all these weaknesses; nil if there is none.
  private static func soleOwner(in weaknesses: [PathWalk.Weakness]) -> String? {
    let weaknesses: [PathWalk.Weakness] = weaknesses.filter { !$0.isOfGroup }
    guard let place: PathWalk.Entry = weaknesses.first?.place,
      weaknesses.allSatisfy({ $0.cause == .owner(place.owner) })
    else { return nil }
    let numbers: String = "\(place.owner):\(place.group)"
    // UserDatabase returns the UID as the name of a user without an entry.
    let name: String? = (try? UserDatabase(path: UserDatabase.systemPath))?.user(numbers)?.name
    return if let name, name != "\(place.owner)" { name } else { "\"\(numbers)\"" }
  }

  /// Drops diagnostics with the same cause and remedy, which a file in a home directory has for each directory level.
  private static func withoutRepeats(
    _ weaknesses: [PathWalk.Weakness],
    _ describe: (PathWalk.Weakness) -> Diagnostic
  ) -> [Diagnostic] {
    var kept: [(cause: PathWalk.Weakness.Cause, diagnostic: Diagnostic)] = []
    for weakness in weaknesses {
      let next: Diagnostic = describe(weakness)
      let isRepeat: Bool = kept.contains { cause, former in
        cause == weakness.cause && former.suggestion == next.suggestion && former.severity == next.severity
      }
      if !isRepeat { kept.append((weakness.cause, next)) }
    }
    return kept.map(\.diagnostic)
  }
}
