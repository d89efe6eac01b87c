// The prober talks to possibly hostile services without privileges. Only verdicts reach the agent, never responses.

import Base
import CLinux
import Glibc
import Health
import NIOCore
import NIOPosix
import System

package enum ProberProcess {
  /// The process name that `ps -e` and `top` show.
  package static let name = "baton-prober"

  /// Runs the prober's main loop until the agent closes the connection.
  ///
  /// - Parameters:
  ///   - stream: The connection to the agent.
  ///   - line: The connection to the helper, which opens files that only root may read, or nil if there is no helper.
  package static func run(stream: Int32, line: Int32?) throws {
    set_thread_name(name)
    signal(SIGPIPE, SIG_IGN)
    FileLimit.raise()
    try giveUpRights()
    if let line {
      HelperLink.use(line: line)
      endWithHelper(line)
    }
    let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
    let isOver = loop.makePromise(of: Void.self)
    let arbiter = NIOLoopBoundBox<ArbiterThread?>.makeBoxSendingValue(nil, eventLoop: loop)
    let clients = NIOLoopBoundBox.makeBoxSendingValue([UInt32: any ProbeClient](), eventLoop: loop)
    NIOPipeBootstrap(group: loop)
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          var talk: ProberStream?
          let handler = ProberStream(on: loop) { message in
            guard let talk else { return }
            answer(message, on: loop, &clients.value, talk)
            answer(message, on: loop, &arbiter.value, talk)
          } ended: {
            isOver.succeed()
          }
          talk = handler
          try channel.pipeline.syncOperations.addHandler(handler)
        }
      }
      .takingOwnershipOfDescriptor(inputOutput: stream)
      .whenFailure { isOver.fail($0) }
    try isOver.futureResult.wait()
  }

  /// Exits when the helper does, since the prober could not read a renewed certificate without it. The agent restarts
  /// it.
  private static func endWithHelper(_ line: Int32) {
    // A prober that hangs would not notice, and without its helper no process could kill it.
    die_with_parent()
    SideThread.insist {
      while !waitForEvent(on: line, 0) {}
      exit(0)
    }
  }

  /// Once this returns, an attacker in this process cannot read the agent's memory, change the host's network, start a
  /// program or become root.
  package static func giveUpRights() throws(SystemError) {
    hide_memory()
    Memory.raiseLimit()
    // This comes last, since how much may be locked depends on the rights that remain.
    defer { Memory.lockUsedPages() }
    if geteuid() == 0 {
      let users = try? UserDatabase(path: UserDatabase.systemPath)
      let user = users?.user(name) ?? users?.user("nobody")
      // 65534 is the conventional id of the user `nobody`.
      if become_user(user?.id ?? 65_534, user?.group ?? 65_534, nil, 0, 0) != 0 {
        // In a container that forbids changing the user, the process stays root and drops all capabilities.
        guard keep_capabilities(0) == 0 else { throw .last("give up capabilities") }
      }
    }
    if forbid_programs() != 0 {
      // The kernel or container does not support seccomp filters. Probing must continue, so this is only a warning.
      let complaint = "\(SystemError.last("give up the right to start programs")); this process goes on with it\n"
      if StandardErrorLog.hasRoom { _ = try? WholeFile.write(complaint.utf8, to: STDERR_FILENO) }
    }
  }

  private static func answer(
    _ message: ProberMessage,
    on loop: any EventLoop,
    _ clients: inout [UInt32: any ProbeClient],
    _ agent: ProberStream
  ) {
    switch message {
    case .open(let number, let kind, let timeout, let renewal):
      clients[number] = makeClient(for: kind, timeout: TimeAmount(timeout), renewal: renewal, on: loop) { result in
        agent.send(.result(number, result))
      }
      if kind.canFindFull { clients[number]?.reportSigns { agent.send(.sign(number, $0)) } }
    case .ask(let number, let isWatched):
      clients[number]?.onStep = isWatched ? { agent.send(.step(number, $0)) } : nil
      clients[number]?.ask()
    case .ping: agent.send(.ping)
    case .yield(let number): clients[number]?.yield()
    case .makeRoom(let number): clients[number]?.makeRoom()
    case .close(let number): clients.removeValue(forKey: number)?.stop()
    case .result, .step, .sign, .arbitrate, .dismissArbiter, .claim, .arbiterNews, .arbiterState: break
    }
  }

  /// Handles the messages for the etcd arbiter, whose client has its own thread so that no probed service can delay it.
  private static func answer(
    _ message: ProberMessage,
    on loop: any EventLoop,
    _ arbiter: inout ArbiterThread?,
    _ agent: ProberStream
  ) {
    switch message {
    case .arbitrate(let identity, let settings):
      arbiter?.stop()
      let agent = NIOLoopBound(agent, eventLoop: loop)
      arbiter = ArbiterThread(identity, settings) { news in
        loop.execute { agent.value.send(.arbiterNews(news)) }
      } state: { state in
        loop.execute { agent.value.send(.arbiterState(state)) }
      }
    case .dismissArbiter:
      arbiter?.stop()
      arbiter = nil
    case .claim(let claims): arbiter?.claim(claims)
    case .open, .ask, .yield, .makeRoom, .close, .result, .step, .sign, .arbiterNews, .arbiterState, .ping: break
    }
  }
}
