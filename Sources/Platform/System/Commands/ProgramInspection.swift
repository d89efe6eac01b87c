// Checks before a program runs that its user can execute it, and that no untrusted user can replace it.

import CLinux
import Glibc

/// A look at a program that the operator names.
package struct ProgramInspection: Hashable, Sendable {
  /// Why it could not be run as things are; nil when nothing speaks against it.
  package private(set) var obstacle: String?
  /// Where a user other than the trusted ones and the program's own could replace it.
  package private(set) var weaknesses: [PathWalk.Weakness] = []
  /// Whether replacing the program could gain a user privileges.
  package private(set) var hasOwnRights = false

  /// - Parameters:
  ///   - arguments: The path of the executable, and its arguments.
  ///   - user: Whom it runs as: a name in /etc/passwd, or `UID:GID`.
  package init(_ arguments: [String], as user: String) {
    let identity: Identity
    let program: PathWalk
    do {
      identity = try Identity(of: user)
      program = try PathWalk(to: arguments.first ?? "")
    } catch let error as StartFailure {
      obstacle = error.cause
      return
    } catch let error as SystemError {
      // The helper, which runs it, can see more.
      if error.code != EACCES || !HelperLink.isThere { obstacle = "\(error)" }
      return
    } catch {
      obstacle = "\(error)"
      return
    }
    hasOwnRights = HelperLink.trustedUsers.contains(identity.user.id)
    if let place = program.obstacle(for: identity.user.id, in: identity.groups) {
      let deed = place.isDirectory ? "enter" : "run"
      obstacle = "\(user) may not \(deed) \(place.path) (mode 0\(String(place.mode & 0o7777, radix: 8)))"
    } else if let file = program.places.last, !file.isRegularFile {
      obstacle = "\(file.path) is not an executable file"
    }
    let shebang = Shebang(of: arguments.first ?? "")
    if obstacle == nil { obstacle = shebang.obstacle }
    // A script may be an argument of the shell that runs it.
    let scripts = arguments.dropFirst().filter { $0.hasPrefix("/") }.compactMap { try? PathWalk(to: $0) }
    let interpreter = shebang.interpreter.flatMap { try? PathWalk(to: $0) }
    let programs = [program, interpreter].compactMap { $0 } + scripts.filter { $0.places.last?.isExecutable == true }
    weaknesses = programs.flatMap { $0.weaknesses(trusting: HelperLink.trustedUsers.union([identity.user.id])) }
  }
}
