// What the kernel reports of this host, and what follows for virtual addresses.

import Base
import LinuxNetwork
import Testing

@testable import Agent

@Suite("This host as its kernel reports it")
struct HostViewTests {
  private static let address = DriverStage.address
  private static let ours = InstalledAddress.batonTag

  private static func link(_ index: Int32, _ name: String, hasIPv6: Bool = true, hasNeighbours: Bool = true) -> Link {
    var link = Link(
      index: index,
      name: name,
      hardwareAddress: nil,
      isAdministrativelyUp: true,
      hasCarrier: true,
      isUp: true,
      mtu: 1500
    )
    (link.hasIPv6, link.hasNeighbours) = (hasIPv6, hasNeighbours)
    return link
  }

  private static func installed(_ prefixLength: Int, on index: Int32, tag: UInt8 = 0) -> InstalledAddress {
    InstalledAddress(
      address: address.address,
      prefixLength: prefixLength,
      interface: "",
      interfaceIndex: index,
      flags: [],
      protocolTag: tag,
      lifetime: nil
    )
  }

  private var view = HostView()

  init() {
    view.configure(DriverStage.settings())
    let links = [Self.link(1, "lo", hasNeighbours: false), Self.link(2, "eth0"), Self.link(3, "eth1")]
    view.take(links: links, addresses: [])
  }

  @Test func `own addresses keep the kernel's order as others come`() throws {
    func installed(_ text: String) throws -> InstalledAddress {
      let address = try #require(IPAddress(text))
      return InstalledAddress(
        address: address,
        prefixLength: 24,
        interface: "eth0",
        interfaceIndex: 2,
        flags: [],
        protocolTag: 0,
        lifetime: nil
      )
    }
    var view = view
    view.take(addresses: try ["192.0.2.9", "192.0.2.1", "fe80::9", "fe80::1"].map(installed))
    for text in ["192.0.2.5", "fe80::5", "192.0.2.9", "fe80::1"] { view.add(try installed(text)) }
    let own = view.ownInterfaces.addresses[2] ?? []
    #expect(own.filter { $0.family == .v4 }.map(\.description) == ["192.0.2.9", "192.0.2.1", "192.0.2.5"])
    #expect(own.filter { $0.family == .v6 }.map(\.description) == ["fe80::5", "fe80::9", "fe80::1"])
  }

  @Test func `an address is known whatever its prefix length`() {
    var view = view
    view.add(Self.installed(32, on: 2, tag: Self.ours))
    #expect(view.present == [Self.address] && view.bars == [:])
    let wasOurs = view.remove(Self.installed(32, on: 2, tag: Self.ours))
    #expect(wasOurs)
    #expect(view.present == [])
  }

  @Test func `a removal that Baton has asked for is no loss, though its event comes before the answer`() {
    var view = view
    let installed = Self.installed(32, on: 2, tag: Self.ours)
    view.add(installed)
    view.expectRemoval(of: [Self.address])
    let isLost = view.remove(installed)
    #expect(!isLost && view.present == [])
    view.endRemoval(of: [Self.address])
    view.add(installed)
    let isLostLater = view.remove(installed)
    #expect(isLostLater)
  }

  @Test(arguments: [2, 3])
  func `the host's own address bars the virtual one, unless that is held already`(index: Int32) {
    var view = view
    view.add(Self.installed(24, on: index))
    #expect(view.present == [] && view.bars == [Self.address: .ownAddress])
    view.add(Self.installed(32, on: 2, tag: Self.ours))
    #expect(view.present == [Self.address] && view.bars == [:])
    view.change([Self.address], present: false)
    #expect(view.bars == [Self.address: .ownAddress])
    let isOurs = view.remove(Self.installed(24, on: index))
    #expect(!isOurs)
    #expect(view.bars == [:])
  }

  @Test func `an own address bars one that a reload brings, before the tables are read again`() {
    var view = HostView()
    view.take(links: [Self.link(2, "eth0")], addresses: [Self.installed(24, on: 2)])
    var without = view
    _ = without.remove(Self.installed(24, on: 2))
    view.configure(DriverStage.settings())
    without.configure(DriverStage.settings())
    #expect(view.bars == [Self.address: .ownAddress] && without.bars == [:])
  }

  @Test func `on the loopback interface it is a server's business`() {
    var view = view
    view.add(Self.installed(32, on: 1))
    #expect(view.present == [] && view.bars == [:])
  }

  @Test func `an interface without IPv6 bars its IPv6 addresses`() {
    var settings = DriverStage.settings()
    let v6 = VirtualAddress(address: IPAddress(v6: 0xfd << 120 | 5), prefixLength: 64, interface: "eth0")
    settings.groups[0].virtualAddresses.append(v6)
    var view = view
    view.configure(settings)
    #expect(view.bars == [:])
    view.take(Self.link(2, "eth0", hasIPv6: false))
    #expect(view.bars == [v6: .noIPv6])
  }
}
