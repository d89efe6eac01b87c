// The routine listing of sockets is left out only while it would find nothing.

import Base
import Glibc
import LinuxNetwork
import System
import Testbed
import Testing

@testable import Agent

// The tests run one at a time, because a process that another test starts keeps copies of the sockets for a moment.
@Suite("Listing the sockets of idle VIPs", .serialized, .enabled(if: geteuid() == 0, "needs root"))
struct SegmentWatchTests {
  private static let vips = ["192.0.2.100", "2001:db8::100"]

  /// A host with the VIPs and another address, which looks for connections as the tracker does.
  private final class Host {
    let watch = SegmentWatch()
    var addresses = Set(SegmentWatchTests.vips.compactMap { IPAddress($0) })
    private(set) var listings = 0
    private var descriptors: [Int32] = []

    deinit { for descriptor in descriptors { close(descriptor) } }

    /// Returns the number of connections. `meanwhile` runs after the kernel has answered.
    @discardableResult
    func look(meanwhile: () -> Void = {}) throws -> Int {
      try watch.connections(of: addresses) { () throws(SystemError) in
        listings += 1
        var table = try SocketTable()
        defer { meanwhile() }
        return try table.connections(of: addresses, withClients: false)
      }.count
    }

    /// Returns how many of ten looks list the sockets.
    func listingsInTenLooks() throws -> Int {
      let before = listings
      for _ in 0..<10 { try look() }
      return listings - before
    }

    /// Connects from the other address, or from `source`. Without a listener, the connection is refused.
    func connect(to target: String, from source: String? = nil, listening: Bool = true) throws {
      let address = try #require(IPAddress(target))
      let own = try #require(IPAddress(source ?? (address.family == .v4 ? "192.0.2.1" : "2001:db8::1")))
      let pair = (0..<2).map { _ in socket(address.family == .v4 ? AF_INET : AF_INET6, Int32(SOCK_STREAM.rawValue), 0) }
      descriptors += pair
      let name = SocketName(address, port: UInt16(8000 + descriptors.count))
      try name.use(pair[0], bind)
      if listening { listen(pair[0], 1) }
      try SocketName(own).use(pair[1], bind)
      #expect((name.with { Glibc.connect(pair[1], $0, $1) } == 0) == listening)
      if listening { descriptors.append(accept(pair[0], nil, nil)) }
    }

    var rawSockets: Int {
      ["raw", "raw6"].map { (Files.text(of: "/proc/thread-self/net/" + $0) ?? "").split(separator: "\n").count - 1 }
        .reduce(0, +)
    }
  }

  private func onHost(_ body: (Host) throws -> Void) throws {
    let namespace = try Namespace()
    try namespace.ip(
      ["link set lo up"] + ["192.0.2.1", "192.0.2.100"].map { "address add \($0) dev lo" }
        + ["2001:db8::1", "2001:db8::100", "fe80::100"].map { "address add \($0) dev lo nodad" }
    )
    try namespace.run { try body(Host()) }
  }

  @Test func `idle VIPs are listed twice, whatever other addresses receive`() throws {
    try onHost { host in
      #expect(try host.listingsInTenLooks() == 2)
      try host.connect(to: "192.0.2.1")
      try host.connect(to: "2001:db8::1")
      #expect(try host.listingsInTenLooks() == 0)
    }
  }

  @Test(arguments: vips, 0...3)
  func `a connection is in the next list and all later ones`(vip: String, looksBefore: Int) throws {
    try onHost { host in
      for _ in 0..<looksBefore { #expect(try host.look() == 0) }
      try host.connect(to: vip)
      for _ in 0..<4 { #expect(try host.look() == 1) }
      #expect(host.rawSockets == 0)
    }
  }

  @Test func `a connection that is opened from a VIP is in the next list`() throws {
    try onHost { host in
      #expect(try host.listingsInTenLooks() == 2)
      try host.connect(to: "192.0.2.1", from: "192.0.2.100")
      #expect(try host.look() == 1)
    }
  }

  @Test(arguments: 0...1)
  func `a connection that a listing has just missed is in the next list`(looksBefore: Int) throws {
    try onHost { host in
      for _ in 0..<looksBefore { try host.look() }
      #expect(try host.look { try? host.connect(to: "192.0.2.100") } == 0)
      #expect(try host.look() == 1)
    }
  }

  @Test func `segments without a connection are followed by two listings`() throws {
    try onHost { host in
      #expect(try host.listingsInTenLooks() == 2)
      for _ in 0..<50 { try host.connect(to: "192.0.2.100", listening: false) }
      #expect(try host.listingsInTenLooks() == 2)
      try host.connect(to: "192.0.2.100")
      #expect(try host.look() == 1)
    }
  }

  @Test func `a VIP that is added is listed at once`() throws {
    try onHost { host in
      try host.connect(to: "192.0.2.1")
      #expect(try host.listingsInTenLooks() == 2)
      host.addresses.insert(try #require(IPAddress("192.0.2.1")))
      #expect(try host.look() == 2)
    }
  }

  @Test func `a listing that has failed is repeated`() throws {
    try onHost { host in
      #expect(try host.listingsInTenLooks() == 2)
      try host.connect(to: "192.0.2.100")
      #expect(throws: SystemError.self) {
        try host.watch.connections(of: host.addresses) { () throws(SystemError) in
          throw SystemError("list", code: EIO)
        }.count
      }
      #expect(try host.look() == 1)
    }
  }

  @Test(arguments: [["fe80::100"], ["192.0.2.200"], (1...SegmentWatch.mostAddresses).map { "127.0.0.\($0)" }])
  func `VIPs that cannot all be watched are always listed`(more: [String]) throws {
    try onHost { host in
      host.addresses.formUnion(more.compactMap { IPAddress($0) })
      let listings = try host.listingsInTenLooks()
      #expect(listings == 10 && host.rawSockets == 0)
    }
  }

  @Test func `VIPs are always listed where raw sockets do not see into VRFs`() throws {
    try onHost { host in
      #expect(try host.listingsInTenLooks() == 2)
      let path = "/proc/sys/net/ipv4/raw_l3mdev_accept"
      let hasVRFs = access(path, F_OK) == 0
      if hasVRFs { try Tool.run(["sh", "-c", "echo 0 > \(path)"]) }
      #expect(try host.listingsInTenLooks() == (hasVRFs ? 10 : 0))
    }
  }
}
