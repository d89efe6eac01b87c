// What is recorded is written in order. A reader that does not read costs lines, which are counted, and never time.

import Control
import Dispatch
import NIOPosix
import System
import Testing

@testable import Agent
@testable import Journal

@Suite("Recorder")
struct RecorderTests {
  private let lines = LogLines()

  @Test func `a record is logged with its kind, its group and its fields`() {
    let recorder = DiskWriter(logger: lines.logger(), stateDirectory: "/nowhere")
    recorder.log(
      EventRecord(
        sequence: 1,
        time: Timestamp(milliseconds: 0),
        level: .warning,
        group: "web",
        kind: "hook",
        message: "web: hook master failed",
        fields: ["hook": "master"]
      )
    )
    recorder.log(.notice, "alpha takes part")
    recorder.finish()
    #expect(
      lines.all == ["warning web: hook master failed group=web hook=master kind=hook", "notice alpha takes part"]
    )
  }

  @Test func `a state file that cannot be written is reported, and the log goes on`() {
    let recorder = DiskWriter(logger: lines.logger(), stateDirectory: "/nowhere")
    // A disk that refuses goes on refusing, and is reported once.
    for _ in 0..<3 {
      recorder.save(StateFile())
      recorder.finish()
    }
    recorder.log(.info, "next")
    recorder.finish()
    #expect(lines.all.count == 2 && lines.all.last == "info next")
    #expect(lines.all.first?.contains("write /nowhere/state.json.new: ENOENT") == true, "\(lines.all)")
  }

  @Test func `a write that is held up is not confirmed, whatever became of the one before`() throws {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let thread = DiskThread(WriteOrder(directory: "/nowhere"))
    let recorder = DiskWriter(log: LogQueue(lines.logger()), stateDirectory: "/nowhere", on: thread)
    #expect(try recorder.confirmState(within: .seconds(60), on: loop).wait() == nil)
    for _ in 1...2 {
      let disk = DispatchSemaphore(value: 0)
      thread.read({ disk.wait() }, then: { _ in })
      recorder.save(StateFile())
      let early = try recorder.confirmState(within: .milliseconds(10), on: loop).wait()
      #expect(early == "write /nowhere/state.json: still waiting for the disk after 10 ms")
      disk.signal()
      #expect(try recorder.confirmState(within: .seconds(60), on: loop).wait()?.contains("ENOENT") == true)
    }
  }

  @Test func `lines that nobody reads are dropped and counted, and whoever logs does not wait`() {
    let reading = DispatchSemaphore(value: 0)
    let recorder = DiskWriter(logger: lines.logger { if $0 == "info 0" { reading.wait() } }, stateDirectory: "/nowhere")
    for number in 0..<(LogQueue.capacity + 7) { recorder.log(.info, "\(number)") }
    reading.signal()
    recorder.finish()
    recorder.log(.info, "last")
    recorder.finish()
    #expect(lines.all.contains("warning 7 log lines were dropped: the log reader is too slow"))
    #expect(lines.all.count == LogQueue.capacity + 2 && lines.all.last == "info last")
  }
}
