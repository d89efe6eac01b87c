// Checks before a program runs that its user can execute it, and that no untrusted user can replace it.

import CLinux
import Glibc

/// A look at a program that the operator names, as this process sees the file system.
package struct ProgramInspection: Hashable, Sendable {
  /// Why it could not be run as things are; nil when nothing speaks against it.
  package private(set) var obstacle: String?
  /// Where a user other than the trusted ones and the program's own could replace it, its interpreter, or an
  /// executable argument.
  package private(set) var weaknesses: [PathWalk.Weakness] = []
  /// The same for files behind `env` or a shell. Released versions accept these, so they are never refused.
  package private(set) var indirectWeaknesses: [PathWalk.Weakness] = []
  /// Whether replacing the program could gain a user privileges.
  package private(set) var hasOwnRights = false
  /// Whether all of its files were found, so that the weaknesses are known.
  package private(set) var isComplete: Bool = false

  /// - Parameters:
  ///   - arguments: The path of the executable, and its arguments.
  ///   - user: Whom it runs as: a name in /etc/passwd, or `UID:GID`.
  package init(_ arguments: [String], as user: String) {
    let identity: Identity
    do throws(StartFailure) { identity = try Identity(of: user) } catch {
      obstacle = error.cause
      return
    }
    let chain = ProgramChain(arguments, as: user, identity)
    (obstacle, isComplete) = (chain.obstacle, chain.isComplete)
    if obstacle != nil, let path: String = arguments.first, case let shown = ProgramPath.shown(path), shown != path {
      obstacle = "`\(shown)` is read as one path; put commas between the program and its arguments"
    }
    guard let program: PathWalk = chain.files.first else { return }
    hasOwnRights = HelperLink.trustedUsers.contains(identity.user.id)
    let trusted: Set<uid_t> = HelperLink.trustedUsers.union([identity.user.id])
    var direct: [PathWalk] = [program]
    if case .script(let words) = Shebang(of: arguments.first ?? "") { direct += Self.executables(words.prefix(1)) }
    direct += Self.executables(arguments.dropFirst())
    weaknesses = direct.flatMap { $0.weaknesses(trusting: trusted) }
    var known = Set<PathWalk.Weakness>(weaknesses)
    let indirect: [PathWalk] = chain.files + Self.mentioned(in: arguments)
    indirectWeaknesses = indirect.flatMap { $0.weaknesses(trusting: trusted) }.filter { known.insert($0).inserted }
  }

  /// Whether a weakness keeps the program in the helper's sandbox.
  package func isConfined(by weakness: PathWalk.Weakness) -> Bool { hasOwnRights || weakness.cause == .everybody }

  private static func executables(_ words: ArraySlice<String>) -> [PathWalk] {
    words.filter { $0.hasPrefix("/") }.compactMap { try? PathWalk(to: $0) }
      .filter { $0.places.last?.isExecutable == true }
  }

  /// The programs and scripts that are named anywhere in the arguments, such as in a line of shell.
  private static func mentioned(in arguments: [String]) -> [PathWalk] {
    let line: String = arguments.joined(separator: " ")
    let words: [String] = line.split { $0.isWhitespace || "='\"`|&;()".contains($0) }.map(String.init)
    var scripts: [String] = words.indices.compactMap { Launch.likelyScript(in: words[$0...]) }
    for argument in arguments.dropFirst() { scripts += ShellCommands(argument).sourced }
    let walks: [PathWalk] = scripts.filter { $0.hasPrefix("/") }.compactMap { try? PathWalk(to: $0) }
    return executables(words[...]) + walks.filter { $0.places.last?.isRegularFile == true }
  }
}
