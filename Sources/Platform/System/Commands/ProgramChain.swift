// Follows a command line through interpreters and launchers such as env(1), without running any of them.

import CLinux
import Glibc

/// The files that a command needs in order to start.
struct ProgramChain {
  private(set) var files: [PathWalk] = []
  /// The first reason why the command could not start.
  private(set) var obstacle: String?
  /// Whether all files were found.
  private(set) var isComplete: Bool = true
  private let identity: Identity
  private let user: String
  private var searchPath: String = Identity.searchPath

  /// Ends the search at a script that is its own interpreter.
  private static let mostFiles: Int = 32

  init(_ arguments: [String], as user: String, _ identity: Identity) {
    (self.user, self.identity) = (user, identity)
    execute(arguments, for: nil)
  }

  /// - Parameter caller: The file that names this program; nil for the configuration.
  private mutating func execute(_ words: [String], for caller: String?) {
    let path: String = words.first ?? ""
    guard files.count < Self.mostFiles else { return note("\(path) is its own interpreter") }
    guard let file: PathWalk.Entry = reach(path, for: caller) else { return }
    require(S_IXOTH, to: "run", file)
    if geteuid() == 0, access(path, X_OK) != 0 { note("\(path) may not be run; is its file system mounted noexec?") }
    switch Shebang(of: path) {
    case .broken(let cause): note(cause)
    case .absent:
      require(S_IROTH, to: "read", file)
      execute([Shebang.defaultInterpreter], for: path)
    case .binary(let loader): if let loader { _ = reach(loader, for: path) }
    case .script(let interpreter):
      require(S_IROTH, to: "read", file)
      execute(interpreter, for: path)
    }
    switch Launch.behind(words[...]) {
    case nil: break
    case .script(let script)?: if let place = reach(script, for: path) { require(S_IROTH, to: "read", place) }
    case .commands(let commands)?:
      // Each command has its own PATH, and its own limit of files.
      let start: ProgramChain = self
      for command in commands {
        var branch: ProgramChain = start
        branch.execute(command, for: caller ?? path)
        files += branch.files.dropFirst(start.files.count)
        obstacle = obstacle ?? branch.obstacle
        isComplete = isComplete && branch.isComplete
      }
    case .program(let next, let newPath)?:
      searchPath = newPath ?? searchPath
      guard let found: String = find(next[0]) else {
        isComplete = false
        return note("\(caller ?? path) needs \(next[0]), which is in none of \(searchPath)")
      }
      execute([found] + next.dropFirst(), for: caller ?? path)
    }
  }

  private func find(_ name: String) -> String? {
    guard !name.hasPrefix("/") else { return name }
    let paths: [String] = searchPath.split(separator: ":").map { "\($0)/\(name)" }
    return paths.first { access($0, X_OK) == 0 } ?? paths.first { access($0, F_OK) == 0 }
  }

  private mutating func reach(_ path: String, for caller: String?) -> PathWalk.Entry? {
    do throws(SystemError) {
      let walk = try PathWalk(to: path)
      files.append(walk)
      for place in walk.places where place.isDirectory { require(S_IXOTH, to: "enter", place) }
      return walk.places.last
    } catch {
      isComplete = false
      if let caller, error.code == ENOENT { note("\(caller) needs \(path), which is not there") }
      note("\(error)")
      return nil
    }
  }

  /// - Parameter right: The permission's bit for others.
  private mutating func require(_ right: mode_t, to deed: String, _ place: PathWalk.Entry) {
    if deed == "run", !place.isRegularFile { note("\(place.path) is not an executable file") }
    guard !place.grants(right, to: identity.user.id, in: identity.groups) else { return }
    // An ACL may grant whatever its mask allows, which takes the place of the group's bits (acl(5)).
    if place.mode & (right << 3) != 0, getxattr(place.path, "system.posix_acl_access", nil, 0) > 0 { return }
    note("\(user) may not \(deed) \(place.path) (mode 0\(String(place.mode & 0o7777, radix: 8)))")
  }

  private mutating func note(_ cause: String) { obstacle = obstacle ?? cause }
}
