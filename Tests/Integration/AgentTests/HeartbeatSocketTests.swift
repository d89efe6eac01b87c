// What reaches the agent of all that is sent to its port, and what is said of heartbeats that do not leave.

import Base
import CLinux
import Glibc
import Heartbeats
import LinuxNetwork
import NIOConcurrencyHelpers
import NIOPosix
import Settings
import System
import Testbed
import Testing
import Wire

import enum Testbed.Tool

@testable import Agent
@testable import Journal

@Suite("Heartbeat sockets")
struct HeartbeatSocketTests {
  private let loopback = IPAddress(v4: 0x7f00_0001)

  @Test func `the kernel drops most of what is for nobody here, and nothing that is`() throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    defer { try? group.syncShutdownGracefully() }
    let settings = DriverStage.settings()
    let port = UInt16.random(in: 20_000..<30_000)
    let filter = HeartbeatFilter([settings])
    let receiver = try HeartbeatSocket(Endpoint(address: loopback, port: port), filter)
    let sender = try HeartbeatSocket(Endpoint(address: loopback, port: 0), filter)
    let counts = NIOLockedValueBox((good: 0, bad: 0))
    receiver.listen(on: group.next()) { datagram in
      counts.withLockedValue { if datagram.last == 1 { $0.good += 1 } else { $0.bad += 1 } }
    }
    var good = marked(for: settings, size: Heartbeat.emptySize)
    good[good.count - 1] = 1
    var bad = good
    bad[23] ^= 1
    bad[bad.count - 1] = 0
    let destination = SocketName(loopback, port: port)
    for _ in 0..<100 {
      #expect(sender.send(good, to: destination, isConfirmed: false) == nil)
      for _ in 0..<10 { _ = sender.send(bad, to: destination, isConfirmed: false) }
      _ = sender.send(Array(bad.dropFirst()), to: destination, isConfirmed: false)
    }
    let end = BootClock.now + .seconds(20)
    // Each has been read or dropped then.
    while counts.withLockedValue({ $0.good + $0.bad }) + Int(receiver.dropped) < 1200, BootClock.now < end {
      usleep(10_000)
    }
    let (all, passed) = counts.withLockedValue { $0 }
    #expect(all == 100)
    // About one in sixteen of 1100.
    #expect((10..<300).contains(passed))
    #expect(Int(receiver.dropped) == 1100 - passed)
  }

  @Test(arguments: [IPAddress.Family.v4, .v6])
  func `a heartbeat leaves though the buffer is full of those for hosts that are switched off`(
    family: IPAddress.Family
  ) throws {
    let arrived = try Namespace().run { try sendBehindSilentHosts(family) }
    #expect(arrived == 1)
  }

  /// Sends much to hosts that are not there, and one datagram to this one. How many arrive.
  private func sendBehindSilentHosts(_ family: IPAddress.Family) throws -> Int {
    let network = """
      link add eth0 up type veth peer name eth1
      link set eth1 up
      link set lo up
      address add 10.0.0.1/24 dev eth0
      address add fd00::1/64 dev eth0 nodad

      """
    try Tool.run(["ip", "-batch", "-"], input: network)
    let host = { (last: UInt32) in
      family == .v4 ? IPAddress(v4: 10 << 24 | last) : IPAddress(v6: 0xfd << 120 | UInt128(last))
    }
    let settings = DriverStage.settings()
    let socket = try HeartbeatSocket(Endpoint(address: host(1), port: 7112), HeartbeatFilter([settings]))
    defer { socket.close() }
    let datagram = marked(for: settings, size: Heartbeat.longest)
    for number in Array(repeating: UInt32(2)...120, count: 100).joined() + [1] {
      _ = socket.send(datagram, to: SocketName(host(number), port: 7112), isConfirmed: false)
    }
    var count = 0
    for _ in 0..<200 where count == 0 {
      usleep(10_000)
      socket.readPending { _ in count += 1 }
    }
    return count
  }

  /// A datagram that the kernel takes for a heartbeat to this node.
  private func marked(for settings: ClusterSettings, size: Int) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: size)
    for mark in HeartbeatCodec.marks(cluster: settings.clusterID, receiver: WireID(name: settings.node.name)) {
      for place in 0..<4 { bytes[mark.offset + place] = UInt8(truncatingIfNeeded: mark.value >> (24 - 8 * place)) }
    }
    return bytes
  }
}

@Suite("Heartbeats that do not leave")
struct SendingFaultTests {
  private let route = PeerPath(peer: 1, path: 0)

  private func at(_ seconds: Int) -> Instant { Instant(nanoseconds: 0) + .seconds(seconds) }

  @Test func `a fault is told when it begins and when it has long been over`() {
    var faults = SendingFaults()
    let refused = Errno(code: 1)
    #expect(faults.note(nil, on: route, at: at(0)) == nil)
    #expect(faults.note(refused, on: route, at: at(1)) == .began(refused))
    // A filter lets every second one through.
    for second in 2..<20 { #expect(faults.note(second % 2 == 0 ? nil : refused, on: route, at: at(second)) == nil) }
    #expect(faults.faults[route]?.count == 10)
    #expect(faults.note(nil, on: route, at: at(28)) == nil)
    #expect(faults.note(nil, on: route, at: at(29)) == .ended(count: 10))
    #expect(faults.faults.isEmpty)
  }

  @Test func `an address of the node is told of when it is missing, a duplicate, or back`() {
    func installed(_ address: IPAddress, _ flags: InstalledAddress.Flags) -> InstalledAddress {
      InstalledAddress(
        address: address,
        prefixLength: 64,
        interface: "eth0",
        interfaceIndex: 2,
        flags: flags,
        protocolTag: 0,
        lifetime: nil
      )
    }
    var own = OwnAddresses()
    let address = IPAddress(v6: 1 << 120)
    #expect(own.take([], for: [address]) == [address])
    #expect(own.faults[address] == .missing)
    #expect(own.take([], for: [address]) == [])
    #expect(own.take([installed(address, .tentative)], for: [address]) == [address])
    #expect(own.faults[address] == nil)
    #expect(own.take([installed(address, .duplicateDetected)], for: [address]) == [address])
    #expect(own.faults[address] == .duplicate)
  }
}
