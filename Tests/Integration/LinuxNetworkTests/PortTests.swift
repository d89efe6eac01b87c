// Which kinds of master make an interface a port. Not every kernel can create them all, so the messages are built here.

import CLinux
import CNetlink
import Testing

@testable import LinuxNetwork

@Suite struct PortTests {
  private func bytes(_ number: some FixedWidthInteger) -> [UInt8] { withUnsafeBytes(of: number) { Array($0) } }

  private func attribute(_ type: Int, _ value: [UInt8]) -> [UInt8] {
    let padding = [UInt8](repeating: 0, count: NetlinkMessage.aligned(value.count) - value.count)
    return [bytes(UInt16(value.count + 4)), bytes(UInt16(type)), value, padding].flatMap { $0 }
  }

  @Test(arguments: ["bridge", "bond", "team", "openvswitch", "vrf"])
  func `every master but a VRF takes over the traffic`(kind: String) throws {
    let parts: [[UInt8]] = [
      [UInt8](repeating: 0, count: MemoryLayout<ifinfomsg>.size),
      attribute(Int(IFLA_IFNAME), Array("eth0\0".utf8)),
      attribute(Int(IFLA_MASTER), bytes(Int32(7))),
      attribute(Int(IFLA_LINKINFO), attribute(Int(IFLA_INFO_SLAVE_KIND), Array("\(kind)\0".utf8))),
    ]
    let message = NetlinkMessage(type: UInt16(RTM_NEWLINK), flags: 0, sequence: 0, payload: ArraySlice(parts.joined()))
    let link = try #require(Link(message))
    #expect(link.master == 7 && link.isPort == (kind != "vrf"))
  }
}
