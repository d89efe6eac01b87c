// Keeps the kernel from resetting the old master's clients while a takeover is provisional.

import Base
import Journal
import LinuxNetwork
import Settings
import System

/// Works the `ResetFilter` on the kernel's thread, so that it is in place before the VIPs are added. Used on the heartbeat loop only.
final class ClientHolds {
  private let kernel: Kernel
  private let journal: JournalService
  /// Nil until a group rides through hiccups.
  private var filter: ResetFilter?

  init(_ kernel: Kernel, _ journal: JournalService) { (self.kernel, self.journal) = (kernel, journal) }

  /// Opens the filter once a group needs it, and removes what an earlier agent has left.
  func configure(_ settings: ClusterSettings) {
    guard settings.isGated, filter == nil, settings.ownGroups.contains(where: { $0.rideThrough > .zero }) else {
      return
    }
    do throws(SystemError) {
      filter = try ResetFilter(cluster: settings.cluster)
      hold([], for: nil)
    } catch {
      Self.warn(of: error, journal)
    }
  }

  /// - Parameter time: Nil ends the hold.
  func hold(_ addresses: [VirtualAddress], for time: Duration?) {
    guard let filter else { return }
    kernel.perform { [journal] in
      let plain: [IPAddress] = addresses.map(\.address)
      do throws(SystemError) {
        if let time { try filter.hold(plain, for: time) } else { try filter.release(plain) }
      } catch {
        Self.warn(of: error, journal)
      }
    }
  }

  private static func warn(of error: SystemError, _ journal: JournalService) {
    journal.warn("\(error): clients that write during another node's hiccup are reset")
  }
}
