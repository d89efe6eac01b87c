// Reads which IPVS connections lead to lost servers. Only /proc lists connections.

import Balancing
import Base
import Glibc
import System

package enum StrandedConnections {
  /// Lists them for some VIPs of the calling thread's network namespace. A large table takes seconds.
  ///
  /// - Parameter goesOn: Asked now and then; false ends the listing early.
  package static func list(
    of lost: Set<LostServer>,
    to addresses: Set<IPAddress>,
    limit: Int,
    while goesOn: () -> Bool
  ) throws(SystemError) -> [BalancedConnection] {
    let byAddress: [IPAddress: [LostServer]] = Dictionary(grouping: lost, by: \.endpoint.address)
    var found: [BalancedConnection] = []
    do throws(Errno) {
      let installed: [VirtualService] = try services(withAnyOf: Set(byAddress.keys))
      let file = OwnedDescriptor(owning: open("/proc/thread-self/net/ip_vs_conn", O_RDONLY | O_CLOEXEC))
      guard file.number >= 0 else { throw Errno.current }
      var buffer = [UInt8](repeating: 0, count: 1 << 16)
      var pending: [UInt8] = []
      while found.count < limit, goesOn() {
        let count: Int = read(file.number, &buffer, buffer.count)
        guard count >= 0 else { throw Errno.current }
        if count == 0 { break }
        pending += buffer[..<count]
        let lines: [ArraySlice<UInt8>] = pending.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        pending = Array(lines.last ?? [])
        found += lines.dropLast().compactMap { BalancedConnection(line: $0) }.filter {
          addresses.contains($0.virtual.address)
            && $0.isStranded(by: byAddress[$0.server.address] ?? [], beside: installed)
        }
      }
    } catch {
      throw SystemError("list the connections of IPVS", cause: error)
    }
    return found
  }

  /// The kernel's services that have a server with one of these addresses.
  private static func services(withAnyOf servers: Set<IPAddress>) throws(Errno) -> [VirtualService] {
    var table = try ServiceTable()
    var found: [VirtualService] = []
    for var service in try table.installedServices().map(\.service) {
      service.servers = try table.servers(of: service.traffic).map(\.server).filter { servers.contains($0.address) }
      if !service.servers.isEmpty { found.append(service) }
    }
    return found
  }
}
