// An address as the kernel has it, which may be one of ours, another tool's, or one left over from an earlier incarnation.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// An address on an interface, as the kernel reports it.
package struct InstalledAddress: Hashable, Sendable {
  /// The kernel's flags of an address, linux/if_addr.h.
  package struct Flags: OptionSet, Hashable, Sendable {
    package let rawValue: UInt32

    package init(rawValue: UInt32) {
      self.rawValue = rawValue
    }

    /// IPv4: another address of the same subnet came first; the kernel removes this one with that, unless the sysctl
    /// `promote_secondaries` is set.
    package static let secondary = Flags(rawValue: UInt32(IFA_F_SECONDARY))
    /// IPv6: not checked for duplicates.
    package static let noDuplicateDetection = Flags(rawValue: UInt32(IFA_F_NODAD))
    /// IPv6: another host has it; it does not answer.
    package static let duplicateDetected = Flags(rawValue: UInt32(IFA_F_DADFAILED))
    /// Never chosen as the source of a new connection while another address will do.
    package static let deprecated = Flags(rawValue: UInt32(IFA_F_DEPRECATED))
    /// IPv6: still being checked for duplicates; it does not answer yet.
    package static let tentative = Flags(rawValue: UInt32(IFA_F_TENTATIVE))
    /// Without a lifetime.
    package static let permanent = Flags(rawValue: UInt32(IFA_F_PERMANENT))
    /// Brings no route to its subnet.
    package static let noPrefixRoute = Flags(rawValue: UInt32(IFA_F_NOPREFIXROUTE))
  }

  package let address: IPAddress
  /// The prefix length, 0 to 32 or 128.
  package let prefixLength: Int
  package internal(set) var interface: String
  package let interfaceIndex: Int32
  /// The state and options of the address.
  package let flags: Flags
  /// IFA_PROTO, which identifies the address's creator; 0 if unset, or before Linux 5.18.
  package let protocolTag: UInt8
  /// How long it stays from the moment it was reported, in whole seconds; nil for ever.
  package let lifetime: Duration?
  /// IFA_LABEL, which is the interface's name by default; nil in IPv6.
  package let label: String?

  package init(
    address: IPAddress,
    prefixLength: Int,
    interface: String,
    interfaceIndex: Int32,
    flags: Flags,
    protocolTag: UInt8,
    lifetime: Duration?,
    label: String? = nil
  ) {
    self.address = address
    self.prefixLength = prefixLength
    self.interface = interface
    self.interfaceIndex = interfaceIndex
    self.flags = flags
    self.protocolTag = protocolTag
    self.lifetime = lifetime
    self.label = label
  }

  /// Whether Baton added it, in this incarnation or an earlier one.
  package var isOurs: Bool { protocolTag == Self.batonTag || isOurs(onKernelWithTags: Self.kernelKeepsTags) }

  /// Kernels before 5.18 keep no tag. There the rest has to tell: Baton's addresses are alone in their network, have no route and
  /// a short lifetime. So have some of DHCPv6, which is why this counts on no other kernel.
  func isOurs(onKernelWithTags keepsTags: Bool) -> Bool {
    guard protocolTag == 0, !keepsTags else { return protocolTag == Self.batonTag }
    return flags.contains(.noPrefixRoute) && prefixLength == address.width
      && lifetime.map { $0 <= Self.longestLifetime } ?? false
  }

  /// Whether the host answers for it: neither still being checked nor found to be a duplicate.
  package var answers: Bool { flags.isDisjoint(with: [.tentative, .duplicateDetected]) }

  /// Whether it is an IPv6 privacy address (RFC 8981). IFA_F_TEMPORARY shares its bit with IFA_F_SECONDARY.
  package var isTemporary: Bool { address.family == .v6 && flags.contains(.secondary) }

  /// The addresses that answer, on the interfaces that pass packets.
  package static func reachable() throws(Errno) -> [InstalledAddress] {
    var socket = try NetlinkSocket()
    let up = Set<Int32>(try socket.links().filter(\.isUp).map(\.index))
    return try socket.addresses { $0.answers && up.contains($0.interfaceIndex) }
  }

  /// Some addresses of the calling thread's network namespace; none if they cannot be read. Unlike getifaddrs(3), this
  /// does not list the interfaces, which takes long where there are thousands.
  package static func all(where isWanted: (InstalledAddress) -> Bool) -> [InstalledAddress] {
    do throws(Errno) {
      var socket = try NetlinkSocket()
      return try socket.addresses(where: isWanted)
    } catch {
      return []
    }
  }

  /// Those of these addresses that are on an interface without neighbours, with its name.
  package static func quiet(among wanted: Set<IPAddress>) -> [IPAddress: String] {
    var quiet: [IPAddress: String] = [:]
    let found: [InstalledAddress] = all { wanted.contains($0.address) }
    for (name, addresses) in Dictionary(grouping: found, by: \.interface) {
      guard let link = try? Link.named(name), !link.hasNeighbours else { continue }
      for installed in addresses { quiet[installed.address] = name }
    }
    return quiet
  }

  /// The same address in the words of the configuration. Baton's own may have another prefix than is configured.
  package var virtualAddress: VirtualAddress {
    VirtualAddress(address: address, prefixLength: prefixLength, interface: interface)
  }

  /// An older kernel with a backport shows it by the tags of its own addresses, such as `::1`.
  static let kernelKeepsTags: Bool = Platform.isKernel(Platform.kernelRelease, atLeast: [5, 18]) || showsTags()

  private static func showsTags() -> Bool {
    do throws(Errno) {
      var socket = try NetlinkSocket()
      return try socket.addresses().contains { $0.protocolTag != 0 }
    } catch {
      return false
    }
  }

  /// The longest lifetime that Baton's addresses get, up to a hundred thousand of them (`AddressLifetime`).
  private static let longestLifetime = Duration.seconds(3600)
  /// The tag of Baton's addresses: `B`. The kernel itself uses 1 to 3 (IFAPROT_… of linux/if_addr.h).
  package static let batonTag = UInt8(ascii: "B")
}

extension InstalledAddress {
  /// Reads an `RTM_NEWADDR` or `RTM_DELADDR` message; nil when it is no complete message about an IP address.
  ///
  /// - Parameter name: Gives the name of the interface with an index; messages about IPv6 addresses carry only that.
  init?(_ message: NetlinkMessage, name: (Int32) -> String) {
    guard let family = message.payload.read(UInt8.self, at: 0), let length = message.payload.read(UInt8.self, at: 1),
      let shortFlags = message.payload.read(UInt8.self, at: 2), let index = message.payload.read(Int32.self, at: 4)
    else { return nil }
    var local: IPAddress?
    var peer: IPAddress?
    var flags = UInt32(shortFlags)
    var tag: UInt8 = 0
    var lifetime: Duration?
    var label: String?
    for (type, value) in message.attributes(after: MemoryLayout<ifaddrmsg>.size) {
      switch type {
      case Int(IFA_LOCAL): local = IPAddress(bytes: value)
      case Int(IFA_ADDRESS): peer = IPAddress(bytes: value)
      case Int(IFA_LABEL): label = value.text
      case Int(IFA_FLAGS): flags = value.read(UInt32.self, at: 0) ?? flags
      case RouteConstants.addressProtocol: tag = value.first ?? 0
      case Int(IFA_CACHEINFO):
        // struct ifa_cacheinfo: the preferred lifetime, then the valid one; all ones is for ever.
        let seconds = value.read(UInt32.self, at: 4) ?? .max
        lifetime = seconds == .max ? nil : .seconds(Int64(seconds))
      default: break
      }
    }
    // IFA_ADDRESS is the other end of a point-to-point link where IFA_LOCAL is present, else the address itself.
    let kernelFamily = Int32(family)
    guard let address = local ?? peer, kernelFamily == (address.family == .v4 ? AF_INET : AF_INET6),
      Int(length) <= address.width
    else { return nil }
    self.init(
      address: address,
      prefixLength: Int(length),
      interface: name(index),
      interfaceIndex: index,
      flags: Flags(rawValue: flags),
      protocolTag: tag,
      lifetime: lifetime,
      label: label
    )
  }
}

/// Constants of the kernel that older headers lack.
enum RouteConstants {
  /// IFA_PROTO of linux/if_addr.h, Linux 5.18. The kernel reads address attributes liberally
  /// (`nlmsg_parse_deprecated` in net/ipv4/devinet.c and net/ipv6/addrconf.c), so an older one skips it.
  static let addressProtocol = 11
  /// IFF_LOWER_UP of linux/if.h: the carrier is there.
  static let lowerUp: UInt32 = 0x10000
  /// IFLA_PROP_LIST and IFLA_ALT_IFNAME of linux/if_link.h, Linux 5.5.
  static let properties = 52
  static let alternativeName = 53
  /// RTEXT_FILTER_SKIP_STATS of linux/rtnetlink.h.
  static let skipStatistics: UInt32 = 1 << 3
  /// The multicast group RTNLGRP_IPV6_RULE of linux/rtnetlink.h, which is the 19th, as a bit.
  static let ipv6Rules: Int32 = 1 << 18
  /// IFLA_MACVLAN_MODE and MACVLAN_MODE_BRIDGE of linux/if_link.h.
  static let macvlanMode = 1
  static let macvlanBridge: UInt32 = 4
  /// DEVCONF_DISABLE_IPV6 of linux/ipv6.h, which clashes with other headers.
  static let disableIPv6 = 26
}
