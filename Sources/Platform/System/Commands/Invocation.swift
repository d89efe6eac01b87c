// A program that the operator has the agent run, such as a check of the service. It is given by its arguments and never
// by a line of shell, and runs as a user of its own.

/// A program to be run, and how.
package struct Invocation: Hashable, Sendable {
  /// The path of the executable, and its arguments; the path is absolute and comes first.
  package var arguments: [String]
  /// Whom to run it as: a name in /etc/passwd, or `UID:GID`.
  package var user: String
  /// What is added to its environment, which is otherwise PATH, HOME, USER, LOGNAME and SHELL.
  package var environment: [String: String]
  /// Standard input.
  package var input: [UInt8]
  /// How long after it was told to end (SIGTERM) it is killed.
  package var grace: Duration

  package init(
    arguments: [String],
    user: String,
    environment: [String: String] = [:],
    input: [UInt8] = [],
    grace: Duration = .seconds(1)
  ) {
    self.arguments = arguments
    self.user = user
    self.environment = environment
    self.input = input
    self.grace = grace
  }
}

package enum CommandEnd: Hashable, Sendable {
  /// By itself, with this status.
  case exited(Int32)
  /// By this signal, which was not ours.
  case killed(Int32)
  /// The caller stopped it.
  case stopped
  /// It could not be started; says why.
  case notStarted(String)
  /// It was not started, because this host had run out of files, memory or processes, or the program is unsafe.
  case noMeans(String)

  /// As waitpid(2) gives it.
  package init(waitStatus: Int32) {
    let signal = waitStatus & 0x7f
    self = signal == 0 ? .exited((waitStatus >> 8) & 0xff) : .killed(signal)
  }
}

package struct CommandResult: Hashable, Sendable {
  package let end: CommandEnd
  /// What it wrote to standard output and to standard error.
  package let output: Excerpt
  package let error: Excerpt
  /// From its start to its end.
  package let took: Duration
  /// Whether a shortage kept it from starting, so that another attempt may succeed and repeats nothing.
  package let mayRetry: Bool

  /// Whether it ended with status 0.
  package var isSuccess: Bool { end == .exited(0) }

  /// Its own words: the first line of standard error, or else of standard output; nil when it was silent.
  package var words: String? { error.firstLine ?? output.firstLine }
}
