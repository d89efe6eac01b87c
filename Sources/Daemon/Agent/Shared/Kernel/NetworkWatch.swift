// Reads netlink events about links, addresses and routes on a separate thread.

import Glibc
import Journal
import LinuxNetwork
import Synchronization
import System

/// Waits for netlink events for as long as the process lives.
final class NetworkWatch: Sendable {
  /// The netlink monitor, stored here until the watch's thread takes it over.
  private let monitor: Mutex<NetworkMonitor?>

  /// - Parameter monitor: An open netlink monitor. All events since its creation are reported.
  init(_ monitor: consuming sending NetworkMonitor) {
    self.monitor = Mutex(consume monitor)
  }

  /// Starts the watch's thread. Call it only once.
  ///
  /// - Parameter report: Receives the events, on the watch's thread.
  func start(_ journal: JournalService, report: @escaping @Sendable ([NetworkEvent]) -> Void) {
    SideThread.insist { [self] in
      guard var monitor = monitor.withLock({ $0.take() }) else { return }
      while true {
        waitForEvent(on: monitor.descriptor)
        do throws(SystemError) {
          let events = try monitor.readEvents()
          if !events.isEmpty { report(events) }
        } catch {
          // The netlink socket is unusable. Open a new one, and report an overflow so that the tables are reread.
          journal.warn("\(error)")
          sleep(1)
          guard let fresh = try? NetworkMonitor() else { continue }
          monitor = fresh
          report([.overflow])
        }
      }
    }
  }
}
