// News of the host's network, on a thread of their own.

import Glibc
import Journal
import LinuxNetwork
import Synchronization
import System

/// Waits for news from the kernel for as long as the process lives.
final class NetworkWatch: Sendable {
  /// What it begins with; its thread takes it.
  private let monitor: Mutex<NetworkMonitor?>

  /// - Parameter monitor: No event since its creation is missed.
  init(_ monitor: consuming sending NetworkMonitor) {
    self.monitor = Mutex(consume monitor)
  }

  /// Begins to wait. To be called once.
  ///
  /// - Parameter report: Takes the news, on the watch's thread.
  func start(_ journal: JournalService, report: @escaping @Sendable ([NetworkEvent]) -> Void) {
    SideThread.start { [self] in
      guard var monitor = monitor.withLock({ $0.take() }) else { return }
      while true {
        var poll = pollfd(fd: monitor.descriptor, events: Int16(POLLIN), revents: 0)
        _ = Glibc.poll(&poll, 1, -1)
        do throws(SystemError) {
          let events = try monitor.readEvents()
          if !events.isEmpty { report(events) }
        } catch {
          // The socket is of no use any more. A new one, and the tables read anew, make up for what was missed.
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
