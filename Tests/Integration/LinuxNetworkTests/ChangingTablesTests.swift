// Tests that interfaces and addresses can be read while the kernel's tables change during every reading.

import Base
import CLinux
import CNetlink
import System
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct ChangingTablesTests {
    let namespace: Namespace

    init() throws { namespace = try Namespace() }

    @Test func aTableThatNeverHoldsStillLosesNoEntry() throws {
      let all = (0..<2_000).map {
        VirtualAddress(address: IPAddress(v4: 0x0a01_0000 + UInt32($0)), prefixLength: 32, interface: "v0")
      }
      try namespace.makePair("v0", "v1")
      let table = try namespace.run { try AddressTable() }
      #expect(table.add(all) == [])
      let (found, removed) = try namespace.run { () throws -> (Set<IPAddress>, Int) in
        var socket = try NetlinkSocket()
        var removed = 0
        var previous = IPAddress(v4: .max)
        let key: (InstalledAddress) -> IPAddress = { $0.address }
        let listed = try socket.collect(Int(RTM_GETADDR), payload: [UInt8(AF_INET)], key: key) {
          (message: NetlinkMessage) -> InstalledAddress? in
          guard let address = InstalledAddress(message, name: { _ in "" }) else { return nil }
          // Each reading loses some of its first entries, which makes the kernel skip as many later ones.
          if address.address < previous {
            _ = table.remove(Array(all[removed..<removed + 5]))
            removed += 5
          }
          previous = address.address
          return address
        }
        return (Set(listed.map(\.address)), removed)
      }
      #expect(removed > 5, "the first reading was interrupted")
      #expect(found.isSuperset(of: all[removed...].map(\.address)))
    }

    @Test func oneInterfaceIsFoundByAnyOfItsNames() throws {
      let long = "a-name-too-long-for-the-old-field"
      try namespace.makePair("v0", "v1")
      try namespace.ip(["link property add dev v0 altname short altname \(long)"])
      let names = ["v0", "short", long, "missing", long + "-too"]
      let found = try namespace.run { try names.map { try Link.named($0)?.name } }
      #expect(found == ["v0", "v0", "v0", nil, nil])
    }
  }
}
