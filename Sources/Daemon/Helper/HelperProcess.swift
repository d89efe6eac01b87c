// The helper: the process that has root's rights where the others gave them up. It opens the files, runs the programs
// and starts prober and speaker for them, as far as the configuration names them. It talks to no network and has no
// key.
//
// Each request has a connection and a thread. Its processes end with the connection, so none outlives its agent.

import Base
import CLinux
import ConfigFile
import Glibc
import Synchronization
import System

package final class HelperProcess: Sendable {
  /// Says why a request is refused.
  private typealias Check = @Sendable (HelperRequest, _ isProber: Bool) throws(Errno) -> Void

  package enum Duty: Hashable, Sendable {
    /// Serves an agent, and passes its programs on if a runner's socket is given.
    case node(runner: String?)
    /// Serves a witness, whose configuration may be a directory.
    case witness
    /// Runs programs for a node's helper.
    case runner
  }

  private let check: Check
  private let runner: RunnerLink?
  private let program: Program
  private let say: @Sendable (String) -> Void
  private let end: @Sendable () -> Void
  /// The users that may send requests.
  private let clients: Set<uid_t>
  /// Whether it ends with its lifeline. Otherwise a service manager starts another one when a client connects.
  private let hasLifeline: Bool
  /// How many connections there are, and whether they are the last.
  private let connections = Mutex((count: 0, areLast: false))

  /// What `ps -e` and `top` show.
  package static let name = "baton-helper"
  /// How often the helper gives a sign of life to its keeper or to systemd's watchdog.
  static let signInterval: Duration = .seconds(2)
  /// How long a helper without a lifeline stays idle. A dead agent has been restarted by then, and
  /// within the runner's time a new helper has tested a program.
  private let idleTimeout: UInt32

  private init(
    _ check: @escaping Check,
    _ runner: RunnerLink?,
    _ idleTimeout: UInt32,
    _ clients: Set<uid_t>,
    _ program: Program,
    _ hasLifeline: Bool,
    _ say: @escaping @Sendable (String) -> Void,
    _ end: @escaping @Sendable () -> Void
  ) {
    (self.check, self.runner, self.idleTimeout) = (check, runner, idleTimeout)
    self.hasLifeline = hasLifeline
    (self.clients, self.program, self.say, self.end) = (clients, program, say, end)
  }

  /// Accepts and serves connections.
  ///
  /// - Parameters:
  ///   - listener: A listening socket.
  ///   - lifeline: A socket that hangs up when agent and guardian are both gone.
  ///   - configuration: The path of the configuration file.
  ///   - user: The user that may send requests, besides root.
  ///   - program: The executable, to start probers with.
  ///   - say: Logs a line.
  ///   - alive: Gives a sign of life.
  ///   - end: Ends the process, when it is no longer needed.
  package static func run(
    listener: Int32,
    lifeline: Int32? = nil,
    configuration: String,
    duty: Duty = .node(runner: nil),
    user: String?,
    program: Program,
    say: @escaping @Sendable (String) -> Void,
    alive: () -> Void = {},
    end: @escaping @Sendable () -> Void
  ) {
    set_thread_name(duty == .runner ? "baton-scripts" : name)
    // Each program that runs takes five descriptors.
    FileLimit.raise()
    signal(SIGPIPE, SIG_IGN)
    var none = sigset_t()
    sigemptyset(&none)
    sigprocmask(SIG_SETMASK, &none, nil)
    let own = user.flatMap { try? Identity(of: $0).user.id }
    let (ofNode, ofWitness) = (
      Allowlist(configuration: configuration), WitnessAllowlist(path: configuration, user: own)
    )
    let check: Check = { (request, isProber) throws(Errno) in
      switch duty {
      case .node: try ofNode.check(request, isProber: isProber)
      case .witness: try ofWitness.check(request)
      case .runner: try RunnerLink.admit(request)
      }
    }
    var runner: RunnerLink?
    if case .node(let socket?) = duty { runner = RunnerLink(socket: socket, ofNode) }
    let idleTimeout: UInt32 = duty == .runner ? 60 : 5
    let helper = HelperProcess(
      check,
      runner,
      idleTimeout,
      [0, geteuid(), own ?? 0],
      program,
      lifeline != nil,
      say,
      end
    )
    if let lifeline { helper.follow(lifeline) }
    helper.serveAll(on: listener, alive: alive)
  }

  private func serveAll(on listener: Int32, alive: () -> Void) {
    var polls: [pollfd] = [pollfd(fd: listener, events: Int16(POLLIN), revents: 0)]
    var signAt: Instant = BootClock.now
    while true {
      if BootClock.now >= signAt {
        alive()
        signAt = BootClock.now + Self.signInterval
      }
      polls.wait(until: signAt)
      guard polls[0].revents != 0 else { continue }
      let client = accept(listener, nil, nil)
      guard client >= 0 else {
        // The listener was shut.
        if errno == EINVAL { return }
        // Avoid spinning: the connection stays pending, and descriptors are freed only when a program exits.
        if Errno.current.isShortage { usleep(10_000) }
        continue
      }
      let connection = HelperConnection(owning: client)
      if let peer = connection.peer, clients.contains(peer.user) { serve(connection) }
    }
  }

  /// Ends once the lifeline has hung up and the last connection is closed. The connections still count, because their
  /// programs have to be killed first.
  private func follow(_ lifeline: Int32) {
    SideThread.insist { [self] in
      while !waitForEvent(on: lifeline, 0) {}
      connections.withLock { $0.areLast = true }
      endIfIdle()
    }
  }

  /// Under the lock, so that no program is started for a new connection meanwhile.
  private func endIfIdle() {
    connections.withLock { if $0.count == 0 { end() } }
  }

  private func serve(_ connection: HelperConnection) {
    connections.withLock { $0.count += 1 }
    let isServed = SideThread.start { [self] in
      answerAll(of: connection)
      let (isIdle, isOver) = connections.withLock { connections in
        connections.count -= 1
        return (connections.count == 0, connections.areLast)
      }
      guard isIdle, isOver || !hasLifeline else { return }
      if !isOver { sleep(idleTimeout) }
      endIfIdle()
    }
    guard !isServed else { return }
    connections.withLock { connections in
      connections.count -= 1
      if connections.count == 0, connections.areLast { end() }
    }
  }

  /// Answers one request after the other until the client is gone.
  private func answerAll(of connection: HelperConnection, isProber: Bool = false) {
    while let (bytes, descriptors) = Self.nextMessage(of: connection) {
      defer { for descriptor in descriptors { close(descriptor) } }
      guard !bytes.isEmpty else { return }
      guard let request = HelperRequest(bytes) else {
        connection.answer(Errno(code: EPROTO, detail: "unknown request; are agent and helper of the same release?"))
        continue
      }
      do throws(Errno) {
        // A check may wait for the configuration's disk, and a new helper would do no better.
        if request != .ping || isProber { try check(request, isProber) }
        try perform(request, for: connection, descriptors)
      } catch {
        // Tests repeat, and the agent reports their results.
        let isTest: Bool = if case .test = request { true } else { false }
        if error.code == EPERM, !isTest { say("refused to \(request): \(error.detail ?? "\(error)")") }
        connection.answer(error)
      }
    }
  }

  /// Nil when the connection has failed.
  private static func nextMessage(of connection: HelperConnection) -> (bytes: [UInt8], descriptors: [Int32])? {
    do throws(Errno) {
      return try connection.receive()
    } catch {
      // The kernel drops the descriptors for which this process has no room.
      if error.code == EMSGSIZE { connection.answer(Errno.notStarted("the helper can open no more files")) }
      return nil
    }
  }

  private func perform(
    _ request: HelperRequest,
    for connection: HelperConnection,
    _ descriptors: [Int32]
  ) throws(Errno) {
    switch request {
    case .open(let path): try hand(HelperFiles.open(path), to: connection)
    case .look(let path): try hand(HelperFiles.look(path), to: connection)
    case .connect(let path): try hand(HelperFiles.connect(to: path), to: connection)
    case .run(let arguments, let user, let variables):
      guard let input = descriptors.first else { throw Errno(code: EPROTO) }
      // The client may have given up while this process was starting or stopped.
      guard connection.isOpen else { return }
      // Room for the pipes. Without it, the runner and the program's files would also seem to be missing.
      if let cause = FileLimit.refusal(of: 6), cause.isShortage {
        throw Errno.notStarted("the helper can open no more files: \(cause)")
      }
      if let runner {
        guard let doubt = try runner.forward(request, (arguments, user), [input], for: connection) else { return }
        if let cause = doubt.refusal(ProgramInspection(arguments, as: user)) {
          throw Errno(code: EAGAIN, detail: cause)
        }
      }
      try run(arguments, as: user, variables, input, for: connection)
    case .test(let arguments, let user): try test(arguments, as: user, for: connection)
    case .prober: try startProber(for: connection)
    case .speaker:
      guard let timer = descriptors.first else { throw Errno(code: EPROTO) }
      hold(try start(.speaker, with: timer, for: connection), for: connection)
    case .ping:
      try runner?.ping()
      connection.answer()
    case .leave: connections.withLock { $0.areLast = true }
    case .raise(let thread):
      guard let peer = connection.peer?.process, access("/proc/\(peer)/task/\(thread)", F_OK) == 0 else {
        throw Errno(code: ESRCH)
      }
      try Realtime.raise(thread: thread)
      connection.answer()
    case .share(let path, let group):
      try HelperFiles.share(path, of: connection.peer?.user, with: group)
      connection.answer()
    }
  }

  /// Hands over a descriptor that was just opened.
  private func hand(_ number: Int32, to connection: HelperConnection) {
    connection.answer(nil, [number])
    close(number)
  }

  // MARK: Processes

  private func test(_ arguments: [String], as user: String, for connection: HelperConnection) throws(Errno) {
    guard let runner else { return connection.answer(ProgramFault.findHere(arguments, as: user)?.answer) }
    let request: HelperRequest = .test(arguments: arguments, user: user)
    guard let doubt = try runner.forward(request, (arguments, user), [], for: connection) else { return }
    throw doubt.fault(ProgramInspection(arguments, as: user)).answer
  }

  /// Runs a program for as long as the client waits for it, and passes signals on.
  private func run(
    _ arguments: [String],
    as user: String,
    _ variables: [String],
    _ input: Int32,
    for connection: HelperConnection
  ) throws(Errno) {
    let child: Child
    do throws(StartFailure) {
      child = try Child(arguments, as: Identity(of: user), variables: variables, input: input)
    } catch {
      if error.mayRetry { throw Errno.notStarted(error.cause) }
      throw Errno(code: error.isShortage ? EAGAIN : ENOEXEC, detail: error.cause)
    }
    connection.answer(nil, child.pipes)
    var hasEnded = false
    var polls = [child.end, connection.number].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    while true {
      polls.wait()
      if polls[0].revents != 0 {
        polls[0] = pollfd(fd: -1, events: 0, revents: 0)
        hasEnded = true
        connection.send(withUnsafeBytes(of: child.waitStatus) { Array($0) })
      }
      if polls[1].revents != 0 {
        guard let signal = connection.receiveBytes().first else { break }
        child.signal(Int32(signal))
      }
    }
    if !hasEnded { child.signal(SIGKILL) }
    _ = child.collect()
  }

  /// Starts a prober, which ends with the connection that asked for it.
  private func startProber(for connection: HelperConnection) throws(Errno) {
    let (line, itsLine) = try Self.pair(SOCK_SEQPACKET)
    let pid: pid_t
    do {
      defer { close(itsLine) }
      let requests = HelperConnection(owning: line)
      guard SideThread.start({ [self] in answerAll(of: requests, isProber: true) }) else { throw Errno.noThread }
      pid = try start(.prober, with: itsLine, for: connection)
    }
    hold(pid, for: connection)
  }

  /// Starts a process with a stream and one more descriptor, and answers with the other end of that stream.
  private func start(_ role: Role, with other: Int32, for connection: HelperConnection) throws(Errno) -> pid_t {
    let (talk, itsTalk) = try Self.pair(SOCK_STREAM)
    defer { for descriptor in [talk, itsTalk] { close(descriptor) } }
    do throws(SystemError) {
      let pid: pid_t = try program.start(as: role, itsTalk, other)
      connection.answer(nil, [talk])
      return pid
    } catch {
      throw error.cause
    }
  }

  /// Lets a process live for as long as the connection that asked for it.
  private func hold(_ pid: pid_t, for connection: HelperConnection) {
    // Nothing is said here any more but that the asker is gone.
    _ = connection.receiveBytes()
    kill(pid, SIGKILL)
    while waitpid(pid, nil, 0) < 0 && errno == EINTR {}
  }

  private static func pair(_ type: __socket_type) throws(Errno) -> (Int32, Int32) {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(type.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else { throw .current }
    return (ends[0], ends[1])
  }
}
