// A router learns thousands of routes a second, and none of them is news for Baton. So the kernel sorts out what comes to the
// monitor's socket.

import CLinux
import CNetlink
import System

/// Drops route and rule events, except deletions of entries that may be Baton's. All other events pass.
enum RoutingFilter {
  private static let half = UInt16(BPF_LD | BPF_H | BPF_ABS)
  private static let byte = UInt16(BPF_LD | BPF_B | BPF_ABS)
  private static let isEqual = UInt16(BPF_JMP | BPF_JEQ | BPF_K)
  private static let end = UInt16(BPF_RET | BPF_K)
  /// Where the type of a netlink message is, and the protocol of a route behind the header.
  private static let type: UInt32 = 4
  private static let routeProtocol: UInt32 = 16 + 5

  /// A jump passes over as many instructions as it says.
  static var program: [sock_filter] {
    [
      sock_filter(code: half, jt: 0, jf: 0, k: type),
      equals(RTM_NEWROUTE, elsePast: 0, past: 5),
      equals(RTM_NEWRULE, elsePast: 0, past: 4),
      equals(RTM_DELROUTE, elsePast: 2, past: 0),
      sock_filter(code: byte, jt: 0, jf: 0, k: routeProtocol),
      sock_filter(code: isEqual, jt: 0, jf: 1, k: UInt32(InstalledAddress.batonTag)),
      sock_filter(code: end, jt: 0, jf: 0, k: .max),
      sock_filter(code: end, jt: 0, jf: 0, k: 0),
    ]
  }

  /// Netlink has the host's order of bytes, and the filter loads them in that of the network.
  private static func equals(_ type: some BinaryInteger, elsePast: UInt8, past: UInt8) -> sock_filter {
    sock_filter(code: isEqual, jt: past, jf: elsePast, k: UInt32(UInt16(type).bigEndian))
  }
}
