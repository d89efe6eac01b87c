// The heartbeat loop and the kernel's thread keep their order when one of them is behind.

import Base
import Dispatch
import Election
import Glibc
import LinuxNetwork
import NIOCore
import NIOPosix
import Settings
import System
import Testing

@testable import Agent
@testable import Journal

@Suite("The heartbeat loop beside the kernel's thread")
struct BusyKernelTests {
  private let lines = LogLines()
  private let loop = MultiThreadedEventLoopGroup.singleton.next()
  private let kernel: Kernel
  private let journal: JournalService

  init() throws {
    kernel = try KernelTests.kernelOfItsOwn()
    kernel.deadline = BootClock.now + .seconds(60)
    let recorder = DiskWriter(logger: lines.logger(), stateDirectory: "/nowhere")
    journal = JournalService(recorder, Archive(stateDirectory: "/nowhere") { _ in }, on: loop)
  }

  @Test func `a VIP that is added after a reading of the table does not count as lost`() throws {
    let vips = Self.addresses(2, on: "lo")
    let network = try loop.submit { [self] in
      let driver = driver(for: vips)
      let lease = HostLease(driver.settings, journal) { _ throws(LeaseGateError) in
        throw .unavailable(Errno(code: EPERM))
      }
      let network = HostNetwork(kernel, lease, journal)
      network.configure(driver.settings)
      network.change([vips[0]], present: true, (DriverStage.group, 1), for: driver)
      network.readTables(for: driver)
      network.change([vips[1]], present: true, (DriverStage.group, 2), for: driver)
      // The loop hears of none of the three before all are done.
      kernel.awaitJobs(until: BootClock.now + .seconds(60))
      return NIOLoopBound(network, eventLoop: loop)
    }.wait()
    #expect(try loop.submit { network.value.present }.wait() == Set(vips))
  }

  @Test func `announcements do not pile up before a kernel that is behind`() throws {
    let mayGoOn = DispatchSemaphore(value: 0)
    kernel.perform { _ = mayGoOn.wait(timeout: .now() + 60) }
    // Each slot that the kernel gets reports the missing interface.
    let vips = Self.addresses(10 * AnnouncementQueue.slotSize, on: "missing0")
    loop.execute { [self] in
      Neighbours(kernel, journal).announce(vips, of: DriverStage.group, isFirst: false, for: driver(for: vips))
    }
    try loop.scheduleTask(in: TimeAmount(AnnouncementQueue.slot * 5)) {}.futureResult.wait()
    // The slots that are queued by now find a lease, and later ones do not.
    kernel.perform { [kernel] in kernel.deadline = nil }
    mayGoOn.signal()
    kernel.awaitJobs(until: BootClock.now + .seconds(60))
    let end = "the end of the test"
    loop.execute { [journal] in journal.warn(end) }
    waitUntil("the last line") { lines.all.contains { $0.contains(end) } }
    #expect(!lines.all.contains { $0.contains("missing0") })
  }

  private static func addresses(_ count: Int, on interface: String) -> [VirtualAddress] {
    (1...UInt32(count)).map {
      VirtualAddress(address: IPAddress(v4: 0x0a4d_0000 + $0), prefixLength: 32, interface: interface)
    }
  }

  private func driver(for vips: [VirtualAddress]) -> NodeDriver {
    var settings = DriverStage.settings()
    settings.groups[0].virtualAddresses = vips
    let host = RecordingHost()
    return NodeDriver(Node(settings: settings, bootID: 1, at: host.now), on: loop, host: host, clock: { host.now })
  }
}
