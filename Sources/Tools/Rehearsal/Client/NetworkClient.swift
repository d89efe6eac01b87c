// The client on this machine's own network stack, with its ARP cache and routes. It needs no privileges.

import Base
import Glibc
import System

final class NetworkClient: DrillClient {
  private var samplers: [Sampler] = []
  private var idle: [Int32] = []

  init() {
    // During an outage, each port has about a hundred attempts under way.
    var limit = rlimit()
    let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    guard getrlimit(resource, &limit) == 0 else { return }
    limit.rlim_cur = max(limit.rlim_cur, min(limit.rlim_max, 8192))
    setrlimit(resource, &limit)
  }

  deinit { stop() }

  var readings: [Reading] { samplers.map(\.reading) }

  func start(_ targets: [ClientTarget]) {
    stop()
    samplers = targets.map(Sampler.init)
    openConnections()
  }

  func openConnections() {
    closeIdle()
    for target in samplers.map(\.target) {
      guard case .tcp = target.kind, let socket = Sampler.connect(to: target, avoidsSampledPorts: true) else {
        continue
      }
      idle.append(socket)
    }
    let end: Instant = BootClock.now + .milliseconds(300)
    idle.removeAll { (socket: Int32) in
      var watched = pollfd(fd: socket, events: Int16(POLLOUT), revents: 0)
      poll(&watched, 1, Int32(max((end - BootClock.now) / .milliseconds(1), 0)))
      guard !Self.state(of: socket).isEstablished else { return false }
      close(socket)
      return true
    }
  }

  func closeConnections() -> DrillReport.Connections {
    // A successor sends its last tickles 2.6 s after the move, part of which has passed.
    for _ in 0..<40 where idle.contains(where: { Self.state(of: $0).isEstablished }) { usleep(50_000) }
    let open: [Int32] = idle.filter { Self.state(of: $0).isEstablished }
    // A keepalive shows whether the other end still exists, and sends the service no data.
    for socket in open {
      setSocketOption(socket, level: SOL_SOCKET, SO_KEEPALIVE, to: 1)
      setSocketOption(socket, level: Int32(IPPROTO_TCP), TCP_KEEPIDLE, to: 1)
    }
    if !open.isEmpty { usleep(500_000) }
    let kept: Int = open.map(Self.state).count { $0.isEstablished && !$0.awaitsKeepalive }
    defer { closeIdle() }
    return DrillReport.Connections(kept: kept, told: idle.count - open.count, hung: open.count - kept)
  }

  func stop() {
    for sampler in samplers { sampler.stop() }
    closeIdle()
  }

  func greetings(of targets: [ClientTarget]) -> [ClientTarget: [UInt8]] {
    let sockets: [Int32?] = targets.map { Sampler.connect(to: $0) }
    let end: Instant = BootClock.now + .milliseconds(500)
    var greetings: [ClientTarget: [UInt8]] = [:]
    for case (let target, let socket?) in zip(targets, sockets) {
      var watched = pollfd(fd: socket, events: Int16(POLLIN), revents: 0)
      poll(&watched, 1, Int32(max((end - BootClock.now) / .milliseconds(1), 0)))
      var buffer = [UInt8](repeating: 0, count: 256)
      let count: Int = recv(socket, &buffer, buffer.count, 0)
      if count > 0 { greetings[target] = Array(buffer.prefix(count)) }
      close(socket)
    }
    return greetings
  }

  private func closeIdle() {
    for socket in idle { close(socket) }
    idle = []
  }

  private static func state(of socket: Int32) -> (isEstablished: Bool, awaitsKeepalive: Bool) {
    var info = tcp_info()
    var size = socklen_t(MemoryLayout<tcp_info>.size)
    getsockopt(socket, Int32(IPPROTO_TCP), TCP_INFO, &info, &size)
    return (Int(info.tcpi_state) == Int(TCP_ESTABLISHED), info.tcpi_probes > 0)
  }
}
