// The thread that accepts and answers on the health ports, so that no client can delay a heartbeat.

import Base
import CLinux
import Glibc
import Synchronization
import System

/// Answers HTTP health checks on the listening sockets passed to `serve`. Any thread may use it.
final class HealthResponder: Sendable {
  private let sockets = Mutex<[HealthSocket]>([])
  private let doorbell: OwnedDescriptor

  /// When more connections are open, the oldest one is answered and closed: idle clients cannot keep a balancer out.
  static let mostClients: Int = 64
  /// The most connections accepted on one port before the other ports are served again.
  private static let acceptedAtOnce: Int = 16

  private static let running = Mutex<HealthResponder?>(nil)

  /// Returns the process's only responder. The first call starts its thread, which lives as long as the agent.
  static func shared() throws(SystemError) -> HealthResponder {
    if let responder: HealthResponder = running.withLock({ $0 }) { return responder }
    let responder: HealthResponder = try start()
    running.withLock { $0 = responder }
    return responder
  }

  private static func start() throws(SystemError) -> HealthResponder {
    let operation: String = "start the thread for health ports"
    let number: Int32 = eventfd(0, O_CLOEXEC | O_NONBLOCK)
    guard number >= 0 else { throw .last(operation) }
    let responder = HealthResponder(doorbell: number)
    guard SideThread.start({ responder.run() }) else { throw SystemError(operation, code: EAGAIN) }
    return responder
  }

  private init(doorbell: Int32) { self.doorbell = OwnedDescriptor(owning: doorbell) }

  /// Replaces the set of listening sockets, and resets the connections to all other ports.
  func serve(_ listening: [HealthSocket]) {
    sockets.withLock { $0 = listening }
    eventfd_write(doorbell.number, 1)
  }

  private func run() {
    var clients: [HealthClient] = []
    while true {
      let ready: Set<Int32> = wait(for: sockets.withLock { $0 }, clients)
      let listening: [HealthSocket] = sockets.withLock { $0 }
      let now: Instant = BootClock.now
      clients = clients.filter { (client: HealthClient) in
        guard listening.contains(where: { $0.port == client.port }), now < client.deadline else {
          client.abort()
          return false
        }
        return !ready.contains(client.descriptor) || client.serve()
      }
      for socket in listening where ready.contains(socket.descriptor) { accept(on: socket, into: &clients, at: now) }
    }
  }

  /// Returns the descriptors that have something to read.
  private func wait(for listening: [HealthSocket], _ clients: [HealthClient]) -> Set<Int32> {
    let numbers: [Int32] = [doorbell.number] + listening.map(\.descriptor) + clients.map(\.descriptor)
    var watched: [pollfd] = numbers.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    let timeout: Int64 = clients.first.map { max(($0.deadline - BootClock.now).nanoseconds / 1_000_000, 0) + 1 } ?? -1
    withExtendedLifetime(listening) { watched.wait(milliseconds: Int32(clamping: timeout)) }
    var rings: eventfd_t = 0
    if watched[0].revents != 0 { eventfd_read(doorbell.number, &rings) }
    return Set(watched.filter { $0.revents != 0 }.map(\.fd))
  }

  private func accept(on socket: HealthSocket, into clients: inout [HealthClient], at now: Instant) {
    for _ in 0..<Self.acceptedAtOnce {
      do throws(Errno) {
        clients.append(try HealthClient(from: socket, at: now))
      } catch {
        // Sleep to avoid spinning: the socket stays readable when descriptors run out, or after `ss --kill`.
        if error.code != EAGAIN, error.code != ECONNABORTED { usleep(20_000) }
        return
      }
      if clients.count > Self.mostClients { clients.removeFirst().answer() }
    }
  }
}
