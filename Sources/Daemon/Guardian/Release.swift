// When the agent dies or hangs, the guardian first silences the VIPs and then tells the peers. The gate closes in one
// call, so the obituaries go out at once and the addresses are removed afterwards. Without a gate, peers are told only
// once the kernel has acknowledged every removal: a split brain is worse than a late takeover.

import Base
import CLinux
import Control
import Glibc
import LinuxNetwork
import System
import VRRP

/// Closes the lease gate that an agent left open. Returns the cause if that fails.
package typealias GateCloser = () -> String?

/// The result of releasing an agent's VIPs.
package struct ReleaseReport: Sendable {
  /// When the death was noticed.
  package var noticed: Instant
  package var time: Timestamp
  /// The time from noticing the death until the VIPs were silent and the obituaries sent.
  package var took: Duration
  /// How many obituaries were sent.
  package var obituaries: Int
  /// What went wrong.
  package var failures: [String]
}

/// Releases an agent's VIPs. It is prepared while the agent is still alive.
package struct Release {
  private let table: AddressTable?
  private let addresses: [VirtualAddress]
  private let routing: [RoutingEntry]
  private let closeGate: GateCloser?

  /// Creates a release that has no addresses to remove.
  package init() {
    table = nil
    addresses = []
    routing = []
    closeGate = nil
  }

  /// - Parameter closeGate: Nil when no gate is in force.
  /// - Throws: When the kernel's tables cannot be opened.
  package init(_ plan: CleanupPlan, closeGate: GateCloser?) throws(SystemError) {
    table = try AddressTable()
    addresses = plan.addresses
    routing = plan.routing
    self.closeGate = closeGate
  }

  /// Prepares to close the named gate. It is opened in advance, since every later step delays the failover.
  static func closer(of name: String) -> GateCloser {
    do throws(LeaseGateError) {
      let gate = try LeaseGate(name: name)
      return {
        do throws(LeaseGateError) {
          try gate.end()
          return nil
        } catch {
          return "\(error)"
        }
      }
    } catch {
      return { "\(error)" }
    }
  }

  /// Takes the addresses away and tells the peers.
  package func perform(_ obituaries: [Obituary], noticed: Instant) -> ReleaseReport {
    var report = ReleaseReport(noticed: noticed, time: .now, took: .zero, obituaries: 0, failures: [])
    var isClosed = false
    if let closeGate {
      if let cause = closeGate() { report.failures.append(cause) } else { isClosed = true }
    }
    if isClosed { send(obituaries, &report) }
    let remaining = table?.remove(addresses) ?? []
    report.failures += remaining.map { "\($0)" }
    if !isClosed {
      if remaining.isEmpty {
        send(obituaries, &report)
      } else {
        report.failures.append("the peers were not notified, because \(remaining.count) addresses may still answer")
      }
    }
    // Last, because no peer waits for that.
    let routes = routing.isEmpty ? [] : table?.withdraw(routing) ?? []
    report.failures += routes.compactMap { entry, cause in cause.map { "remove \(entry): \($0)" } }
    report.took = BootClock.now - noticed
    return report
  }

  private func send(_ obituaries: [Obituary], _ report: inout ReleaseReport) {
    var sockets: [Origin: Int32] = [:]
    defer { for socket in sockets.values { close(socket) } }
    for obituary in obituaries {
      let origin = Origin(address: obituary.source, isVRRP: obituary.destination.port == 0)
      do throws(SystemError) {
        if sockets[origin] == nil { sockets[origin] = try Self.socket(from: origin) }
        try Self.send(obituary, over: sockets[origin] ?? -1)
        report.obituaries += 1
      } catch {
        report.failures.append("\(error)")
      }
    }
  }

  /// The source from which obituaries are sent.
  private struct Origin: Hashable {
    let address: IPAddress
    let isVRRP: Bool
  }

  /// A socket that sends from one of the host's addresses.
  private static func socket(from origin: Origin) throws(SystemError) -> Int32 {
    let operation = "send a death notice from \(origin.address)"
    let isV4 = origin.address.family == .v4
    let kind = Int32(origin.isVRRP ? SOCK_RAW.rawValue : SOCK_DGRAM.rawValue)
    let number = origin.isVRRP ? Int32(Advertisement.ipProtocol) : 0
    let socket = try OwnedDescriptor.socket(
      to: operation,
      family: isV4 ? AF_INET : AF_INET6,
      type: kind,
      protocolNumber: number
    )
    sendAsNetworkControl(socket.number, origin.address.family, hopLimit: origin.isVRRP ? Advertisement.timeToLive : nil)
    var interface: Int32 = 0
    // With IPv4, the kernel finds the interface from the source address.
    if origin.isVRRP, !isV4, let place = InstalledAddress.all(where: { $0.address == origin.address }).first {
      interface = place.interfaceIndex
      setSocketOption(socket.number, level: Int32(IPPROTO_IPV6), IPV6_MULTICAST_IF, to: interface)
    }
    guard SocketName(origin.address, interface: interface).with({ bind(socket.number, $0, $1) }) == 0 else {
      throw SystemError.last(operation)
    }
    return socket.release()
  }

  private static func send(_ obituary: Obituary, over socket: Int32) throws(SystemError) {
    let sent = SocketName(obituary.destination.address, port: obituary.destination.port).with { address, length in
      sendto(socket, obituary.datagram, obituary.datagram.count, Int32(MSG_NOSIGNAL), address, length)
    }
    guard sent == obituary.datagram.count else {
      throw SystemError.last("send a death notice to \(obituary.destination)")
    }
  }
}
