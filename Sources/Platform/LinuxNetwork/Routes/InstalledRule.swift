// A routing rule as the kernel has it, and the messages about it. `struct fib_rule_hdr` has the layout of `struct rtmsg`, with the
// action in the place of the type.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// A rule with Baton's tag. Two spellings of one rule, such as `from all` and `from 0.0.0.0/0`, are equal here.
struct InstalledRule: Hashable, Sendable {
  /// Rules in one slot are evaluated in the order in which they were added.
  struct Slot: Hashable, Sendable {
    let family: IPAddress.Family
    let priority: UInt32
  }

  let slot: Slot
  private let from: IPNetwork?
  private let to: IPNetwork?
  private let interface: String?
  private let mark: UInt32?
  let table: UInt32

  init(_ rule: VirtualRule) {
    slot = Slot(family: rule.family, priority: rule.priority)
    from = rule.from?.isEverything == true ? nil : rule.from
    to = rule.to?.isEverything == true ? nil : rule.to
    (interface, mark, table) = (rule.interface, rule.mark, rule.table)
  }

  /// Reads an `RTM_NEWRULE` message; nil for a rule that is not Baton's.
  private init?(_ message: NetlinkMessage) {
    var values: [Int: ArraySlice<UInt8>] = [:]
    for (type, value) in message.attributes(after: MemoryLayout<rtmsg>.size) { values[type] = value }
    guard values[Int(FRA_PROTOCOL)]?.first == InstalledAddress.batonTag,
      let family = message.payload.read(UInt8.self, at: 0).map({ Int32($0) }), family == AF_INET || family == AF_INET6,
      message.payload.read(UInt8.self, at: 7) == UInt8(FR_ACT_TO_TBL),
      let table = values[Int(FRA_TABLE)]?.read(UInt32.self, at: 0)
    else { return nil }
    let priority: UInt32 = values[Int(FRA_PRIORITY)]?.read(UInt32.self, at: 0) ?? 0
    slot = Slot(family: family == AF_INET ? .v4 : .v6, priority: priority)
    to = Self.network(values[Int(FRA_DST)], length: message.payload.read(UInt8.self, at: 1))
    from = Self.network(values[Int(FRA_SRC)], length: message.payload.read(UInt8.self, at: 2))
    interface = values[Int(FRA_IIFNAME)]?.text
    mark = values[Int(FRA_FWMARK)]?.read(UInt32.self, at: 0)
    self.table = table
  }

  private static func network(_ bytes: ArraySlice<UInt8>?, length: UInt8?) -> IPNetwork? {
    guard let bytes, let length, length > 0, let address = IPAddress(bytes: bytes) else { return nil }
    return IPNetwork(of: address, prefixLength: Int(length))
  }

  /// All that the kernel has, in the order of their evaluation.
  static func tagged(over socket: inout NetlinkSocket) throws(Errno) -> [InstalledRule] {
    try socket.dump(Int(RTM_GETRULE), rtmsg()) { InstalledRule($0) }
  }

  /// The request to add or delete it.
  func request(_ type: Int32, _ flags: Int32) throws(Errno) -> RouteRequest {
    var header = rtmsg()
    header.rtm_family = RoutingRequest.family(slot.family)
    header.rtm_dst_len = UInt8(to?.prefixLength ?? 0)
    header.rtm_src_len = UInt8(from?.prefixLength ?? 0)
    header.rtm_table = RoutingRequest.shortTable(table)
    header.rtm_type = UInt8(FR_ACT_TO_TBL)
    let request = try RouteRequest(type, flags, header)
    var isComplete: Bool = request.put(Int32(FRA_TABLE), table) && request.put(Int32(FRA_PRIORITY), slot.priority)
    isComplete = isComplete && request.put(Int32(FRA_PROTOCOL), [InstalledAddress.batonTag])
    if let from { isComplete = isComplete && request.put(Int32(FRA_SRC), from.address.bytes) }
    if let to { isComplete = isComplete && request.put(Int32(FRA_DST), to.address.bytes) }
    if let interface { isComplete = isComplete && request.put(Int32(FRA_IIFNAME), Array(interface.utf8) + [0]) }
    if let mark {
      isComplete = isComplete && request.put(Int32(FRA_FWMARK), mark) && request.put(Int32(FRA_FWMASK), UInt32.max)
    }
    guard isComplete else { throw Errno(code: ENOMEM) }
    return request
  }
}
