// The parts that answer people, on one loop that a test moves, with a node that counts how often it is looked at.

import Base
import Control
import Election
import NIOCore
import NIOEmbedded
import Recording
import Synchronization

@testable import Agent
@testable import ControlServer
@testable import Journal

/// A node that answers at once.
final class CountingNode: NodeAccess {
  private let node = Node(settings: DriverStage.settings(), bootID: 1, at: Instant(nanoseconds: 0))
  private let looks = Atomic(0)
  var snapshots: Int { looks.load(ordering: .relaxed) }

  func snapshot(_ completion: @escaping @Sendable (Snapshot) -> Void) {
    looks.add(1, ordering: .relaxed)
    completion(Snapshot(node: node.status(at: Instant(nanoseconds: 1_000_000))))
  }

  func handover(of group: String, to target: String?, isForced: Bool, answer: @escaping @Sendable (Response) -> Void) {
    answer(.failure(Failure(.refused, "\(group) to \(target ?? "anybody")")))
  }

  func maintenance(_ on: Bool, for span: Duration?, answer: @escaping @Sendable (Response) -> Void) {
    answer(.failure(Failure(.refused, "\(on) for \(span?.readable ?? "ever")")))
  }
}

extension CountingNode {
  func capture(_ completion: @escaping @Sendable (FlightRecording?) -> Void) { completion(nil) }
  func ping(_ completion: @escaping @Sendable () -> Void) { completion() }
  func noteDrill(for span: Duration?) {}
  func resumeFailback(of group: String) {}
  func checkVIPs(of group: String?, pings: Bool, completion: @escaping @Sendable () -> Void) { completion() }
}

/// Journal, status, watchers and router, connected as in the daemon.
struct ServicesStage {
  let loop = EmbeddedEventLoop()
  let lines = LogLines()
  let node = CountingNode()
  let encoded = Collector<Response>()
  let journal: JournalService
  let status: StatusService
  let watchers: Watchers
  let balancing: BalancingService
  let router: RequestRouter

  init(stateDirectory: String = "/nowhere") {
    let recorder = DiskWriter(logger: lines.logger(), stateDirectory: stateDirectory)
    journal = JournalService(recorder, Archive(stateDirectory: stateDirectory) { _ in }, on: loop)
    let arbiter = ArbiterService(note: { [journal] in journal.note($0) }, warn: { [journal] in journal.warn($0) })
    status = StatusService(
      journal,
      StateStore(StateFile(), on: loop) { _, done in done(true) },
      hooks: HookService(on: loop, note: journal.note).reports,
      arbiter: { arbiter.current },
      on: loop
    )
    watchers = Watchers(status, journal, on: loop) { [encoded] response in
      encoded.take(response)
      return EncodedResponse(response)
    }
    let flights = FlightFiles(stateDirectory: stateDirectory, journal)
    balancing = BalancingService([], on: loop, keep: { _ in }, note: { [journal] in journal.note(.service($0)) })
    router = RequestRouter(status, journal, watchers, flights, balancing, on: loop)
    journal.follow(watchers.publish)
  }

  /// Has the node there.
  func connect() {
    status.connect(node)
    loop.run()
  }

  /// The answer to a request.
  func answer(_ command: Command) -> Response? {
    let answers = Collector<Response>()
    router.handle(Request(command), from: ControlPeer(process: 1, user: 0, group: 0), reply: answers.take)
    loop.run()
    return answers.all.first
  }

  /// Has a client watch; what it is sent.
  func watch(_ command: Command) -> (lines: Collector<EncodedResponse>, leave: @Sendable () -> Void) {
    let lines = Collector<EncodedResponse>()
    let leave = watchers.add(command, withArguments: true, lines.take)
    loop.run()
    return (lines, leave)
  }
}
