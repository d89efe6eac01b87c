// Counts received frames only while the election asks for them, so that traffic costs nothing at other times.

import Base
import Election
import LinuxNetwork
import NIOCore
import Settings

/// Carries out `Effect.countFrames`. Used on the heartbeat loop only.
final class ReceptionService {
  private let kernel: Kernel
  private let near = ReceptionCounter()
  private let anywhere = ReceptionCounter()
  private var isCounting: Bool = false

  init(_ kernel: Kernel) { self.kernel = kernel }

  func count(on interfaces: Set<String>, andAnywhere: Bool, for driver: NodeDriver) {
    isCounting = true
    var found: Set<HardwareAddress> = []
    for group in driver.settings.groups {
      guard let mac = group.delivery.virtualMAC else { continue }
      found.formUnion([mac.address(for: .v4), mac.address(for: .v6)])
    }
    kernel.read { [near, anywhere, macs = found, bound = driver.bound] in
      let count: UInt64? = near.count(on: interfaces, virtualMACs: macs)
      let outward: Set<String>? = andAnywhere ? ReceptionCounter.outwardInterfaces(including: interfaces) : nil
      let all: UInt64? = outward.flatMap { anywhere.count(on: $0, virtualMACs: macs) }
      bound.execute { $0.handle(.framesCounted(count, anywhere: all)) }
    }
  }

  /// Stops counting once the node has its answer, or hears all its peers again.
  func follow(_ driver: NodeDriver) {
    guard isCounting, !driver.countsFrames else { return }
    isCounting = false
    kernel.read { [near, anywhere] in
      near.stop()
      anywhere.stop()
    }
  }
}
