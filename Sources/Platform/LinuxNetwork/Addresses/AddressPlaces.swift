// Where virtual addresses belong: on the interface that they name, or on one that is there for their virtual MAC address.

import Base
import Glibc
import System

/// The indexes of the interfaces of some addresses. Each is asked for once: a thousand addresses usually sit on one or two.
struct AddressPlaces {
  private let interfaces: HostInterfaces
  private var named: [String: Result<Int32, Errno>] = [:]
  private var virtual: [VirtualInterface: Result<Int32, Errno>] = [:]
  private var withoutIPv6: [VirtualInterface: Errno] = [:]

  /// Finds them, and makes those for virtual MAC addresses that are missing.
  init(_ addresses: [VirtualAddress], with interfaces: inout HostInterfaces, over socket: inout NetlinkSocket) {
    let query = InterfaceQuery(socket: socket.descriptor)
    for address in addresses {
      if let interface = interfaces.interface(of: address) {
        guard virtual[interface] == nil else { continue }
        do throws(Errno) {
          virtual[interface] = .success(try interfaces.install(interface, over: &socket))
          withoutIPv6[interface] = interfaces.prepareIPv6(on: interface, over: &socket)
        } catch {
          virtual[interface] = .failure(error)
        }
      } else if named[address.interface] == nil {
        named[address.interface] = Result { () throws(Errno) -> Int32 in try query.index(of: address.interface) }
      }
    }
    self.interfaces = interfaces
  }

  func index(of address: VirtualAddress) throws(Errno) -> Int32 {
    let found = interfaces.interface(of: address).map { virtual[$0] } ?? named[address.interface]
    guard let found else { throw Errno(code: ENODEV) }
    if address.address.family == .v6, let interface = interfaces.interface(of: address),
      let cause = withoutIPv6[interface]
    {
      throw cause
    }
    return try found.get()
  }
}
