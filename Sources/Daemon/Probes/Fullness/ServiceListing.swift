// Finds the sockets that belong to a probed service.
//
// Only root may see which process has a socket, but anybody sees its user and cgroup. So the service is taken to have
// the listeners that share both with the probed one: on the same port, and on any port if the cgroup is a systemd service.

import Base
import Glibc
import Health
import LinuxNetwork
import System

enum ServiceListing {
  private static let slices: [String] = ["/sys/fs/cgroup/system.slice", "/sys/fs/cgroup/unified/system.slice"]
  /// Units whose names begin like this hold the listeners of unrelated services.
  private static let launchers: [String] = [
    "baton", "containerd", "cron", "docker", "k3s", "podman", "rc-local", "runit", "snap.docker", "ssh", "supervisor",
  ]

  /// Lists the sockets of the service at an endpoint. That can take a tenth of a second or more on a busy host.
  static func sockets(at endpoint: Endpoint) throws(Errno) -> ServiceSockets {
    var table = try PortTable()
    let all: [PortTable.Port] = try table.listeners(on: nil)
    var sockets = ServiceSockets()
    let probed: [PortTable.Port] = receivers(of: endpoint, among: all)
    guard let owner: PortTable.Port = probed.first else { return sockets }
    let isOwn: (PortTable.Port) -> Bool = { $0.user == owner.user && $0.cgroup == owner.cgroup }
    var ports = Set(all.filter(isOwn).map(\.listener.port))
    if ports.count > 1, owner.cgroup.map(isOneService) != true { ports = [endpoint.port] }

    sockets.hasListener = true
    sockets.hasQueue = probed.contains { $0.waiting > 0 }
    let connections: [PortTable.Connection] = try table.connections(on: ports)
    let own: Set<Endpoint> = Set(connections.map(\.local)).filter {
      receivers(of: $0, among: all).contains(where: isOwn)
    }
    for connection in connections where own.contains(connection.local) {
      if connection.isAccepted {
        sockets.accepted[connection.cookie] =
          ServiceSockets.Connection(to: connection.local.address, read: connection.read, written: connection.written)
      } else if connection.local == endpoint {
        sockets.waitingPorts.insert(connection.remotePort)
      }
    }
    return sockets
  }

  /// Counts the established connections that a move of these VIPs would break, whichever service has them. Those that
  /// wait to be accepted lose nothing. Without VIPs, all addresses but loopback count. Returns nil on an error.
  static func clients(of vips: Set<IPAddress>) -> Int? {
    do {
      var addresses: Set<IPAddress> = vips
      if vips.isEmpty { addresses = Set(try InstalledAddress.reachable().map(\.address).filter { !$0.isLoopback }) }
      var table = try PortTable()
      let ports: Set<UInt16> = Set(try table.listeners(on: nil).map(\.listener.port))
      let connections: [PortTable.Connection] = ports.isEmpty ? [] : try table.connections(on: ports)
      let local: Int = connections.count { $0.isAccepted && $0.isEstablished && addresses.contains($0.local.address) }
      guard Conntrack.isInUse, var conntrack = try? Conntrack() else { return local }
      return local + ((try? conntrack.countTranslations(of: addresses)) ?? 0)
    } catch {
      return nil
    }
  }

  /// Returns the listeners that get the connections to an endpoint. The kernel prefers those bound to its address.
  private static func receivers(of endpoint: Endpoint, among all: [PortTable.Port]) -> [PortTable.Port] {
    let serving: [PortTable.Port] = all.filter {
      $0.listener.port == endpoint.port && $0.listener.serves(endpoint.address)
    }
    let bound: [PortTable.Port] = serving.filter { !$0.listener.address.isUnspecified }
    return bound.isEmpty ? serving : bound
  }

  private static func isOneService(_ cgroup: UInt64) -> Bool {
    for slice in slices {
      for unit in Directories.names(in: slice) where unit.hasSuffix(".service") {
        var status = stat()
        guard stat("\(slice)/\(unit)", &status) == 0, UInt64(status.st_ino) == cgroup else { continue }
        return !launchers.contains(where: { unit.hasPrefix($0) }) && !runsBaton(unit)
      }
    }
    return false
  }

  private static func runsBaton(_ unit: String) -> Bool {
    let file: Int32 = open("/proc/self/cgroup", O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return true }
    defer { close(file) }
    var bytes = [UInt8](repeating: 0, count: 4096)
    let count: Int = max(read(file, &bytes, bytes.count), 0)
    return String(decoding: bytes[..<count], as: UTF8.self).split(separator: "\n").contains { $0.hasSuffix("/" + unit) }
  }
}
