// Watches processes that must run. A pidfd (pidfd_open(2)) reports each exit at once. The client then searches for a
// replacement, and fails the probe immediately if there is none. The debounce time allows for replacements that start a
// little later, as in a worker pool.
//
// /proc is scanned only while a required process is missing.

import Health
import NIOCore
import System

/// Watches processes. Confined to one event loop.
final class ProcessClient: ProbeClient {
  var onStep: ((String) -> Void)?

  private let watch: ProcessWatch
  private let loop: any EventLoop
  private let report: (ProbeResult) -> Void
  private var poller: BlockingPoller<ProcessLook.Reading>?
  private var running: [Int32: Running] = [:]
  /// The debounced state: whether all required processes count as running.
  private var isHealthy = false
  /// The debounce timer, which gives a missing process time to be replaced.
  private var settling: Scheduled<Void>?

  /// A watched process whose exit has not been reported yet.
  private struct Running {
    let process: ProcessHandle
    let watched: WatchedDescriptor
  }

  init(
    _ watch: ProcessWatch,
    timeout: TimeAmount,
    on loop: any EventLoop,
    report: @escaping (ProbeResult) -> Void
  ) {
    self.watch = watch
    self.loop = loop
    self.report = report
    poller = BlockingPoller(timeout: timeout, on: loop) { [unowned self] in
      let known = running.mapValues(\.process)
      return { ProcessLook.look(for: watch, known: known) }
    } then: { [weak self] reading, occasion in
      self?.looked(reading, occasion)
    }
  }

  func ask() {
    if case .name(_, let minimum) = watch.source, running.count >= minimum {
      onStep?("the known processes are running")
      return report(ProbeResult(outcome: .passed(.zero)))
    }
    poller?.tick()
  }

  func stop() {
    poller?.stop()
    settling?.cancel()
    for one in running.values { one.watched.stop() }
    running = [:]
  }

  private func looked(
    _ result: Result<ProcessLook.Reading, PollError>,
    _ occasion: BlockingPoller<ProcessLook.Reading>.Occasion
  ) {
    let reading: ProcessLook.Reading
    do throws(PollError) {
      reading = try result.get()
    } catch {
      onStep?("gave up")
      return report(ProbeResult(outcome: error.outcome))
    }
    onStep?("looked for processes")
    if let shortage = reading.shortage { return report(ProbeResult(outcome: .notAsked("\(shortage)"))) }
    do throws(Errno) {
      try adopt(reading.processes)
    } catch {
      return report(ProbeResult(outcome: .denied("watch a process", error) { .unreachable($0) }))
    }
    let fault = judge(reading.fault)
    switch (fault, occasion) {
    case (let fault?, _): report(ProbeResult(outcome: .unmet(fault), isDecisive: occasion == .news))
    case (nil, .tick): report(ProbeResult(outcome: .passed(reading.duration)))
    // A process exited but was or may still be replaced. No success is reported, so that `rise` counts only intervals.
    case (nil, .news): break
    }
  }

  /// Applies the debounce: returns the fault only once a process has been missing for the debounce time.
  private func judge(_ fault: String?) -> String? {
    guard let fault else {
      settling?.cancel()
      settling = nil
      isHealthy = true
      return nil
    }
    guard isHealthy, watch.debounce > .zero else { return fault }
    if settling == nil {
      settling = loop.assumeIsolated().scheduleTask(in: TimeAmount(watch.debounce)) { [weak self] in self?.settle() }
    }
    return nil
  }

  private func settle() {
    settling = nil
    isHealthy = false
    poller?.news()
  }

  private func adopt(_ processes: [ProcessHandle]) throws(Errno) {
    let numbers = Set(processes.map(\.number))
    for (number, one) in running where !numbers.contains(number) {
      one.watched.stop()
      running[number] = nil
    }
    for process in processes where running[process.number]?.process !== process {
      running[process.number]?.watched.stop()
      running[process.number] = nil
      let watched = try WatchedDescriptor(process.descriptor, on: loop) { [weak self] in self?.ended(process) }
      running[process.number] = Running(process: process, watched: watched)
    }
  }

  private func ended(_ process: ProcessHandle) {
    guard let one = running[process.number], one.process === process else { return }
    one.watched.stop()
    running[process.number] = nil
    poller?.news()
  }
}
