// A write that hangs holds no descriptor of the process, and no later agent overtakes it.

import Base
import Dispatch
import Election
import Foundation
import Settings
import System
import Testing

@testable import Journal

@Suite("Disk thread")
final class DiskThreadTests {
  private let directory = FileManager.default.temporaryDirectory.appending(path: "baton-disk-\(UUID())").path
  private let lines = LogLines()

  init() throws { try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true) }

  deinit { try? FileManager.default.removeItem(atPath: directory) }

  private func order(ofAgent number: Int64) -> WriteOrder {
    WriteOrder(directory: directory, start: Instant(nanoseconds: number))
  }

  /// Begins a write that saves the state only when the returned semaphore is signalled.
  private func hang(_ thread: DiskThread, saving state: StateFile = StateFile()) -> DispatchSemaphore {
    let (hasBegun, disk) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
    thread.write { [directory] () -> Bool in
      hasBegun.signal()
      disk.wait()
      return (try? state.save(directory: directory)) != nil
    } then: { _ in
    }
    hasBegun.wait()
    return disk
  }

  private func savedTerms() throws -> [String: UInt64] { try StateFile.load(directory: directory).file.terms }

  @Test func `the thread has none of the process's descriptors`() {
    let opened = open("/dev/null", O_RDONLY | O_CLOEXEC)
    defer { close(opened) }
    let isOpenThere = LateResult<Bool>()
    let thread = DiskThread(order(ofAgent: 1))
    thread.read({ fcntl(opened, F_GETFD) >= 0 }, then: { isOpenThere.provide($0) })
    #expect(thread.finish(by: BootClock.now + .seconds(10)))
    #expect(isOpenThere.wait(while: { false }) == false)
    #expect(fcntl(opened, F_GETFD) >= 0)
  }

  @Test func `a late write of an earlier agent does not replace a newer one`() throws {
    let earlier = DiskThread(order(ofAgent: 1))
    let disk = hang(earlier, saving: StateFile(terms: ["web": 1]))
    let later = DiskThread(order(ofAgent: 2))
    let writer = DiskWriter(log: LogQueue(lines.logger()), stateDirectory: directory, on: later)
    for term in 2...4 as ClosedRange<UInt64> { writer.save(StateFile(terms: ["web": term])) }
    #expect(!later.finish(by: BootClock.now + .milliseconds(200)))
    #expect(try savedTerms().isEmpty)
    disk.signal()
    #expect(earlier.finish(by: BootClock.now + .seconds(10)))
    writer.finish()
    #expect(try savedTerms() == ["web": 4])
  }

  @Test func `the journal's write does not hold up the state file of the same agent`() throws {
    let disk = hang(DiskThread(order(ofAgent: 1)))
    defer { disk.signal() }
    let writer = DiskWriter(log: LogQueue(lines.logger()), stateDirectory: directory, on: DiskThread(order(ofAgent: 1)))
    writer.save(StateFile(terms: ["web": 2]))
    writer.finish()
    #expect(try savedTerms() == ["web": 2])
  }

  @Test func `behind an unfinished write, a node allows for the longest timeout`() throws {
    let saved = StateFile(longestIntervalMicroseconds: 100_000)
    try saved.save(directory: directory)
    let earlier = DiskThread(order(ofAgent: 1))
    let disk = hang(earlier, saving: saved)
    let cautious = StateFile.remembered(in: directory, after: order(ofAgent: 2), lines.logger())
    let interval = try #require(cautious.memory(at: BootClock.now).interval)
    #expect(Timing(interval: interval).lease >= AdaptiveTimeout.longest)
    disk.signal()
    #expect(earlier.finish(by: BootClock.now + .seconds(10)))
    #expect(StateFile.remembered(in: directory, after: order(ofAgent: 2), lines.logger()) == saved)
  }

  @Test func `a node whose directory takes no writes allows for the longest timeout too`() throws {
    let file = StateFile.remembered(in: "\(directory)/gone", after: order(ofAgent: 1), lines.logger())
    let interval = try #require(file.memory(at: BootClock.now).interval)
    #expect(Timing(interval: interval).lease >= AdaptiveTimeout.longest)
  }

  @Test func `a write that hangs is reported until it has finished`() {
    let thread = DiskThread(order(ofAgent: 1))
    let writer = DiskWriter(log: LogQueue(lines.logger()), stateDirectory: directory, on: thread)
    let archive = Archive(stateDirectory: directory, on: thread) { _ in }
    let disk = hang(thread)
    for _ in 0..<200 where writer.stateProblem == nil { usleep(50_000) }
    #expect(writer.stateProblem?.hasPrefix("write \(directory)/state.json: the disk has not answered for ") == true)
    #expect(archive.health.note?.contains("journal: the disk has not answered for ") == true)
    disk.signal()
    writer.finish()
    #expect(writer.stateProblem == nil && archive.health.note == nil)
  }

  @Test func `a log that nobody reads does not delay the state file`() throws {
    let reading = DispatchSemaphore(value: 0)
    defer { reading.signal() }
    let log = LogQueue(lines.logger { _ in reading.wait() })
    let thread = DiskThread(order(ofAgent: 1))
    let writer = DiskWriter(log: log, stateDirectory: directory, on: thread)
    log.logger.notice("unread")
    writer.save(StateFile(terms: ["web": 2]))
    #expect(thread.finish(by: BootClock.now + .seconds(10)))
    #expect(try savedTerms() == ["web": 2])
    #expect(!log.flush(), "an exit gives up on the reader")
  }
}
