// The records of a move are written after it, in their order.

import Base
import Control
import Dispatch
import Foundation
import System
import Testing

@testable import Journal

@Suite("Write delay")
struct WriteDelayTests {
  private func record(to state: String) -> EventRecord {
    EventRecord(
      sequence: 1,
      time: .now,
      level: .notice,
      group: "web",
      kind: "transition",
      message: "web",
      fields: ["from": "backup", "to": state]
    )
  }

  /// The shortest of several runs, since a cold start alone may take as long as the delay.
  private func shortestTime(of work: () -> Void) throws -> Duration {
    let times = (0..<10).map { _ -> Duration in
      let begun = BootClock.now
      work()
      return BootClock.now - begun
    }
    return try #require(times.min())
  }

  @Test func `only a change of master is delayed`() {
    #expect(WriteDelay(for: record(to: "master")) != nil)
    #expect(WriteDelay(for: record(to: "fault")) == nil)
  }

  @Test func `the log waits for a move, and later lines do not overtake it`() throws {
    let lines = LogLines()
    let writer = DiskWriter(logger: lines.logger(), stateDirectory: "/nowhere")
    let time = try shortestTime {
      writer.log(record(to: "master"))
      writer.log(.info, "next")
      writer.finish()
    }
    #expect(time >= WriteDelay.length)
    #expect(lines.all.count == 20 && lines.all.last == "info next")
  }

  @Test func `the archive waits for a move`() throws {
    let directory = FileManager.default.temporaryDirectory.appending(path: "baton-delay-\(UUID())").path
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let archive = Archive(stateDirectory: directory) { _ in }
    let time = try shortestTime {
      let isDone = DispatchSemaphore(value: 0)
      archive.keep(record(to: "master"))
      archive.flush { isDone.signal() }
      isDone.wait()
    }
    #expect(time >= WriteDelay.length)
    #expect(archive.health.lost == 0)
  }
}
