// What the kernel is asked to forward, and how the old master is looked for first.

import Base
import Election
import LinuxNetwork
import Settings
import Testing

@testable import Agent

@Suite("Orders to forward")
struct ForwardingOrderTests {
  private let vip = IPAddress(v4: 0x0a00_0064)
  private let alpha = HardwareAddress(virtualRouter: 2, .v4)

  private func order(isFresh: Bool = true, isDefault: Bool = false, own: [IPAddress] = [IPAddress(v4: 0x0a00_0002)])
    -> ForwardingOrder
  {
    let addresses: [VirtualAddress] = [
      VirtualAddress(address: vip, prefixLength: 24, interface: "eth0"),
      VirtualAddress(address: IPAddress(v6: 0xfe80 << 112 | 1), prefixLength: 64, interface: "eth0"),
      VirtualAddress(address: IPAddress(v4: 0x0a01_0064), prefixLength: 32, interface: "lo"),
    ]
    return ForwardingOrder(
      Forwarding(
        addresses: addresses,
        chain: [.init(node: "alpha", macs: ["eth0": alpha])],
        isFresh: isFresh,
        isDefault: isDefault
      ),
      group: nil,
      id: WireID(name: "web"),
      settings: ClusterSettings(cluster: "lab", interval: .seconds(1), port: 7112, nodes: [], here: 0, groups: []),
      ports: ["eth0": PingExchange.Port(index: 2, hardwareAddress: .zero, addresses: own)],
      hasConnections: true
    )
  }

  @Test func `only what can be forwarded is spared from resets`() {
    #expect(order().plan.links.map(\.addresses) == [[vip]])
    #expect(order().nodes == [vip: [WireID(name: "alpha")]] && order().kept == [vip])
  }

  @Test func `only the default drain is limited to the web's ports, and gives up in a long queue`() {
    let (asked, plain) = (order(), order(isDefault: true))
    #expect(plain.plan.ports == [80, 443] && asked.plan.ports == nil)
    #expect(plain.isOverdue(after: .milliseconds(600)) && !plain.isOverdue(after: .milliseconds(100)))
    #expect(
      !asked.isOverdue(after: .seconds(2)) && !order(isFresh: false, isDefault: true).isOverdue(after: .seconds(2))
    )
  }

  @Test func `a change of the chain asks nobody`() { #expect(order(isFresh: false).checks.isEmpty) }

  @Test(arguments: [true, false]) func `only the node at that MAC address is asked and believed`(hasAddress: Bool)
    throws
  {
    let check: HopCheck = try #require((hasAddress ? order() : order(own: [])).checks.first)
    let frames: [[UInt8]] = check.frames(token: 7)
    #expect(frames.count == (hasAddress ? 2 : 1) && frames.allSatisfy { $0.starts(with: alpha.bytes) })
    #expect(check.isAnswered(by: .resolved(.init(vip, at: alpha)), on: 2, token: 7))
    #expect(!check.isAnswered(by: .resolved(.init(vip, at: alpha)), on: 3, token: 7))
    #expect(!check.isAnswered(by: .resolved(.init(vip, at: .zero)), on: 2, token: 7))
    #expect(!check.isAnswered(by: .echoed(.init(vip, at: alpha), token: 8), on: 2, token: 7))
  }
}
