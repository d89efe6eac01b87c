// The message that asks the kernel to add or remove one address, built by libnl.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// One address on one interface, as a request to the kernel.
struct AddressRequest: ~Copyable {
  private let object: OpaquePointer
  private let family: IPAddress.Family

  init(_ entry: AddressEntry) throws(Errno) {
    try self.init(entry.place.address, prefixLength: entry.prefixLength, interfaceIndex: entry.place.interface)
  }

  /// Describes an address as it is there.
  init(_ installed: InstalledAddress) throws(Errno) {
    try self.init(
      installed.address,
      prefixLength: installed.prefixLength,
      interfaceIndex: installed.interfaceIndex
    )
  }

  private init(_ address: IPAddress, prefixLength: Int, interfaceIndex: Int32) throws(Errno) {
    let bytes = address.bytes
    guard let local = nl_addr_build(address.family == .v4 ? AF_INET : AF_INET6, bytes, bytes.count) else {
      throw Errno(code: ENOMEM)
    }
    defer { nl_addr_put(local) }
    nl_addr_set_prefixlen(local, Int32(prefixLength))
    guard let object = rtnl_addr_alloc() else { throw Errno(code: ENOMEM) }
    let result = rtnl_addr_set_local(object, local)
    guard result == 0 else {
      rtnl_addr_put(object)
      throw Errno(library: result)
    }
    rtnl_addr_set_ifindex(object, interfaceIndex)
    self.object = object
    family = address.family
  }

  deinit {
    rtnl_addr_put(object)
  }

  /// Makes it a second entry for the same IPv4 address and interface. The kernel tells the two apart by the peer address, 0.0.0.0.
  func markAsDuplicate() throws(Errno) {
    let bytes = IPAddress(v4: 0).bytes
    guard let peer = nl_addr_build(AF_INET, bytes, bytes.count) else { throw Errno(code: ENOMEM) }
    defer { nl_addr_put(peer) }
    nl_addr_set_prefixlen(peer, 32)
    let result = rtnl_addr_set_peer(object, peer)
    guard result == 0 else { throw Errno(library: result) }
  }

  /// The request to add it.
  ///
  /// - Parameter isKnown: Whether it is Baton's already, and to be brought up to date. Any other that is there makes the
  ///   request fail (EEXIST). An update does not change the label.
  func add(lifetime: Duration?, isKnown: Bool, options: AddressOptions? = nil) throws(Errno) -> RouteRequest {
    rtnl_addr_set_scope(object, Int32(RT_SCOPE_UNIVERSE.rawValue))
    let noDetection = family == .v6 ? IFA_F_NODAD : 0
    rtnl_addr_set_flags(object, UInt32(IFA_F_NOPREFIXROUTE | noDetection))
    let valid = lifetime.map(Self.seconds) ?? .max
    rtnl_addr_set_valid_lifetime(object, valid)
    rtnl_addr_set_preferred_lifetime(object, family == .v4 || options?.isPreferred == true ? valid : 0)
    var message: OpaquePointer?
    let result = rtnl_addr_build_add_request(
      object,
      NLM_F_CREATE | (isKnown ? NLM_F_REPLACE : NLM_F_EXCL),
      &message
    )
    guard result == 0, let message else { throw Errno(library: result) }
    let request = RouteRequest(owning: message)
    // libnl's address object does not know the protocol tag.
    let tagged = nla_put_u8(message, Int32(RouteConstants.addressProtocol), InstalledAddress.batonTag)
    guard tagged == 0 else { throw Errno(library: tagged) }
    if let label = options?.label {
      let isComplete: Bool = request.put(Int32(IFA_LABEL), Array(label.utf8) + [0])
      guard isComplete else { throw Errno(code: ENOMEM) }
    }
    return request
  }

  func delete() throws(Errno) -> RouteRequest {
    var message: OpaquePointer?
    let result = rtnl_addr_build_delete_request(object, 0, &message)
    guard result == 0, let message else { throw Errno(library: result) }
    return RouteRequest(owning: message)
  }

  /// Whole seconds, rounded up, as the kernel counts a lifetime: 0 would mean "remove" and all ones "for ever".
  static func seconds(_ lifetime: Duration) -> UInt32 {
    let (seconds, rest) = lifetime.components
    return UInt32(clamping: min(max(seconds + (rest > 0 ? 1 : 0), 1), Int64(UInt32.max) - 1))
  }
}

extension Errno {
  /// A refusal by libnl itself, before anything was sent.
  init(library result: Int32) {
    self.init(code: EINVAL, detail: String(cString: nl_geterror(result)))
  }
}
