// Events of a real kernel: other tools change addresses and links, and the monitor tells.

import Base
import Glibc
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct NetworkMonitorTests {
    let namespace: Namespace
    let table: AddressTable
    let v4 = VirtualAddress(address: IPAddress(v4: 0x0a00_0005), prefixLength: 32, interface: "v0")
    let v6 = VirtualAddress(address: IPAddress(v6: 0x2001_0db8 << 96 | 5), prefixLength: 128, interface: "v0")

    init() throws {
      namespace = try Namespace()
      try namespace.makePair("v0", "v1")
      table = try namespace.run { try AddressTable() }
    }

    @Test func foreignDeletionIsTold() throws {
      #expect(table.add([v4, v6]) == [])
      let watch = try Watch(in: namespace)
      try namespace.ip(["addr del 10.0.0.5/32 dev v0", "addr del 2001:db8::5/128 dev v0"])
      try watch.wait { $0 == .removed(v4) }
      try watch.wait { $0 == .removed(v6) }
    }

    @Test func ownChangesAreToldInOrder() throws {
      let watch = try Watch(in: namespace)
      #expect(table.add([v4]) == [])
      #expect(table.remove([v4]) == [])
      try watch.wait { $0 == .removed(v4) }
      #expect(watch.seen == [.added(v4), .removed(v4)])
    }

    @Test func ofRoutesOnlyTheEndOfBatonsIsTold() throws {
      try namespace.ip(["addr add 10.0.0.1/24 dev v0"])
      let watch = try Watch(in: namespace)
      for route in ["-4 route add 10.1.0.0/16 via 10.0.0.2", "-6 route add 2001:db8:1::/48 dev v0"] {
        let end = route.replacing("add", with: "del")
        try namespace.ip([route, end, route + " proto 66", end])
      }
      for family in ["-4", "-6"] {
        try namespace.ip(["\(family) rule add iif v0 table 100", "\(family) rule del iif v0 table 100"])
      }
      // What comes of all that comes before this.
      #expect(table.add([v4]) == [])
      try watch.wait { $0 == .added(v4) }
      #expect(watch.seen == [Sighting](repeating: .routingRemoved, count: 4) + [.added(v4)])
    }

    @Test func lostCarrierIsToldWithinMilliseconds() throws {
      let watch = try Watch(in: namespace)
      let clock = ContinuousClock()
      try namespace.ip(["link set v1 down"])
      let cut = clock.now
      try watch.wait { $0 == .link("v0", isUp: false) }
      #expect(clock.now - cut < .milliseconds(100), "after the command had returned")
      try namespace.ip(["link set v1 up"])
      try watch.wait { $0 == .link("v0", isUp: true) }
    }

    @Test func lostCarrierReachesABridgeAndAMacvlan() throws {
      try namespace.ip([
        "link add br0 type bridge", "link set v0 master br0", "link set br0 up", "link add m0 link v1 type macvlan",
        "link set m0 up",
      ])
      try waitUntil("br0 and m0 are up") {
        try Set(table.links().filter(\.isUp).map(\.name)).isSuperset(of: ["br0", "m0"])
      }
      let watch = try Watch(in: namespace)
      let clock = ContinuousClock()
      try namespace.ip(["link set v1 down"])
      let cut = clock.now
      try watch.wait { $0 == .link("br0", isUp: false) }
      // The kernel's own event about the bridge takes a second.
      #expect(clock.now - cut < .milliseconds(100), "after the command had returned")
      try watch.wait { $0 == .link("m0", isUp: false) }
      try namespace.ip(["link set v1 up"])
      try watch.wait { $0 == .link("br0", isUp: true) }
      try watch.wait { $0 == .link("m0", isUp: true) }
    }

    @Test func anInterfaceSetDownIsNotUp() throws {
      let watch = try Watch(in: namespace)
      try namespace.ip(["link set v0 down"])
      try watch.wait { $0 == .link("v0", isUp: false) }
    }

    @Test func deletedAndRenamedInterfaces() throws {
      #expect(table.add([v4, v6]) == [])
      let watch = try Watch(in: namespace)
      try namespace.ip(["link add x0 type bridge", "link set x0 name y0", "link del v0"])
      try watch.wait { $0 == .linkRemoved("x0") }
      try watch.wait { $0 == .link("y0", isUp: false) }
      // The addresses go before the link, under its name, which the kernel no longer knows by then.
      try watch.wait { $0 == .removed(v4) }
      try watch.wait { $0 == .removed(v6) }
      try watch.wait { $0 == .linkRemoved("v0") }
    }

    @Test func aPortThatLeavesItsBridgeStays() throws {
      try namespace.ip(["link add br0 type bridge", "link set v0 master br0"])
      let watch = try Watch(in: namespace)
      try namespace.ip(["link set v0 nomaster", "link del br0"])
      try watch.wait { $0 == .linkRemoved("br0") }
      #expect(!watch.seen.contains(.linkRemoved("v0")))
    }

    @Test func lostEventsAreAnOverflow() throws {
      let watch = try Watch(in: namespace, receiveBuffer: 4_096)
      let many = (0..<200).map {
        VirtualAddress(address: IPAddress(v4: 0x0a01_0000 + UInt32($0)), prefixLength: 32, interface: "v0")
      }
      #expect(table.add(many) == [])
      try watch.wait { $0 == .overflow }
      #expect(watch.seen == [.overflow])
      // It goes on after that.
      #expect(table.add([v4]) == [])
      try watch.wait { $0 == .added(v4) }
    }

    @Test func anOverflowLosesNoChangeOfAnInterface() throws {
      try namespace.ip(["link add x0 type bridge", "link add br0 type bridge"])
      let watch = try Watch(in: namespace, receiveBuffer: 4_096)
      let noise = (0..<20).map { "link add other\($0) type bridge" }
      try namespace.ip(noise + ["link del x0", "link set v0 down", "link add y0 type bridge"])
      try watch.wait { $0 == .overflow }
      let expected: Set<Sighting> = [.linkRemoved("x0"), .link("v0", isUp: false), .link("y0", isUp: false), .overflow]
      #expect(Set(watch.seen) == expected)
    }

    private static func added(_ text: String) throws -> Sighting {
      let parts = text.split(separator: "/").map { String($0) }
      let address = try #require(IPAddress(parts[0]))
      return .added(VirtualAddress(address: address, prefixLength: try #require(Int(parts[1])), interface: "other"))
    }

    @Test func otherInterfacesCauseNoEvent() throws {
      let watch = try Watch(in: namespace)
      try namespace.makePair("pod0", "pod1")
      try namespace.ip(["addr add 172.17.0.1/16 dev pod0", "addr add fe80::1/64 dev pod0 nodad", "link del pod0"])
      #expect(table.add([v4]) == [])
      try watch.wait { $0 == .added(v4) }
      #expect(watch.seen == [.added(v4)])
    }

    @Test(arguments: ["10.0.0.9/32", "10.200.0.1/8"])
    func anInterfaceEntersWithAllItsAddressesWhenOneOverlaps(address: String) throws {
      try namespace.ip(["link add other type bridge", "addr add 172.17.0.1/16 dev other"])
      let watch = try Watch(in: namespace)
      try namespace.ip(["addr add \(address) dev other", "link del other"])
      try watch.wait { $0 == .linkRemoved("other") }
      let added = try ["172.17.0.1/16", address].map(Self.added)
      #expect(Array(watch.seen.prefix(3)) == [.link("other", isUp: false)] + added)
    }

    @Test func theMasterOfAKnownInterfaceEnters() throws {
      try namespace.ip(["link add other type bridge"])
      let watch = try Watch(in: namespace)
      try namespace.ip(["link set v0 master other"])
      try watch.wait { $0 == .link("other", isUp: false) }
    }

    @Test func aWiderScopeReportsItsNewInterfacesAtOnce() throws {
      try namespace.ip(["link add other type bridge", "addr add 172.17.0.1/16 dev other"])
      var monitor = try namespace.run { try NetworkMonitor(NetworkScope(names: ["v0"])).boxed() }.take()
      let before = monitor.links.map(\.name)
      #expect(before == ["v0"])
      let seen = monitor.follow(NetworkScope(names: ["other"])).map(Sighting.init)
      let added = try Self.added("172.17.0.1/16")
      #expect(seen == [.link("other", isUp: false), added])
    }

    @Test(arguments: ["lo", "v0"])
    func vipsWithoutNeighboursConcernEveryNetwork(interface: String) throws {
      try namespace.ip(["link add other type bridge", "addr add 172.17.0.1/16 dev other", "link add bare type bridge"])
      var scope = NetworkScope(names: [interface])
      scope.announced = [interface]
      let names = try namespace.run { [scope] in try NetworkMonitor(scope).links.map(\.name) }
      #expect(names == (interface == "lo" ? ["lo", "other"] : ["v0"]))
    }
  }
}

/// An event without what varies.
enum Sighting: Hashable {
  case added(VirtualAddress)
  case removed(VirtualAddress)
  case link(String, isUp: Bool)
  case linkRemoved(String)
  case routingRemoved
  case overflow

  init(_ event: NetworkEvent) {
    self =
      switch event {
      case .addressAdded(let address): .added(address.virtualAddress)
      case .addressRemoved(let address): .removed(address.virtualAddress)
      case .link(let link): .link(link.name, isUp: link.isUp)
      case .linkRemoved(let name): .linkRemoved(name)
      case .routingRemoved: .routingRemoved
      case .overflow: .overflow
      }
  }
}

/// A monitor and everything it told so far.
private final class Watch {
  private var monitor: NetworkMonitor
  private(set) var seen: [Sighting] = []

  init(in namespace: Namespace, receiveBuffer: Int32 = NetworkMonitor.defaultReceiveBuffer) throws {
    var scope = NetworkScope(names: ["v0", "br0", "m0", "x0", "y0"])
    scope.networks = [IPNetwork(of: IPAddress(v4: 0x0a00_0000), prefixLength: 24)]
    monitor = try namespace.run { [scope] in try NetworkMonitor(scope, receiveBuffer: receiveBuffer).boxed() }.take()
  }

  /// Waits at most five seconds for an event, on the descriptor as an event loop does.
  func wait(for isWanted: (Sighting) -> Bool) throws {
    while !seen.contains(where: isWanted) {
      var watched = pollfd(fd: monitor.descriptor, events: Int16(POLLIN), revents: 0)
      guard poll(&watched, 1, 5_000) == 1 else {
        throw StageError(description: "the event did not come within 5 s; seen: \(seen)")
      }
      seen += try monitor.readEvents().map(Sighting.init)
    }
  }
}

/// Carries a monitor out of a closure.
final class MonitorBox {
  private var monitor: NetworkMonitor?

  init(_ monitor: consuming NetworkMonitor) {
    self.monitor = consume monitor
  }

  func take() throws -> NetworkMonitor {
    guard let monitor = monitor.take() else { throw StageError(description: "the monitor was taken twice") }
    return monitor
  }
}

extension NetworkMonitor {
  consuming func boxed() -> MonitorBox { MonitorBox(self) }
}
