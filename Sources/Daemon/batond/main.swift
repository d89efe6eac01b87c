// batond: arguments in, and on as one of its processes. People start the guardian; it starts the agent, and each starts
// the other anew when it dies (Docs/Design/Rationale.md). Helper, prober and speaker do for them what they should not
// do themselves (Docs/Design/Architecture.md).

import Agent
import CLinux
import Glibc
import Guardian
import Helper
import Logging
import Probes
import Speaker
import System

/// Starts a helper that keeps root's rights, and asks it from now on.
///
/// - Returns: The arguments that lead other processes to it, and what keeps it alive.
func startHelper(_ given: [String]) throws -> (arguments: [String], lifeline: Int32) {
  let socket: String = Separation.socketName
  let arguments: [String] = given + ["--helper", socket]
  let program = Program(name: CommandLine.arguments[0], arguments: arguments)
  let lifeline: Int32 = try Separation.startHelper(socket, program)
  HelperLink.use(socket: socket)
  return (arguments, lifeline)
}

/// A witness is an agent without guardian and capabilities. Its helper only opens files.
func vote(_ options: AgentOptions, _ given: [String]) throws -> Int32 {
  if let socket = options.helper {
    HelperLink.use(socket: socket)
  } else if geteuid() == 0, let user = options.user {
    _ = try startHelper(given)
    Memory.raiseLimit()
    try Separation.become(user, owning: [options.runtimeDirectory, options.stateDirectory], keeping: [])
    hide_memory()
  }
  try Daemon.run(options, guardian: nil)
  return 0
}

/// Helper and runner are the only processes that keep root's rights.
func runHelper(_ duty: HelperProcess.Duty, _ options: AgentOptions, _ program: Program, _ logger: Logger) {
  // No service manager would start another one, or end this one.
  let isOnItsOwn: Bool = options.helper?.hasPrefix("@") == true
  let lifeline: Int32? = isOnItsOwn ? Program.given(1) : nil
  let alive: @Sendable () -> Void
  if isOnItsOwn {
    alive = Keeper.run(lifeline: lifeline ?? -1)
  } else {
    let manager = ServiceManager()
    alive = { manager.alive() }
  }
  HelperProcess.run(
    listener: Program.first,
    lifeline: lifeline,
    configuration: options.configuration,
    duty: duty,
    user: options.user,
    program: program,
    say: { logger.warning("\($0)") },
    alive: alive,
    end: { exit(0) }
  )
}

/// Only root without `--helper` changes its user. Earlier releases start in the other cases, so these are not refused.
func warnOfIgnoredUser(_ options: AgentOptions) {
  guard let name = options.user, options.helper != nil || geteuid() != 0 else { return }
  if let identity = try? Identity(of: name), identity.user.id == geteuid() { return }
  let cause: String = options.helper == nil ? "unless root starts batond" : "with --helper"
  Arguments.complain("batond: warning: --user has no effect \(cause); have the service manager start it as \(name)")
}

func begin(
  _ options: AgentOptions,
  as role: (role: Role, descriptor: Int32)?,
  _ given: [String]
) throws -> Int32 {
  // The key is in it, or what leads there.
  hide_memory()
  if role == nil { warnOfIgnoredUser(options) }
  if options.isWitness, role?.role != .helper { return try vote(options, given) }
  // What was recorded of the last agent is in it.
  let memory = role.map { _ in Program.given(1) } ?? memfd_create("baton-flight", UInt32(MFD_CLOEXEC))
  let name: String = CommandLine.arguments[0]
  var program = Program(name: name, arguments: given, memory: memory, lifeline: role == nil ? nil : Program.given(2))
  let logger: Logger = LogQueue.standardError.logger
  switch role?.role {
  case .helper:
    // No option, so that it survives a drop-in that replaces ExecStart=.
    let runner: String? = getenv("BATON_SCRIPTS_SOCKET").map { String(cString: $0) }
    runHelper(options.isWitness ? .witness : .node(runner: runner), options, program, logger)
    return 0
  case .runner:
    runHelper(.runner, options, program, logger)
    return 0
  case .prober:
    try ProberProcess.run(stream: Program.first, line: Program.given(1))
    return 0
  case .speaker:
    try ProberProcess.giveUpRights()
    SpeakerProcess.run(stream: Program.first, timer: Program.first + 1)
    return 0
  case .agent, .guardian, nil: break
  }
  if let socket = options.helper {
    HelperLink.use(socket: socket)
  } else if geteuid() == 0 {
    let (arguments, lifeline) = try startHelper(given)
    program = Program(name: name, arguments: arguments, memory: memory, lifeline: lifeline)
    if let user = options.user {
      try Separation.become(user, owning: [options.runtimeDirectory, options.stateDirectory])
      hide_memory()
    }
  }
  let channel = try role.map { try Channel(inherited: $0.descriptor) }
  if role?.role == .agent, let channel {
    let guardian = GuardianLink(channel: channel, program: program, isSupervised: options.isSupervised)
    try Daemon.run(options, guardian: guardian)
    return 0
  }
  Memory.lock()
  let services = ServiceManager()
  // The agent feeds the watchdog, whatever its process id (sd_watchdog_enabled(3)).
  unsetenv("WATCHDOG_PID")
  let context = GuardianContext(
    program: program,
    runtimeDirectory: options.runtimeDirectory,
    logger: logger,
    keepAlive: { services.alive() }
  )
  defer { HelperLink.leave() }
  guard let channel else { return GuardianProcess.begin(context) }
  return GuardianProcess.takeOver(context, channel: channel)
}

// An ignored SIGCHLD is inherited from the parent, and would hide our children's exit status (sigaction(2)).
signal(SIGCHLD, SIG_DFL)

switch Arguments.parse(
  Array(CommandLine.arguments.dropFirst()),
  environment: { getenv($0).map { String(cString: $0) } }
) {
case .run(let options, let role, let given):
  do {
    exit(try begin(options, as: role, given))
  } catch {
    Arguments.complain("\(error)")
    // EX_CONFIG (sysexits(3)): a service manager need not try again.
    if case AgentError.configuration = error { exit(78) }
    exit(1)
  }
case .print(let text):
  print(text)
case .refuse(let message):
  Arguments.complain(message)
  exit(64)
}
