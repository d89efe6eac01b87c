// The requests that baton-web sends to the agent, counted at a real control socket.

import Control
import ControlServer
import NIOCore
import Synchronization
import Testing

@testable import StatusServer

/// Notes each request, and sends signs of life until it is told to hang.
private final class NotingAgent: ControlHandler {
  let asked = Mutex<[Command]>([])
  let followers = Mutex<[@Sendable (EncodedResponse) -> Void]>([])
  let hangs = Atomic(false)

  func handle(_ request: Request, from peer: ControlPeer, reply: @escaping @Sendable (Response) -> Void) {
    asked.withLock { $0.append(request.command) }
    guard case .status(let group, _) = request.command, group != "mail" else {
      return reply(.failure(.unknownGroup("mail", known: ["web"])))
    }
    reply(.status(.sample()))
  }

  func subscribe(
    _ request: Request,
    from peer: ControlPeer,
    send: @escaping @Sendable (EncodedResponse) -> Void
  ) -> @Sendable () -> Void {
    guard request.command == .liveness else {
      if case .events = request.command {
        followers.withLock { $0.append(send) }
      } else {
        asked.withLock { $0.append(request.command) }
      }
      send(EncodedResponse(.events([])))
      return {}
    }
    let task = ControlServerHarness.eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(100)) {
      [self] _ in
      if !hangs.load(ordering: .relaxed) { send(EncodedResponse(.events([]))) }
    }
    return { task.cancel() }
  }
}

@Suite("Requests of baton-web to the agent")
final class WebReportsTests {
  private let agent = NotingAgent()
  private let directory: String
  private let server: SocketServer
  private let watch: AgentWatch
  private let reports: AgentReports
  private var asked: [Command] { agent.asked.withLock { $0 } }

  init() throws {
    directory = try ControlServerHarness.makeDirectory()
    let loop = ControlServerHarness.eventLoop
    server = try SocketServer.start(runtimeDirectory: directory, group: nil, handler: agent, on: loop).wait()
    watch = AgentWatch(path: ControlSocket.path(in: directory), hidesOutput: true)
    reports = AgentReports(watch)
    watch.begin()
    // The signs of life, the events and the history each begin with one revision.
    waitUntil("all streams run") { watch.view.revision >= 3 && agent.followers.withLock { $0.count } == 3 }
  }

  deinit {
    try? server.stop().wait()
    ControlServerHarness.remove(directory)
  }

  @Test func `readiness costs no request, and a route about one group fetches that group`() async {
    #expect(await reports.view(for: .nothing).problem() == nil)
    #expect(asked.isEmpty)
    #expect(await reports.view(for: .status(group: "web")).status != nil)
    #expect(asked == [.status(group: "web", watch: false)])
    let problem = await reports.view(for: .status(group: "mail")).problem()
    #expect(problem.map { Refusal($0).status.code } == 404)
  }

  @Test func `a flood shares a few answers, also if it names many groups`() async {
    for number in 0..<1000 { _ = await reports.view(for: .status(group: "g\(number)")) }
    #expect(asked.count < 200 && asked.contains(.status(group: nil, watch: false)))
  }

  @Test func `an event outdates the last answer`() async {
    _ = await reports.view(for: .status(group: nil))
    let revision = watch.view.revision
    for send in agent.followers.withLock({ $0 }) { send(EncodedResponse(.events([]))) }
    waitUntil("the event has arrived") { watch.view.revision > revision }
    _ = await reports.view(for: .status(group: nil))
    #expect(asked.count == 2)
  }

  @Test func `a hung agent is known without a request, and the page keeps its last status`() async {
    #expect(await reports.view(for: .page).problem() == nil)
    let before = asked
    agent.hangs.store(true, ordering: .relaxed)
    waitUntil("the silence is noticed") { watch.view.problem() != nil }
    #expect(await reports.view(for: .status(group: "web")).problem() != nil)
    let page = await reports.view(for: .page)
    #expect(page.problem() != nil && page.status != nil && asked == before)
  }

  @Test func `a status still comes while no new connection can be made`() async {
    _ = await reports.view(for: .status(group: "web"))
    ControlServerHarness.remove(directory)
    #expect(await reports.view(for: .status(group: "other")).status != nil)
  }
}
