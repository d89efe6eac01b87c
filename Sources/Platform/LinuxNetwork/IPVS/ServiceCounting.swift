// Reads what the kernel has counted. It has a socket of its own, so that no change of an address waits for a long list.

import Base
import Synchronization
import System

/// Reads the counters of virtual services.
package final class ServiceCounting: Sendable {
  private let table: Mutex<ServiceTable>

  /// Opens the table of the calling thread's network namespace.
  package init() throws(SystemError) {
    do throws(Errno) {
      table = Mutex(try ServiceTable())
    } catch {
      throw SystemError("open netlink socket", cause: error)
    }
  }

  /// Reads the counters of those services that the kernel has.
  package func counters(of wanted: Set<ServiceTraffic>) throws(SystemError) -> [ServiceCounters] {
    guard !wanted.isEmpty else { return [] }
    do throws(Errno) {
      return try table.withLock { table throws(Errno) in
        var counters: [ServiceCounters] = []
        for found in try table.services() where wanted.contains(found.installed.service.traffic) {
          let traffic = found.installed.service.traffic
          let servers = try table.servers(of: traffic).map(\.counters)
          counters.append(ServiceCounters(traffic, total: found.total, servers: servers))
        }
        return counters
      }
    } catch {
      throw SystemError("read the counters of virtual services", cause: error)
    }
  }
}
