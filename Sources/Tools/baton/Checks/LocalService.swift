// Lists the services of this host, for `baton init` to choose a probe.

import Base
import LinuxNetwork
import System

/// The sockets that one program has on one port.
struct LocalService: Hashable, Sendable {
  /// Nil when this user may not see it, or when only the service manager holds the socket.
  let program: String?
  let port: UInt16
  var isUDP: Bool = false
  /// The addresses that it is bound to. A dual-stack socket counts as both wildcard addresses.
  var addresses: [IPAddress] = [IPAddress(v4: 0)]
  /// Whether the program has TCP connections of its own open, as a proxy keeps them to its backends.
  var hasBackends: Bool = false
  /// Whether a signal has stopped its process, so that it answers nothing.
  var isStopped: Bool = false
  /// The address and port in a container to which a DNAT rule sends its clients.
  var container: Endpoint? = nil
  /// Whether the host has a socket for it. A DNAT rule needs none.
  var hasSocket: Bool = true

  /// These programs hold a container's port, also where no DNAT rule shows it.
  private static let publishers: Set<String> = [
    "docker-proxy", "conmon", "rootlessport", "rootlesskit", "slirp4netns", "pasta", "pasta.avx2", "passt.avx2",
  ]

  static let localhost = IPAddress(v4: 0x7f00_0001)

  /// Whether it is a container's published port.
  var isPublished: Bool { container != nil || Self.publishers.contains(program ?? "") }

  var name: String { isPublished ? "container" : program ?? "service" }

  func serves(_ address: IPAddress) -> Bool { addresses.contains { $0.covers(address) } }

  /// The address at which each host reaches its own instance; nil if it listens on no loopback address.
  var loopback: IPAddress? {
    [Self.localhost, IPAddress(v6: 1)].first(where: serves) ?? addresses.first(where: \.isLoopback)
  }

  /// The target of a `listener` probe. It leaves out the host's own address, which differs on each node.
  func listener(among vips: [IPAddress]) -> String {
    // A rule may publish the port at a VIP of the other family, where there is no socket.
    let bound: [IPAddress] = isPublished && addresses.contains(where: \.isUnspecified) ? [] : vips
    let address: IPAddress? = addresses.allSatisfy(\.isLoopback) ? loopback : bound.first(where: addresses.contains)
    return (address.map { "\(Endpoint(address: $0, port: port))" } ?? "\(port)") + (isUDP ? "/udp" : "")
  }

  /// The ports that DNAT rules translate at these addresses. Only root may read the rules.
  static func translated(at addresses: [IPAddress]) -> [LocalService] {
    guard let filter = try? PacketFilter() else { return [] }
    return addresses.flatMap { (address: IPAddress) -> [LocalService] in
      filter.publishedPorts(at: address).map {
        LocalService(
          program: nil,
          port: $0.port,
          isUDP: $0.transport == .udp,
          addresses: [address],
          container: $0.destination,
          hasSocket: false
        )
      }
    }
  }

  /// The services in the calling thread's network namespace: those over TCP first, and then by port.
  static func all() -> [LocalService] {
    let programs = RunningProcess.all().filter { $0.id != 1 }.map { (id: $0.id, name: $0.name, sockets: $0.sockets) }
    let streams: [Listener] = (try? Listener.all(on: nil, .tcp)) ?? []
    let outgoing: Set<UInt32>? = connections(besides: Set(streams.map(\.port)))
    var found: [LocalService] = []
    for (isUDP, listeners) in [(false, streams), (true, (try? Listener.all(on: nil, .udp)) ?? [])] {
      for listener in listeners.sorted(by: { $0.port < $1.port }) {
        let owners = programs.filter { $0.sockets.contains(listener.socket) }
        let program: String? = owners.first?.name
        let addresses: [IPAddress] = [listener.address, IPAddress(v4: 0)].filter { listener.serves($0) }
        if let index = found.firstIndex(where: { ($0.program, $0.port, $0.isUDP) == (program, listener.port, isUDP) }) {
          found[index].addresses += addresses
          continue
        }
        let hasBackends: Bool = programs.contains {
          $0.name == program && outgoing?.isDisjoint(with: $0.sockets) != true
        }
        found.append(
          LocalService(
            program: program,
            port: listener.port,
            isUDP: isUDP,
            addresses: addresses,
            hasBackends: hasBackends,
            isStopped: owners.contains { hasStopped(process: $0.id) }
          )
        )
      }
    }
    return found
  }

  private static func hasStopped(process id: Int32) -> Bool {
    let status: [UInt8] = (try? FileContent(path: "/proc/\(id)/status", limit: 1 << 16))?.bytes ?? []
    return String(decoding: status, as: UTF8.self).split(separator: "\n").contains { $0.hasPrefix("State:\tT") }
  }

  /// The TCP sockets on other local ports than these; nil when they cannot be listed.
  private static func connections(besides ports: Set<UInt16>) -> Set<UInt32>? {
    var sockets: Set<UInt32> = []
    for family in [IPAddress.Family.v4, .v6] {
      do throws(Errno) {
        try TCPTable.scan(family) { row in
          if !ports.contains(row.local.port), let socket = UInt32(exactly: row.inode) { sockets.insert(socket) }
          return true
        }
      } catch {
        // A kernel without IPv6 has no table for it.
        if family == .v4 { return nil }
      }
    }
    return sockets
  }
}
