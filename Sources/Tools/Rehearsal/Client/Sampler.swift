// Asks one target at a fixed pace on a thread of its own. No attempt waits for an earlier one, so that retransmission
// timers do not lengthen the measured outage.

import Base
import Glibc
import Health
import Synchronization
import System

final class Sampler: Sendable {
  let target: ClientTarget
  private let attempts = Mutex<[Reading.Attempt]>([])
  private let isStopped = Atomic<Bool>(false)

  /// Shorter than the first retransmission of a SYN, which would hide its loss.
  private static let timeout: Duration = .milliseconds(900)
  private static let responseTimeout: Duration = .seconds(2)

  /// A connection that is under way.
  private struct Call {
    let socket: Int32
    let number: Int
    var deadline: Instant
    /// Nil until the request is sent.
    var response: [UInt8]?
  }

  init(_ target: ClientTarget) {
    self.target = target
    SideThread.insist { [self] in target.kind == .ping ? ping() : call() }
  }

  var reading: Reading { Reading(target: target, attempts: attempts.withLock { $0 }) }

  func stop() { isStopped.store(true, ordering: .relaxed) }

  private var isRunning: Bool { !isStopped.load(ordering: .relaxed) }

  private func begin() -> Int {
    attempts.withLock {
      $0.append(Reading.Attempt(sent: BootClock.now))
      return $0.count - 1
    }
  }

  private func end(_ number: Int, _ outcome: Reading.Outcome) {
    attempts.withLock {
      if $0.indices.contains(number), $0[number].outcome == .pending { $0[number].outcome = outcome }
    }
  }

  private func wait(for sockets: inout [pollfd], until due: Instant) {
    poll(&sockets, nfds_t(sockets.count), Int32(max((due - BootClock.now) / .milliseconds(1), 0).rounded(.up)))
  }

  private static func open(_ address: IPAddress, _ type: __socket_type, _ number: Int32) -> Int32? {
    let family = address.family == .v4 ? AF_INET : AF_INET6
    return try? OwnedDescriptor.socket(family: family, type: Int32(type.rawValue), protocolNumber: number).release()
  }

  // MARK: ICMP

  private func ping() {
    let (number, request, reply): (Int32, UInt8, UInt8) = target.address.family == .v4 ? (1, 8, 0) : (58, 128, 129)
    // A datagram socket needs net.ipv4.ping_group_range, and a raw one root.
    guard let socket = Self.open(target.address, SOCK_DGRAM, number) ?? Self.open(target.address, SOCK_RAW, number)
    else { return }
    defer { close(socket) }
    let token: [UInt8] = (0..<8).map { _ in .random(in: 0...255) }
    var watched: [pollfd] = [pollfd(fd: socket, events: Int16(POLLIN), revents: 0)]
    var buffer = [UInt8](repeating: 0, count: 128)
    var due: Instant = BootClock.now
    while isRunning {
      if BootClock.now >= due {
        due = max(due + target.period, BootClock.now)
        let attempt: Int = begin()
        let serial: [UInt8] = withUnsafeBytes(of: UInt32(attempt).bigEndian) { Array($0) }
        var packet: [UInt8] = [request, 0, 0, 0, token[0], token[1], serial[2], serial[3]] + token + serial
        let checksum: UInt16 = InternetChecksum.of(packet)
        packet[2] = UInt8(checksum >> 8)
        packet[3] = UInt8(checksum & 0xff)
        _ = SocketName(target.address).with { sendto(socket, packet, packet.count, 0, $0, $1) }
        end(attempt - Int(Self.timeout / target.period), .silent)
      }
      wait(for: &watched, until: due)
      let count: Int = recv(socket, &buffer, buffer.count, 0)
      // A raw IPv4 socket puts the IP header first.
      let echo: [UInt8] = Array(buffer.prefix(max(count, 0)).suffix(20))
      guard echo.count == 20, echo[0] == reply, echo[8..<16].elementsEqual(token) else { continue }
      end(echo[16...].reduce(0) { $0 << 8 | Int($1) }, .answered)
    }
  }

  // MARK: TCP and HTTP

  /// Begins a connection; nil if that fails at once.
  ///
  /// - Parameter avoidsSampledPorts: The samples leave sockets in TIME_WAIT on each master, which cannot reset a later
  ///   connection from one of those ports. Linux gives connect(2) every other port, and bind(2) the rest.
  static func connect(to target: ClientTarget, avoidsSampledPorts: Bool = false) -> Int32? {
    guard let port = target.port, let socket = open(target.address, SOCK_STREAM, 0) else { return nil }
    if avoidsSampledPorts {
      try? SocketName(target.address.family == .v4 ? IPAddress(v4: 0) : IPAddress(v6: 0)).use(socket, bind)
    }
    let name = SocketName(target.address, port: port)
    if name.with({ Glibc.connect(socket, $0, $1) == 0 || errno == EINPROGRESS }) { return socket }
    close(socket)
    return nil
  }

  private func call() {
    var calls: [Call] = []
    var due: Instant = BootClock.now
    while isRunning {
      if BootClock.now >= due {
        due = max(due + target.period, BootClock.now)
        let number: Int = begin()
        if let socket = Self.connect(to: target) {
          calls.append(Call(socket: socket, number: number, deadline: BootClock.now + Self.timeout))
        } else {
          end(number, .silent)
        }
      }
      var watched: [pollfd] = calls.map {
        pollfd(fd: $0.socket, events: Int16($0.response == nil ? POLLOUT : POLLIN), revents: 0)
      }
      wait(for: &watched, until: due)
      let now: Instant = BootClock.now
      for index in calls.indices.reversed() {
        let result: Reading.Outcome? = watched[index].revents == 0 ? nil : advance(&calls[index])
        guard result != nil || now > calls[index].deadline else { continue }
        end(calls[index].number, result ?? .silent)
        close(calls.remove(at: index).socket)
      }
    }
    for call in calls { close(call.socket) }
  }

  /// Returns nil while the attempt is in progress.
  private func advance(_ call: inout Call) -> Reading.Outcome? {
    var code: Int32 = 0
    var size: socklen_t = 4
    getsockopt(call.socket, SOL_SOCKET, SO_ERROR, &code, &size)
    guard code == 0 || call.response != nil else { return code == ECONNREFUSED ? .refused : .silent }
    guard case .http(let probe) = target.kind else { return .answered }
    guard var response = call.response else {
      let request: String =
        "\(probe.method) \(probe.path) HTTP/1.1\r\nHost: \(probe.host)\r\nUser-Agent: baton-drill\r\nConnection: close\r\n\r\n"
      call.response = []
      call.deadline = BootClock.now + Self.responseTimeout
      return send(call.socket, request, request.utf8.count, Int32(MSG_NOSIGNAL)) < 0 ? .refused : nil
    }
    var buffer = [UInt8](repeating: 0, count: 16 << 10)
    let count: Int = recv(call.socket, &buffer, buffer.count, 0)
    guard count > 0 else { return .refused }
    // This is the length of "HTTP/1.1 200".
    response += buffer.prefix(min(count, 12 - response.count))
    call.response = response
    guard response.count == 12 else { return nil }
    guard let status = Int(String(decoding: response.suffix(3), as: UTF8.self)) else { return .refused }
    return probe.expectedStatus.contains { $0.contains(status) } ? .answered : .status(status)
  }
}
