// Checks before a program runs that its user can execute it, and that no untrusted user can replace it.

import CLinux
import Glibc

/// An inspection of a configured program, in this process's view of the file system.
package struct ProgramInspection: Hashable, Sendable {
  /// A file that users other than the trusted ones and the program's own could replace.
  package struct WeakFile: Hashable, Sendable {
    /// How the program depends on the file.
    package enum Use: Hashable, Sendable {
      /// It is the program, its interpreter, or an executable argument.
      case direct
      /// It runs behind `env` or a shell. Released versions accept these, so they are never refused.
      case indirect
      /// An argument names it. It may be mere data, so it is neither refused nor a reason for the sandbox.
      case named
    }

    package let path: String
    package let use: Use
    package let weaknesses: [PathWalk.Weakness]
  }

  /// Why the program cannot run now; nil if no obstacle is known.
  package private(set) var obstacle: String?
  /// The weak files that it is known to run.
  package private(set) var weakFiles: [WeakFile] = []
  /// Whether replacing the program could gain a user privileges.
  package private(set) var hasOwnRights = false
  /// Whether all of its files were found, so that the weaknesses are known.
  package private(set) var isComplete = false

  /// - Parameters:
  ///   - arguments: The path of the executable, and its arguments.
  ///   - user: Whom it runs as: a name in /etc/passwd, or `UID:GID`.
  ///   - includesNamedFiles: Whether to look at the other files that root's arguments name, too.
  package init(_ arguments: [String], as user: String, includesNamedFiles: Bool = false) {
    let identity: Identity
    do throws(StartFailure) { identity = try Identity(of: user) } catch {
      obstacle = error.cause
      return
    }
    let chain = ProgramChain(arguments, as: user, identity)
    obstacle = chain.obstacle
    isComplete = chain.isComplete
    if obstacle != nil, let path: String = arguments.first, case let shown = ProgramPath.shown(path), shown != path {
      obstacle = "`\(shown)` is read as one path; put commas between the program and its arguments"
    }
    guard let program: PathWalk = chain.files.first else { return }
    hasOwnRights = HelperLink.trustedUsers.contains(identity.user.id)
    let trusted: Set<uid_t> = HelperLink.trustedUsers.union([identity.user.id])
    add(Self.direct(program, arguments), as: .direct, trusting: trusted)
    add(chain.files + Self.mentioned(in: arguments), as: .indirect, trusting: trusted)
    if hasOwnRights, includesNamedFiles {
      let walks: [PathWalk] = arguments.dropFirst().flatMap(ArgumentPaths.find).compactMap { try? PathWalk(to: $0) }
      add(walks.filter { $0.places.last?.isRegularFile == true }, as: .named, trusting: trusted)
    }
  }

  /// Repeats the check of a configuration load on a program that this process is about to start.
  static func admit(_ arguments: [String], as identity: Identity) throws(StartFailure) {
    guard HelperLink.trustedUsers.contains(identity.user.id), let path: String = arguments.first else { return }
    let program: PathWalk
    do throws(SystemError) { program = try PathWalk(to: path) } catch {
      // Anybody might create a missing program in /tmp before it starts.
      throw StartFailure(SystemError("start \(ProgramPath.shown(path))", code: error.code))
    }
    var inspection = ProgramInspection(hasOwnRights: true)
    inspection.add(direct(program, arguments), as: .direct, trusting: HelperLink.trustedUsers)
    if let refusal: String = inspection.refusal { throw StartFailure(cause: refusal, isShortage: true) }
  }

  private init(hasOwnRights: Bool) { self.hasOwnRights = hasOwnRights }

  /// Why Baton does not run the program; nil if it does.
  package var refusal: String? {
    weakFiles.flatMap { file in file.weaknesses.filter { isRefused(for: $0, of: file) } }.first.map {
      NotRunCause(refusedBecause: "\($0); `baton check` says what to do").text
    }
  }

  /// Whether a weakness is an error at a load, and keeps the program from running afterwards.
  package func isRefused(for weakness: PathWalk.Weakness, of file: WeakFile) -> Bool {
    hasOwnRights && file.use == .direct && !weakness.isOfGroup
  }

  /// Whether a weakness keeps the program in the helper's sandbox.
  package func isConfined(by weakness: PathWalk.Weakness) -> Bool { hasOwnRights || weakness.cause == .everybody }

  private mutating func add(_ walks: [PathWalk], as use: WeakFile.Use, trusting users: Set<uid_t>) {
    for walk in walks {
      let path = walk.places.last?.path ?? ""
      let weaknesses = walk.weaknesses(trusting: users)
      guard !weaknesses.isEmpty, !weakFiles.contains(where: { $0.path == path && $0.weaknesses == weaknesses }) else {
        continue
      }
      weakFiles.append(WeakFile(path: path, use: use, weaknesses: weaknesses))
    }
  }

  private static func direct(_ program: PathWalk, _ arguments: [String]) -> [PathWalk] {
    var walks: [PathWalk] = [program]
    if case .script(let words) = Shebang(of: arguments.first ?? "") { walks += executables(words.prefix(1)) }
    return walks + executables(arguments.dropFirst())
  }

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
