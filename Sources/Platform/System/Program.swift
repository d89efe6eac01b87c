// Starts batond's processes, which share one executable. The user's arguments are passed on, so that `ps` shows the
// instance, and an internal option selects the role.

import CLinux
import Glibc

/// What a process of the executable can be, beside the guardian that people start.
package enum Role: String, CaseIterable, Sendable {
  /// Works, watched by the guardian at the other end of the channel.
  case agent = "--as-agent"
  /// Replaces a guardian that died, at the agent's request.
  case guardian = "--as-guardian"
  /// Has the rights that the others gave up, and uses them for what the configuration names.
  case helper = "--as-helper"
  /// Runs hooks, checks and providers for the helper, outside its sandbox. Only systemd starts it.
  case runner = "--as-runner"
  /// Speaks with the services that are probed, and has no rights.
  case prober = "--as-prober"
  /// Speaks BGP with routers, and has no rights.
  case speaker = "--as-speaker"
}

/// The executable and its arguments.
package struct Program: Sendable {
  private let path: String
  /// What it was started with, without the internal option.
  private let arguments: [String]
  /// Memory without a name that agent and guardian hand to each other, so that it outlives either; nil when there is none.
  package let memory: Int32?
  /// A socket that agent and guardian hand to each other and never use: the helper that was started with the other end sees it
  /// hang up when both are gone. Nil when the helper is another service's.
  private let lifeline: Int32?

  /// - Parameters:
  ///   - name: How it was started: a path, or a name to be looked for on the PATH.
  ///   - arguments: What to give it each time.
  ///   - memory: What agents and guardians get besides.
  ///   - lifeline: What they get after that.
  package init(name: String, arguments: [String], memory: Int32? = nil, lifeline: Int32? = nil) {
    self.memory = memory
    self.lifeline = lifeline
    self.path = name.utf8.contains(UInt8(ascii: "/")) ? name : Self.find(name)
    self.arguments = arguments
  }

  /// Starts it in a role.
  ///
  /// By the path that it was started by, so that a new release takes effect with the next start; by the running
  /// executable itself where that path leads nowhere any more. Blocked signals stay blocked in the new process, which
  /// finds them pending when it is ready to obey.
  ///
  /// - Parameter descriptors: What the new process has beside standard input, output and error, from number 3 on. The
  ///   first one connects it with its parent.
  /// - Returns: Its process id.
  package func start(as role: Role, _ descriptors: Int32...) throws(SystemError) -> pid_t {
    let descriptors: [Int32] = descriptors + (role == .agent || role == .guardian ? inheritedDescriptors : [])
    let code = Result { () throws(Failure) -> pid_t in try spawn(path, role, descriptors) }
    switch code {
    case .success(let pid): return pid
    case .failure(let failure):
      if failure.code == ENOENT || failure.code == EACCES, let pid = try? spawn(Self.itself, role, descriptors) {
        return pid
      }
      throw SystemError("start \(path)", code: failure.code)
    }
  }

  /// What agent and guardian hand on. Each is found by its position, so a missing one leaves a gap.
  private var inheritedDescriptors: [Int32] {
    guard let lifeline else { return memory.map { [$0] } ?? [] }
    return [memory ?? -1, lifeline]
  }

  private struct Failure: Error {
    let code: Int32
  }

  private func spawn(_ path: String, _ role: Role, _ descriptors: [Int32]) throws(Failure) -> pid_t {
    // First out of the way of each other.
    let copies = descriptors.map { fcntl($0, F_DUPFD_CLOEXEC, Self.first + Int32(descriptors.count)) }
    defer { for copy in copies { close(copy) } }
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    for (number, copy) in zip(Self.first..., copies) { posix_spawn_file_actions_adddup2(&actions, copy, number) }
    // Nothing else outlives its owner here, such as a connection of a probe whose end its server waits for.
    posix_spawn_file_actions_addclosefrom_np(&actions, Self.first + Int32(descriptors.count))
    let words = [self.path] + arguments + [role.rawValue, "\(Self.first)"]
    var vector: [UnsafeMutablePointer<CChar>?] = words.map { strdup($0) } + [nil]
    defer { vector.forEach { free($0) } }
    var pid: pid_t = 0
    let code = posix_spawn(&pid, path, &actions, nil, &vector, environ)
    guard code == 0 else { throw Failure(code: code) }
    return pid
  }

  /// One more descriptor that this process was started with, counted from the first; nil when there is none.
  package static func given(_ number: Int32) -> Int32? { fcntl(first + number, F_GETFD) >= 0 ? first + number : nil }

  /// The first after standard input, output and error.
  package static let first: Int32 = 3
  private static let itself = "/proc/self/exe"

  private static func find(_ name: String) -> String {
    let path = getenv("PATH").map { String(cString: $0) } ?? ""
    return path.split(separator: ":").map { "\($0)/\(name)" }.first { access($0, X_OK) == 0 } ?? itself
  }
}
