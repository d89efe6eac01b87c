// Notifies an event loop when a file descriptor becomes readable. NIO reads from the descriptors that it watches, which
// a pidfd does not allow. So one shared thread waits in epoll(7) and wakes the client's loop. The thread starts with
// the first watched descriptor.

import CLinux
import Glibc
import NIOCore
import Synchronization
import System

/// Calls its owner whenever a file descriptor is readable. Confined to one event loop.
final class WatchedDescriptor {
  private let number: Int32
  private let onReadable: () -> Void
  private let thread: ReadinessThread
  private var token: UInt64?

  /// Watches a descriptor, which must stay open until `stop`.
  init(_ number: Int32, on loop: any EventLoop, onReadable: @escaping () -> Void) throws(Errno) {
    self.number = number
    self.onReadable = onReadable
    thread = try ReadinessThread.shared()
    token = try thread.add(number, NIOLoopBound(self, eventLoop: loop))
  }

  /// Stops watching. The callback is not called afterwards.
  func stop() {
    guard let token else { return }
    self.token = nil
    thread.remove(number, token)
  }

  fileprivate func becameReadable() {
    guard let token else { return }
    onReadable()
    // The callback may have called `stop`, in which case the descriptor must not be rearmed.
    if self.token != nil { thread.arm(number, token) }
  }
}

/// The shared epoll thread. Each descriptor is one-shot, and is rearmed after its client has handled the event.
private final class ReadinessThread: Sendable {
  private static let running = Mutex<ReadinessThread?>(nil)

  /// Starts the thread unless it runs, so the call after a shortage tries again.
  static func shared() throws(Errno) -> ReadinessThread {
    try running.withLock { (running: inout ReadinessThread?) throws(Errno) -> ReadinessThread in
      if let thread: ReadinessThread = running { return thread }
      let number: Int32 = epoll_create1(Int32(EPOLL_CLOEXEC))
      guard number >= 0 else { throw Errno.current }
      let thread = ReadinessThread(epoll: number)
      guard SideThread.start({ thread.wait() }) else {
        close(number)
        throw Errno.noThread
      }
      running = thread
      return thread
    }
  }

  private struct Table {
    var last: UInt64 = 0
    var clients: [UInt64: NIOLoopBound<WatchedDescriptor>] = [:]
  }

  private let epoll: Int32
  private let table = Mutex(Table())

  private init(epoll: Int32) {
    self.epoll = epoll
  }

  func add(
    _ number: Int32,
    _ client: NIOLoopBound<WatchedDescriptor>
  ) throws(Errno) -> UInt64 {
    let token = table.withLock { table in
      table.last += 1
      table.clients[table.last] = client
      return table.last
    }
    guard control(EPOLL_CTL_ADD, number, token) == 0 else {
      let cause = Errno.current
      table.withLock { _ = $0.clients.removeValue(forKey: token) }
      throw cause
    }
    return token
  }

  func arm(_ number: Int32, _ token: UInt64) { _ = control(EPOLL_CTL_MOD, number, token) }

  func remove(_ number: Int32, _ token: UInt64) {
    _ = control(EPOLL_CTL_DEL, number, token)
    table.withLock { _ = $0.clients.removeValue(forKey: token) }
  }

  private func control(_ operation: Int32, _ number: Int32, _ token: UInt64) -> Int32 {
    var event = epoll_event()
    event.events = EPOLLIN.rawValue | EPOLLONESHOT.rawValue
    event.data.u64 = token
    return epoll_ctl(epoll, operation, number, &event)
  }

  /// Dispatches epoll events to the clients' event loops, and never returns.
  func wait() {
    var events = [epoll_event](repeating: epoll_event(), count: 64)
    while true {
      let count = epoll_wait(epoll, &events, Int32(events.count), -1)
      for event in events.prefix(Int(max(count, 0))) {
        guard let client = table.withLock({ $0.clients[event.data.u64] }) else { continue }
        client.eventLoop.execute { client.value.becameReadable() }
      }
    }
  }
}
