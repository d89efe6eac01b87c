// However many watch the same, the node is looked at once and the answer is encoded once.

import Control
import Election
import Testing

@testable import Agent
@testable import ControlServer
@testable import Journal

@Suite("Watchers")
struct WatchersTests {
  private let stage = ServicesStage()
  private let all = Command.status(group: nil, watch: true)

  @Test func `a status for fifty watchers costs one look and one encoding`() {
    stage.connect()
    let watchers = (0..<50).map { _ in stage.watch(all).lines }
    #expect(watchers.allSatisfy { $0.all.count == 1 }, "each sees at once how things stand")
    let (looks, encodings) = (stage.node.snapshots, stage.encoded.all.count)
    stage.watchers.showStatus()
    stage.loop.run()
    #expect(stage.node.snapshots == looks + 1)
    #expect(stage.encoded.all.count == encodings + 1)
    #expect(watchers.allSatisfy { $0.all.count == 2 && $0.all[1].line == watchers[0].all[1].line })
  }

  @Test func `those who watch different things share one look`() {
    stage.connect()
    let (everything, group) = (stage.watch(all).lines, stage.watch(.status(group: "web", watch: true)).lines)
    let (looks, encodings) = (stage.node.snapshots, stage.encoded.all.count)
    stage.watchers.showStatus()
    stage.loop.run()
    #expect(stage.node.snapshots == looks + 1 && stage.encoded.all.count == encodings + 2)
    #expect(everything.all.count == 2 && group.all.count == 2)
  }

  @Test func `several events of one moment are sent one by one, and make one status`() {
    stage.connect()
    let (status, events) = (stage.watch(all).lines, stage.watch(.events(since: nil, limit: 0, follow: true)).lines)
    let encodings = stage.encoded.all.count
    for node in ["beta", "gamma"] { stage.journal.note(.peerAlive(node: node)) }
    stage.loop.advanceTime(by: .milliseconds(100))
    #expect(events.all.count == 3 && status.all.count == 2)
    #expect(stage.encoded.all.count == encodings + 3)
  }

  @Test func `a watcher sees the status once a second, also one that comes after all others have left`() {
    stage.connect()
    for _ in 0..<2 {
      let watcher = stage.watch(all)
      stage.loop.advanceTime(by: .milliseconds(3500))
      #expect(watcher.lines.all.count == 4)
      watcher.leave()
      stage.loop.advanceTime(by: .seconds(5))
    }
  }

  @Test func `signs of life come once a second, and cost no look`() {
    #expect(stage.watch(.liveness).lines.all.map(\.isFailure) == [true], "the node is not there yet")
    stage.connect()
    let watcher = stage.watch(.liveness)
    stage.journal.note(.peerAlive(node: "beta"))
    for _ in 0..<5 { stage.loop.advanceTime(by: .milliseconds(500)) }
    watcher.leave()
    stage.loop.advanceTime(by: .seconds(5))
    #expect(watcher.lines.all.map(\.isFailure) == [false, false, false])
    #expect(stage.node.snapshots == 0)
  }

  @Test func `without watchers nobody looks`() {
    stage.connect()
    stage.watch(all).leave()
    stage.loop.run()
    let looks = stage.node.snapshots
    stage.journal.note(.peerAlive(node: "beta"))
    stage.loop.advanceTime(by: .seconds(1))
    stage.watchers.showStatus()
    stage.loop.run()
    #expect(stage.node.snapshots == looks)
  }

  @Test func `a group that does not exist ends the stream with the groups that do`() throws {
    stage.connect()
    let line = try #require(stage.watch(.status(group: "mail", watch: true)).lines.all.first)
    #expect(line.isFailure && String(buffer: line.line).contains("groups are: web"))
  }
}
