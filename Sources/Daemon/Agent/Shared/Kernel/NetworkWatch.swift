// Reads netlink events about links, addresses and routes on a separate thread, which also drops those of the interfaces
// that no setting concerns.

import Glibc
import Journal
import LinuxNetwork
import Synchronization
import System

/// Waits for netlink events for as long as the process lives.
final class NetworkWatch: Sendable {
  typealias Report = @Sendable ([NetworkEvent]) -> Void

  /// The holder may wait for the kernel, so the heartbeat loop never takes this lock. Events are reported under it, which
  /// keeps them in order.
  private let monitor: Mutex<NetworkMonitor>

  /// - Parameter monitor: An open netlink monitor. All events since its creation are reported.
  init(_ monitor: consuming sending NetworkMonitor) {
    self.monitor = Mutex(consume monitor)
  }

  /// Starts the watch's thread. Call it only once.
  ///
  /// - Parameter report: Receives the events, on the watch's thread.
  func start(_ journal: JournalService, report: @escaping Report) {
    SideThread.insist { [self] in
      while true {
        waitForEvent(on: monitor.withLock { $0.descriptor })
        var failure: SystemError? = pass(to: report) { monitor throws(SystemError) in try monitor.readEvents() }
        while let error = failure {
          journal.warn("\(error)")
          sleep(1)
          failure = pass(to: report) { monitor throws(SystemError) in try monitor.reopen() }
        }
      }
    }
  }

  /// Changes the scope, and reports the interfaces that enter it before returning.
  func follow(_ scope: NetworkScope, report: Report) {
    _ = pass(to: report) { monitor in monitor.follow(scope) }
  }

  private func pass(to report: Report, _ read: (inout NetworkMonitor) throws(SystemError) -> [NetworkEvent])
    -> SystemError?
  {
    monitor.withLock { (monitor) -> SystemError? in
      do throws(SystemError) {
        let events: [NetworkEvent] = try read(&monitor)
        if !events.isEmpty { report(events) }
        return nil
      } catch {
        return error
      }
    }
  }
}
