// Keeps the kernel from resetting the old master's clients while a takeover is provisional, and has it refuse new ones
// while a database has no primary.

import Base
import Journal
import LinuxNetwork
import Settings
import System

/// Updates a `ResetFilter` on the kernel thread, ahead of adding the VIPs. Used on the heartbeat loop only.
final class ClientHolds: HostService {
  private let purpose: ResetFilter.Purpose
  private let kernel: Kernel
  private let journal: JournalService
  /// Nil until a group needs it.
  private var filter: ResetFilter?
  private var waitEnds = Instant(nanoseconds: .min)

  init(_ purpose: ResetFilter.Purpose, _ kernel: Kernel, _ journal: JournalService) {
    (self.purpose, self.kernel, self.journal) = (purpose, kernel, journal)
  }

  func start(on host: OpenedHost, for driver: NodeDriver) { configure(driver.settings) }

  /// Opens the filter once a group needs it, and removes what an earlier agent has left.
  func configure(_ settings: ClusterSettings) {
    guard settings.isGated, filter == nil,
      settings.ownGroups.contains(where: { purpose == .holding ? $0.rideThrough > .zero : $0.followsPrimary })
    else { return }
    do throws(SystemError) {
      filter = try ResetFilter(cluster: settings.cluster, purpose)
      hold([], for: nil)
    } catch {
      Self.warn(of: error, purpose, journal)
    }
  }

  /// - Parameter time: How long the filter applies to these VIPs; nil removes them from it.
  func hold(_ addresses: [VirtualAddress], for time: Duration?) {
    guard let filter else { return }
    kernel.perform { [purpose, journal] in
      let plain: [IPAddress] = addresses.map(\.address)
      do throws(SystemError) {
        if let time { try filter.hold(plain, for: time) } else { try filter.release(plain) }
      } catch {
        Self.warn(of: error, purpose, journal)
      }
    }
  }

  /// Waits until the kernel has the filter. So that heartbeats stay on time, the waits of all groups together take at
  /// most a tenth of each heartbeat interval, and at most 10 ms.
  func awaitFilter(interval: Duration) {
    guard filter != nil else { return }
    let now: Instant = BootClock.now
    let longest: Duration = min(interval / 10, .milliseconds(10))
    if waitEnds + interval < now { waitEnds = now + longest }
    kernel.awaitJobs(until: waitEnds)
  }

  private static func warn(of error: SystemError, _ purpose: ResetFilter.Purpose, _ journal: JournalService) {
    let consequence: String =
      purpose == .holding
      ? "clients that write during another node's hiccup are reset"
      : "clients that connect while there is no primary wait for TCP's retransmission"
    journal.warn("\(error): \(consequence)")
  }
}
