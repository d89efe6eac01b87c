// IPv6 on the interface of a virtual MAC address. A new interface gets the settings of `net.ipv6.conf.default`, which need not be
// those of the interface below. Unlike those of IPv4, they cannot be set by netlink.

import Base
import Glibc
import System

/// Sets up IPv6 on one interface.
struct VirtualIPv6 {
  let name: String
  let index: Int32

  /// Keeps routers from configuring it, also where there is no gate, and has it answer as a router if the interface below does.
  /// Where the settings are read-only, as in many containers, the defaults stay.
  func adopt(from parent: String) {
    for setting in ["accept_ra", "autoconf"] { try? set(setting, to: 0) }
    // Switching it on makes the kernel drop default routes that it has learned, so that is for hosts that do forward.
    guard let forwarding = Self.value("forwarding", of: parent),
      forwarding == 0 || Self.value("forwarding", of: "all") == forwarding
    else { return }
    try? set("forwarding", to: forwarding)
  }

  /// Lets it have IPv6 addresses.
  func enable() throws(Errno) {
    do throws(Errno) {
      try set("disable_ipv6", to: 0)
    } catch {
      throw Errno(
        code: error.code,
        detail:
          "IPv6 is off on \(name), and batond may not switch it on; run `sysctl net.ipv6.conf.default.disable_ipv6=0`, "
          + "which enables IPv6 on every interface that is created afterwards"
      )
    }
  }

  /// Lets it answer link-local neighbours. The kernel adds that route only with a link-local address of its own making.
  func addLinkLocalRoute(over socket: inout NetlinkSocket) {
    let link = VirtualAddress(address: IPAddress(v6: 0xfe80 << 112), prefixLength: 64, interface: name)
    guard let subnet = Subnet(of: link, on: index) else { return }
    // Mostly it is there already.
    try? socket.carryOut(try SubnetRoute(subnet: subnet, source: nil).request(.install(nil)))
  }

  /// Changes a setting if it differs. An unreadable setting, as on a kernel without IPv6, is left alone.
  private func set(_ setting: String, to wanted: Int) throws(Errno) {
    guard let present = Self.value(setting, of: name), present != wanted else { return }
    let file: Int32 = open(Self.path(setting, of: name), O_WRONLY | O_CLOEXEC)
    guard file >= 0 else { throw .current }
    defer { close(file) }
    let text: [UInt8] = Array("\(wanted)".utf8)
    guard write(file, text, text.count) == text.count else { throw .current }
  }

  private static func value(_ setting: String, of interface: String) -> Int? {
    guard let file = try? FileContent(path: path(setting, of: interface), limit: 64) else { return nil }
    return Int(String(decoding: file.bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self))
  }

  private static func path(_ setting: String, of interface: String) -> String {
    "/proc/sys/net/ipv6/conf/\(interface)/\(setting)"
  }
}
