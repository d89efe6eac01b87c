// Which frames show that other hosts reach this one.

import Base
import CLinux
import System
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct ReceptionCounterTests {
    private static let own: [UInt8] = [2, 0, 0, 0, 0, 0x0a]
    private static let virtual: [UInt8] = [0, 0, 0x5e, 0, 1, 7]
    private static let all = [UInt8](repeating: 0xff, count: 6)
    private static let arp = frame(to: all, [0x08, 0x06])

    let pair: JoinedNamespaces
    let counter = ReceptionCounter()

    init() throws {
      pair = try JoinedNamespaces()
      try pair.host.ip(["link set h0 address 02:00:00:00:00:0a"])
    }

    private static func frame(to destination: [UInt8], _ rest: [UInt8]) -> [UInt8] {
      let source: [UInt8] = [2, 0, 0, 0, 0, 0x0b]
      return destination + source + rest + [UInt8](repeating: 0, count: 46)
    }

    private static func icmp(_ type: UInt8, from prefix: [UInt8] = [0xfe, 0x80]) -> [UInt8] {
      let header: [UInt8] = [0x86, 0xdd, 0x60, 0, 0, 0, 0, 24, 58, 255]
      return frame(to: [0x33, 0x33, 0xff, 0, 0, 1], header + prefix + [UInt8](repeating: 0, count: 30) + [type])
    }

    private func count(on interface: String = "h0") throws -> UInt64? {
      let mac = try #require(HardwareAddress(bytes: Self.virtual))
      return try pair.host.run { counter.count(on: [interface], virtualMACs: [mac]) }
    }

    private func send(_ frames: [[UInt8]], from namespace: Namespace, on interface: String) throws {
      try namespace.run {
        let announcer = try Announcer()
        let index = try #require(try Link.all().first { $0.name == interface }).index
        for frame in frames { try announcer.transmit(frame, on: index) }
      }
    }

    /// Sends frames from the peer, and returns by how much the count has grown once it has reached `expected`.
    private func growth(by frames: [[UInt8]], on interface: String = "h0", expected: UInt64) throws -> UInt64 {
      let before = try #require(try count(on: interface))
      try send(frames, from: pair.peer, on: "p0")
      try waitUntil("the frames are counted") { try count(on: interface) ?? 0 >= before + expected }
      return try #require(try count(on: interface)) - before
    }

    @Test func `the frames of a blocked port and of this host do not count`() throws {
      let ignored: [[UInt8]] = [
        Self.frame(to: [1, 0x80, 0xc2, 0, 0, 0], [0, 38, 0x42, 0x42, 3]),
        Self.frame(to: [1, 0x80, 0xc2, 0, 0, 0x0e], [0x88, 0xcc]),
        Self.frame(to: [1, 0, 0x0c, 0xcc, 0xcc, 0xcd], [0, 46, 0xaa, 0xaa, 3]),
        Self.frame(to: [1, 0, 0x5e, 0, 0, 1], [0x08, 0x00]),
        Self.frame(to: [2, 0, 0, 0, 0, 0x0b], [0x90, 0x00]),
        Self.frame(to: Self.own, [0x88, 0x8e]),
        Self.frame(to: Self.all, [0x81, 0x00, 0, 9, 0x08, 0x06]),
        Self.icmp(133), Self.icmp(135, from: [0, 0]),
      ]
      let before = try count()
      try send([Self.arp], from: pair.host, on: "h0")
      #expect(try count() == before)
      #expect(try growth(by: ignored + [Self.arp], expected: 1) == 1)
    }

    @Test func `address resolution and frames to this host count, beyond the socket's buffer`() throws {
      let kinds: [[UInt8]] = [
        Self.arp, Self.icmp(135), Self.icmp(136), Self.frame(to: Self.own, [0x08, 0x00]),
        Self.frame(to: Self.virtual, [0x08, 0x00]), Self.frame(to: Self.all, [0x81, 0x00, 0xe0, 0, 0x08, 0x06]),
      ]
      #expect(try growth(by: (0..<20).flatMap { _ in kinds }, expected: 120) == 120)
    }

    @Test func `a port's frames count on its bridge`() throws {
      try pair.host.ip([
        "link add br0 address 02:00:00:00:00:0a type bridge mcast_snooping 0", "link set br0 addrgenmode none",
        "link set h0 master br0", "link set br0 up",
      ])
      try waitUntil("br0 is up") { try pair.host.command("ip -o link show br0").contains("state UP") }
      #expect(try growth(by: [Self.arp, Self.frame(to: Self.own, [0x88, 0xb5])], on: "br0", expected: 2) == 2)
    }

    @Test func `a pause in counting does not pass for silence`() throws {
      let before = try #require(try count())
      #expect(try count() == before)
      counter.stop()
      #expect(try #require(try count()) != before)
      #expect(try count(on: "lo") == nil)
      #expect(try count(on: "missing0") == nil)
    }
  }
}
